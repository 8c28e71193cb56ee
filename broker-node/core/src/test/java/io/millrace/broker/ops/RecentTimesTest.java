package io.millrace.broker.ops;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class RecentTimesTest {
    private final RecentTimes times = new RecentTimes();

    @Test
    void givesQuantilesAnEighthTooHighAtMostAndBeginsAnew() {
        for (int millis = 1; millis <= 100; millis++) {
            times.add(TimeUnit.MILLISECONDS.toNanos(millis));
        }
        double[] found = times.takeQuantiles(0.5, 0.99);
        assertThat(found[0]).isBetween(0.050, 0.050 * 1.125);
        assertThat(found[1]).isBetween(0.099, 0.099 * 1.125);
        assertThat(times.takeQuantiles(0.5)).containsExactly(Double.NaN);
    }

    @Test
    void takesTheShortestAndTheLongest() {
        times.add(0);
        assertThat(times.takeQuantiles(1)[0]).isCloseTo(1e-6, within(1e-9));
        times.add(Long.MAX_VALUE);
        assertThat(times.takeQuantiles(1)[0]).isGreaterThan(1_000);
    }
}
