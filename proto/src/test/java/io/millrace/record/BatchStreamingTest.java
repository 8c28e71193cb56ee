package io.millrace.record;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.xerial.snappy.Snappy;

/** Large batches are validated, searched and filtered without holding their records in memory. */
class BatchStreamingTest {
    private static final int MIB = 1 << 20;

    private final SplittableRandom random = new SplittableRandom(1);

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
    void aLargeRecordIsNotLoadedUnlessItIsRequested(Compression codec) {
        BatchBuilder builder = new BatchBuilder(0);
        builder.append(1, null, noise(100_000));
        builder.append(2, new byte[] {7}, new byte[40 * MIB]);
        builder.append(3, null, noise(100_000));
        ByteBuffer batch = builder.build(codec);
        RawBatches.validate(batch, DecodeLimits.DEFAULT); // loads the codec's library
        long before = allocatedBytes();
        assertThat(RawBatches.validate(batch, DecodeLimits.DEFAULT).max()).isEqualTo(3);
        try (BatchReader reader = new BatchReader(DecodeLimits.DEFAULT)) {
            reader.open(BatchFilter.cleaned(batch, delta -> delta == 0, DecodeLimits.DEFAULT), 0);
            assertThat(reader.next()).isTrue();
            assertThat(reader.key()).containsExactly(7);
            assertThat(reader.valueLength()).isEqualTo(40 * MIB);
            assertThat(reader.next()).isTrue();
            assertThat(reader.offset()).isEqualTo(2);
            assertThat(reader.next()).isFalse();
        }
        assertThat(allocatedBytes() - before).isLessThan(16 * MIB);
    }

    @Test
    void validatesUncompressedRecordsWithoutAnAllocationForEach() {
        BatchBuilder builder = new BatchBuilder(0);
        for (int i = 0; i < 50_000; i++) {
            builder.append(i, new byte[3], new byte[100], List.of(new RecordHeader("trace", new byte[8])));
        }
        ByteBuffer batch = builder.build(Compression.NONE);
        RawBatches.validate(batch, DecodeLimits.DEFAULT);
        long before = allocatedBytes();
        RawBatches.validate(batch, DecodeLimits.DEFAULT);
        assertThat(allocatedBytes() - before).isLessThan(10_000);
    }

    @ParameterizedTest
    @EnumSource
    void readsAndFiltersBufferedAndStreamedRecordsInAnyMix(Compression codec) {
        List<LogRecord> records = new ArrayList<>();
        int[] sizes = {0, 9, 70_000, 300_000};
        for (int i = 0; i < 24; i++) {
            List<RecordHeader> headers = List.of(new RecordHeader("h", noise(sizes[random.nextInt(4)])));
            byte[] value = i % 5 == 0 ? null : noise(sizes[random.nextInt(4)]);
            records.add(new LogRecord(i, i, i % 7 == 0 ? null : noise(sizes[random.nextInt(4)]), value, headers));
        }
        ByteBuffer batch = RandomRecords.builder(records).build(codec);
        RawBatches.validate(batch, DecodeLimits.DEFAULT);
        List<LogRecord> read = new ArrayList<>();
        try (BatchReader reader = new BatchReader(DecodeLimits.DEFAULT)) {
            reader.open(batch, 0);
            while (reader.next()) {
                assertThat(reader.headers()).hasSize(1); // before the key and the value
                read.add(reader.record());
            }
        }
        RandomRecords.assertSame(read, records);
        ByteBuffer odd = BatchFilter.cleaned(batch, delta -> delta % 2 == 0, DecodeLimits.DEFAULT);
        RandomRecords.assertSame(
                BatchReader.readAll(odd, 0, DecodeLimits.DEFAULT),
                records.stream().filter(record -> record.offset() % 2 == 1).toList());
        assertThat(MemoryRecords.readableRecords(odd).records()).hasSize(12);
    }

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
    void whatRemainsOfABatchStaysWithinTheRatio(Compression codec) {
        BatchBuilder builder = new BatchBuilder(0);
        builder.append(1, null, noise(100_000));
        builder.append(1, null, new byte[16 * MIB]);
        ByteBuffer rest = BatchFilter.cleaned(builder.build(codec), delta -> delta == 0, DecodeLimits.DEFAULT);
        assertThat(BatchReader.readAll(rest, 0, DecodeLimits.DEFAULT))
                .singleElement()
                .satisfies(record -> assertThat(record.value()).hasSize(16 * MIB));
        assertThat(MemoryRecords.readableRecords(rest).records()).hasSize(1);
    }

    @Test
    void reportsTheMemoryOfASnappyBlockWithoutFraming() throws IOException {
        byte[] record = RawBatches.record(0, 0, 8 * MIB, RawBatches.varints(0));
        ByteBuffer oneBlock = RawBatches.around(Compression.SNAPPY, 1, Snappy.compress(record));
        assertThat(BatchReader.memoryBytes(oneBlock, 0, DecodeLimits.DEFAULT)).isGreaterThan(8 * MIB);
        assertThat(BatchReader.readAll(oneBlock, 0, DecodeLimits.DEFAULT)).hasSize(1);
        assertThat(BatchReader.memoryBytes(RawBatches.of(Compression.SNAPPY, 1, record), 0, DecodeLimits.DEFAULT))
                .isLessThan(MIB);
    }

    private byte[] noise(int length) {
        byte[] bytes = new byte[length];
        random.nextBytes(bytes);
        return bytes;
    }

    private static long allocatedBytes() {
        return ((ThreadMXBean) ManagementFactory.getThreadMXBean()).getCurrentThreadAllocatedBytes();
    }
}
