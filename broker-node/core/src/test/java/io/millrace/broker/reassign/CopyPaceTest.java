package io.millrace.broker.reassign;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class CopyPaceTest {
    private final CopyPace pace = new CopyPace();

    @Test
    void aCopyGivesWayOnlyWhileItGainsOnTheWriters() {
        assertThat(pace.imported(CopyPace.SMALL_BYTES, 1_000, 1_000)).isGreaterThanOrEqualTo(1_000);
        assertThat(pace.importBytes()).isEqualTo(CopyPace.SMALL_BYTES);

        assertThat(pace.imported(CopyPace.SMALL_BYTES, 1_000, CopyPace.LARGE_BYTES))
                .isZero();
        assertThat(pace.importBytes()).isEqualTo(CopyPace.LARGE_BYTES);

        assertThat(pace.imported(CopyPace.LARGE_BYTES, 1_000, 0)).isPositive();
        assertThat(pace.importBytes()).isEqualTo(CopyPace.SMALL_BYTES);
    }

    @Test
    void noPauseFollowsTheLastFewRecords() {
        assertThat(pace.imported(100, 1_000, 100)).isZero();
    }
}
