package io.millrace.broker.manage;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.queue.worker.QueueStats;
import io.millrace.management.QueueStatistics;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class RateSampleTest {
    private static RateSample at(int second, int partitions, long published) {
        return RateSample.of(TimeUnit.SECONDS.toNanos(second), partitions, 1, published, QueueStats.NONE);
    }

    @Test
    void frequentCountsHaveNewTotalsAndTheLastRate() {
        RateSample kept = at(0, 1, 0).next(at(5, 1, 50)).next(at(6, 1, 51));
        assertThat(at(6, 1, 51).withRatesOf(kept).published()).isEqualTo(new QueueStatistics.Rate(51, 10));
    }

    @Test
    void idleTimeDoesNotLowerTheNextRate() {
        RateSample idle = at(0, 1, 7).idleAt(TimeUnit.SECONDS.toNanos(100));
        assertThat(idle.isActive(7)).isFalse();
        assertThat(idle.next(at(105, 1, 12)).values().published().perSecond()).isEqualTo(1);
    }

    @Test
    void aNewlyLedPartitionIsNoTraffic() {
        assertThat(at(0, 1, 5).next(at(5, 2, 900)).values().published().perSecond())
                .isZero();
    }
}
