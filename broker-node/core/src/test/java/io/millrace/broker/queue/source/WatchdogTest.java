package io.millrace.broker.queue.source;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class WatchdogTest {
    private final Watchdog watchdog = new Watchdog();

    private boolean look(int second, boolean couldServe, long served) {
        return watchdog.isStalled(couldServe, served, TimeUnit.SECONDS.toNanos(second));
    }

    @Test
    void tellsOnceForEachFiveSecondsInWhichNobodyWasServed() {
        for (int second = 0; second <= 12; second++) {
            assertThat(look(second, true, 3)).as("after %d s", second).isEqualTo(second == 5 || second == 10);
        }
    }

    @Test
    void beginsAnewWithEachDeliveryAndWheneverThereWasNothingToDo() {
        assertThat(look(0, true, 3)).isFalse();
        assertThat(look(4, true, 4)).isFalse();
        assertThat(look(8, true, 4)).isFalse();
        assertThat(look(8, false, 4)).isFalse();
        assertThat(look(9, true, 4)).isFalse();
        assertThat(look(13, true, 4)).isFalse();
        assertThat(look(14, true, 4)).isTrue();
    }
}
