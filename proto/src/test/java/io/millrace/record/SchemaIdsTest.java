package io.millrace.record;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.error.ErrorCode;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

final class SchemaIdsTest {
    private final BatchBuilder records = new BatchBuilder(256);

    private static byte[] value(int id, int bytes) {
        return ByteBuffer.allocate(bytes).putInt(1, id).array();
    }

    private Map<Integer, Integer> collect(Compression compression) {
        ByteBuffer batch = records.build(compression);
        SchemaIds ids = new SchemaIds();
        BatchValidator.verifyRecords(batch, BatchHeader.read(batch, 0), DecodeLimits.DEFAULT, ids);
        return ids.firstRecords();
    }

    private void assertRefused(String reason) {
        assertThatThrownBy(() -> collect(Compression.NONE))
                .hasMessageContaining(reason)
                .isInstanceOfSatisfying(
                        InvalidBatchException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.INVALID_RECORD));
    }

    @ParameterizedTest
    @EnumSource(Compression.class)
    void findsTheIdsOfSmallAndStreamedRecordsAndSkipsTombstones(Compression compression) {
        byte[] largeKey = new byte[600_000];
        new Random(1).nextBytes(largeKey);
        records.append(0, null, null);
        records.append(0, null, value(7, 5));
        records.append(0, largeKey, value(Integer.MAX_VALUE, 5));
        records.append(0, largeKey, null);
        records.append(0, null, value(200, 600_000));
        records.append(0, null, value(7, 100));

        assertThat(collect(compression))
                .containsExactly(Map.entry(7, 1), Map.entry(Integer.MAX_VALUE, 2), Map.entry(200, 4));
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "00000007", "0100000007", "0080000007", "7b2261223a317d"})
    void namesTheRecordWithoutAnId(String hex) {
        byte[] invalid = HexFormat.of().parseHex(hex);
        records.append(0, null, value(7, 5));
        records.append(0, null, null);
        records.append(0, null, invalid);

        assertRefused("record 2");
        assertThat(SchemaIds.of(invalid)).isNegative();
    }

    @Test
    void limitsTheNumberOfDifferentIds() {
        IntStream.rangeClosed(1, SchemaIds.MAX_IDS).forEach(id -> records.append(0, null, value(id, 5)));
        assertThat(collect(Compression.NONE)).hasSize(SchemaIds.MAX_IDS);

        records.append(0, null, value(SchemaIds.MAX_IDS + 1, 5));
        assertRefused("more than 1000");
    }
}
