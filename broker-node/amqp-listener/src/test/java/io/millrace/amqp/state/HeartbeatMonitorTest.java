package io.millrace.amqp.state;

import static java.util.concurrent.TimeUnit.HOURS;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class HeartbeatMonitorTest {
    @Test
    void aClientIsSilentThreeIntervalsAfterItsLastByte() {
        HeartbeatMonitor heartbeat = new HeartbeatMonitor(60, 0);
        heartbeat.received(SECONDS.toNanos(100));
        assertThat(heartbeat.isSilent(SECONDS.toNanos(280))).isFalse();
        assertThat(heartbeat.isSilent(SECONDS.toNanos(281))).isTrue();
    }

    @Test
    void withoutHeartbeatsOnlyASocketThatIsFullForAnHourCounts() {
        HeartbeatMonitor heartbeat = new HeartbeatMonitor(0, 0);
        heartbeat.writable(false, 0);
        heartbeat.writable(true, 1);
        assertThat(heartbeat.isSilent(HOURS.toNanos(5))).isFalse();
        assertThat(heartbeat.isStalled(HOURS.toNanos(5))).isFalse();

        heartbeat.writable(false, HOURS.toNanos(5));
        assertThat(heartbeat.isStalled(HOURS.toNanos(6))).isFalse();
        assertThat(heartbeat.isStalled(HOURS.toNanos(6) + 1)).isTrue();
    }

    @Test
    void aFullSocketNeverCountsBeforeSilenceWould() {
        HeartbeatMonitor heartbeat = new HeartbeatMonitor(3_600, 0);
        heartbeat.writable(false, 0);
        assertThat(heartbeat.isStalled(HOURS.toNanos(3))).isFalse();
        assertThat(heartbeat.isStalled(HOURS.toNanos(3) + 1)).isTrue();
    }
}
