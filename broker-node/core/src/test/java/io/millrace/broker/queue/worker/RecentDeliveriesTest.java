package io.millrace.broker.queue.worker;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.admission.Admission;
import io.millrace.broker.admission.Lane;
import io.millrace.record.LogRecord;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

final class RecentDeliveriesTest {
    private static final int LANE_BYTES = 4 << 20;

    private final Admission admission = new Admission(LANE_BYTES, 2 * LANE_BYTES, Duration.ofSeconds(30));
    private final CacheMemory budget = new CacheMemory(admission);

    private static LogRecord record(long offset) {
        return new LogRecord(offset, 0, null, new byte[900], List.of());
    }

    @Test
    void anIdleQueueGivesWayWhenAllHaveAQuarterOfTheLane() {
        RecentDeliveries idle = new RecentDeliveries(LANE_BYTES, budget);
        RecentDeliveries busy = new RecentDeliveries(LANE_BYTES, budget);
        for (RecentDeliveries cache : List.of(idle, busy)) {
            for (int offset = 0; offset < 1_000; offset++) {
                cache.put(record(offset), 0);
            }
            assertThat(admission.usedBytes(Lane.QUEUE_READ)).isBetween(1_000_000L, LANE_BYTES / 4L);
        }
        assertThat(idle.take(999)).isNull();
        assertThat(busy.take(0)).isNotNull();
        assertThat(busy.take(999)).isNotNull();
        busy.clear();
        assertThat(admission.usedBytes(Lane.QUEUE_READ)).isZero();
    }

    @Test
    void keepsNoRecordThatWasReadBeforeAnErasure() {
        RecentDeliveries recent = new RecentDeliveries(LANE_BYTES, budget);
        recent.put(record(0), 0);
        recent.invalidateBefore(1);
        recent.put(record(1), 0);
        recent.put(record(2), 1);

        assertThat(recent.take(0)).isNull();
        assertThat(recent.take(1)).isNull();
        assertThat(recent.take(2)).isNotNull();
    }

    @Test
    void aQueueDropsItsOldestHalf() {
        RecentDeliveries recent = new RecentDeliveries(5_000, budget);
        for (int offset = 0; offset < 6; offset++) {
            recent.put(record(offset), 0);
        }
        assertThat(recent.take(0)).isNull();
        assertThat(recent.take(5)).isNotNull();
        recent.clear();
        assertThat(admission.usedBytes(Lane.QUEUE_READ)).isZero();
    }
}
