package io.millrace.record;

import static io.millrace.record.RawBatches.join;
import static io.millrace.record.RawBatches.record;
import static io.millrace.record.RawBatches.varints;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.error.ErrorCode;
import io.millrace.record.BatchValidator.Timestamps;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Collections;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A batch with a correct header and CRC is accepted only if every reader can decode its records. */
class RecordValidationTest {
    private static final byte[] NO_HEADERS = varints(0);

    /** The size of a value that the reader buffers, and of one that it streams. */
    private static final int[] VALUE_BYTES = {5, 600_000};

    @ParameterizedTest
    @EnumSource
    void refusesRecordsThatDoNotMatchTheHeader(Compression codec) {
        assertInvalid(RawBatches.of(codec, 1, varints(-64, -64, -64, -64, -64, -64, -64)));
        for (int size : VALUE_BYTES) {
            byte[] first = record(0, 0, size, NO_HEADERS);
            byte[] second = record(1, 0, size, NO_HEADERS);
            validate(RawBatches.of(codec, 2, join(first, second)));
            assertInvalid(RawBatches.of(codec, 1, join(first, second)));
            assertInvalid(RawBatches.of(codec, 2, first));
            assertInvalid(RawBatches.of(codec, 2, join(first, first)));
            assertInvalid(RawBatches.of(codec, 2, join(second, first)));
            assertInvalid(RawBatches.of(codec, 1, join(first, new byte[1])));
            assertInvalid(RawBatches.of(codec, 1, Arrays.copyOf(first, first.length - 1)));
        }
    }

    @ParameterizedTest
    @EnumSource
    void refusesMalformedHeaders(Compression codec) {
        for (int size : VALUE_BYTES) {
            validate(RawBatches.of(codec, 1, record(0, 0, size, varints(1, 0, -1))));
            assertInvalid(RawBatches.of(codec, 1, record(0, 0, size, varints(1, -1, -1))));
            assertInvalid(RawBatches.of(codec, 1, record(0, 0, size, varints(1, 0, 1))));
            assertInvalid(RawBatches.of(codec, 1, record(0, 0, size, varints(1, 0, 0, 0))));
            assertInvalid(RawBatches.of(codec, 1, record(0, 0, size, varints(-1))));
        }
    }

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
    void refusesDataThatIsNotOfItsCodecOrIsCutOff(Compression codec) {
        assertInvalid(RawBatches.around(codec, 1, new byte[30]));
        byte[] whole = RawBatches.compress(codec, record(0, 0, 100, NO_HEADERS));
        for (int length = 0; length < whole.length; length++) {
            assertInvalid(RawBatches.around(codec, 1, Arrays.copyOf(whole, length)));
        }
    }

    @Test
    void refusesWhatExceedsTheLimitsOfReaders() {
        byte[] one = record(0, 0, 1, NO_HEADERS);
        assertRefused(RawBatches.of(Compression.GZIP, 2_000_000_000, one), ErrorCode.BATCH_EXPANDS_TOO_FAR);
        assertRefused(
                RawBatches.of(Compression.ZSTD, 1, record(0, 0, 6 << 20, NO_HEADERS)), ErrorCode.BATCH_EXPANDS_TOO_FAR);
        validate(withEmptyHeaders(DecodeLimits.MAX_HEADERS));
        assertRefused(withEmptyHeaders(DecodeLimits.MAX_HEADERS + 1), ErrorCode.BATCH_EXPANDS_TOO_FAR);
        assertThatExceptionOfType(InvalidBatchException.class)
                .isThrownBy(() -> validate(withEmptyHeaders(DecodeLimits.MAX_HEADERS + 1)))
                .withMessageContaining("fewer headers")
                .matches(refusal -> !refusal.expandsTooFar(), "needs no advice about compression");
    }

    @Test
    void refusesAVarintThatKafkaCannotReadAndStillReadsAStoredOne() {
        byte[] sixByteZero = {-128, -128, -128, -128, -128, 0};
        assertOnlyReadable(RawBatches.of(Compression.NONE, 1, record(0, 0, 1, sixByteZero)));
    }

    @Test
    void refusesAZstdWindowThatKafkaCannotReadAndStillReadsAStoredOne() {
        validate(zstdWithWindow(27));
        assertOnlyReadable(zstdWithWindow(28));
        assertThat(BatchReader.memoryBytes(zstdWithWindow(20), 0, DecodeLimits.DEFAULT))
                .isBetween(1L << 20, 2L << 20);
    }

    @Test
    void refusesEmptyGzipMembersThatOverflowTheStack() {
        byte[] empty = RawBatches.compress(Compression.GZIP, new byte[0]);
        byte[] members = join(Collections.nCopies(50_000, empty).toArray(byte[][]::new));
        byte[] last = RawBatches.compress(Compression.GZIP, record(0, 0, 1, NO_HEADERS));
        validate(RawBatches.around(Compression.GZIP, 1, join(empty, last)));
        assertInvalid(RawBatches.around(Compression.GZIP, 1, join(members, last)));
    }

    @ParameterizedTest
    @EnumSource
    void takesTheTimestampsFromTheRecords(Compression codec) {
        byte[] records =
                join(record(0, 0, 1, NO_HEADERS), record(1, 500, 1, NO_HEADERS), record(2, -86_400_000, 1, NO_HEADERS));
        ByteBuffer batch = RawBatches.of(codec, 3, records);
        assertThat(validate(batch)).isEqualTo(new Timestamps(-86_400_000, 500, 86_400_500));
        BatchHeader.writeMaxTimestamp(batch, 0, 500);
        assertThat(BatchValidator.verify(batch, 0).maxTimestamp()).isEqualTo(500);
    }

    private static ByteBuffer withEmptyHeaders(int count) {
        return RawBatches.of(Compression.LZ4, 1, record(0, 0, 1, join(varints(count), new byte[2 * count])));
    }

    /** Returns a frame with one raw block, and without a content size. */
    private static ByteBuffer zstdWithWindow(int windowLog) {
        byte[] record = record(0, 0, 1, NO_HEADERS);
        byte[] header = {0x28, (byte) 0xB5, 0x2F, (byte) 0xFD, 0, (byte) ((windowLog - 10) << 3)};
        byte[] lastBlock = {(byte) ((record.length << 3) | 1), 0, 0};
        return RawBatches.around(Compression.ZSTD, 1, join(header, lastBlock, record));
    }

    private static Timestamps validate(ByteBuffer batch) {
        return RawBatches.validate(batch, DecodeLimits.DEFAULT);
    }

    private static void assertOnlyReadable(ByteBuffer batch) {
        assertInvalid(batch);
        assertThat(BatchReader.readAll(batch, 0, DecodeLimits.DEFAULT)).hasSize(1);
    }

    private static void assertInvalid(ByteBuffer batch) {
        assertRefused(batch, ErrorCode.INVALID_BATCH);
    }

    private static void assertRefused(ByteBuffer batch, ErrorCode code) {
        assertThatThrownBy(() -> validate(batch))
                .isInstanceOfSatisfying(
                        InvalidBatchException.class, e -> assertThat(e.code()).isEqualTo(code));
    }
}
