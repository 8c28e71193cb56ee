package io.millrace.schemas.registry;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.primitives.Longs;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

final class IdSampleTest {
    /** As eight bytes, this number is the ID 1 and three more bytes. */
    private static final long FIRST_ID = 1 << 24;

    private static IdSample of(LongStream values) {
        IdSample sample = new IdSample();
        values.forEach(value -> sample.add(null, Longs.toByteArray(value)));
        return sample;
    }

    @Test
    void integersAreNotTakenForIds() {
        assertThat(of(LongStream.of(20_000_000, 5, 30_000_000)).hasIds()).isFalse();
        assertThat(of(LongStream.range(1, 50).map(i -> i * FIRST_ID)).hasIds()).isFalse();
    }

    @Test
    void shortRecordsOfAFewSchemasHaveIds() {
        assertThat(of(LongStream.of(FIRST_ID + 7, FIRST_ID + 9, 2 * FIRST_ID)).hasIds())
                .isTrue();
    }

    @Test
    void integersDoNotHideARecordOfAnotherLength() {
        IdSample sample = of(LongStream.of(5));
        sample.add(null, new byte[] {0, 0, 0, 0, 1, 2});
        assertThat(sample.hasIds()).isTrue();
    }
}
