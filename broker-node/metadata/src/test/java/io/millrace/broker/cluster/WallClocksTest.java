package io.millrace.broker.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.testing.ManualTime;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class WallClocksTest {
    private static final List<Integer> THREE = List.of(1, 2, 3);
    private static final long DAY = Duration.ofDays(1).toMillis();

    private final ManualTime time = new ManualTime();
    private final WallClocks clocks = new WallClocks(time);

    /** So many seconds in which each clock says what it is ahead of the right time. */
    private void pass(int seconds, long... aheadMillis) {
        for (int second = 0; second < seconds; second++) {
            time.advance(Duration.ofSeconds(1));
            for (int broker = 1; broker <= aheadMillis.length; broker++) {
                long millis = time.millis() + aheadMillis[broker - 1];
                clocks.heard(broker, millis, millis);
            }
        }
    }

    @Test
    void oneWrongClockMovesNothing() {
        pass(100, DAY, 0, 5);
        assertThat(clocks.reached(THREE)).hasValue(time.millis() + 5);
        assertThat(clocks.aheadMillis(1, THREE)).isEqualTo(DAY - 5);
        assertThat(clocks.aheadMillis(2, THREE)).isEqualTo(-5);
        pass(100, -DAY, 0, 5);
        assertThat(clocks.reached(THREE)).hasValue(time.millis());
    }

    @Test
    void onlyAMajorityCounts() {
        pass(1, 0, 0);
        assertThat(clocks.reached(THREE)).hasValue(time.millis());
        assertThat(clocks.reached(List.of(1, 3, 4))).as("one of three is known").isEmpty();
    }

    /** As that of a machine that is set right soon after its start. */
    @Test
    void aWallClockIsSteadyAMinuteAfterItsLastJump() {
        pass(20, DAY);
        pass(50, 0);
        assertThat(clocks.isSteady(1, time.millis())).isFalse();
        pass(20, 0);
        assertThat(clocks.isSteady(1, time.millis())).isTrue();
        assertThat(clocks.isSteady(1, time.millis() + DAY)).isFalse();
        assertThat(clocks.aheadMillis(1, List.of(1))).isZero();
    }

    @Test
    void steadyClocksOfAMajorityCountAtOnceWhateverTheWallClocksSay() {
        clocks.heard(1, time.millis() + DAY, time.millis() + 7);
        clocks.heard(2, time.millis() + DAY, WallClocks.NOT_KNOWN);
        assertThat(clocks.reached(THREE)).isEmpty();
        clocks.heard(3, time.millis() + DAY, time.millis() + DAY);
        assertThat(clocks.reached(THREE)).hasValue(time.millis() + 7);
        assertThat(clocks.agreed(THREE)).isEmpty();
        clocks.heard(2, time.millis() + DAY, time.millis());
        time.advance(Duration.ofSeconds(1));
        assertThat(clocks.agreed(THREE)).hasValue(time.millis() + 7);
    }

    @Test
    void whoIsSilentDoesNotCount() {
        pass(100, 0, 0, 0);
        time.advance(Duration.ofSeconds(31));
        assertThat(clocks.reached(THREE)).isEmpty();
        assertThat(clocks.aheadMillis(1, THREE)).isZero();
    }
}
