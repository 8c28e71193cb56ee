package io.millrace.kafka.api.call;

import static org.assertj.core.api.Assertions.assertThat;

import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

class SeenGapsTest {
    private final SeenGaps gaps = new SeenGaps();

    private long after(long offset) {
        return gaps.after("t", Uuid.ZERO_UUID, 0, offset);
    }

    @Test
    void aClientThatIgnoresAGapWaitsBehindIt() {
        assertThat(after(5)).isEqualTo(5);
        gaps.told("t", Uuid.ZERO_UUID, 0, 5, 9);
        assertThat(after(5)).isEqualTo(9);
        assertThat(after(5))
                .as("the client may have discarded the response with the gap")
                .isEqualTo(5);
        assertThat(gaps.after("t", Uuid.ZERO_UUID, 1, 5)).isEqualTo(5);
        gaps.told("t", Uuid.ZERO_UUID, 0, 5, 12);
        assertThat(after(5)).isEqualTo(12);
        assertThat(after(0)).as("the client went back").isZero();
        assertThat(after(5)).as("it has to be told again").isEqualTo(5);
    }
}
