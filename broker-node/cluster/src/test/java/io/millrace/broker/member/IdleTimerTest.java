package io.millrace.broker.member;

import static io.millrace.testing.Simulation.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class IdleTimerTest {
    private long entries;
    private long nanos;
    private final IdleTimer timer = new IdleTimer(() -> entries, () -> nanos);

    private boolean isIdle(int second, long appliedEntries) {
        nanos = second * SECONDS;
        entries = appliedEntries;
        return timer.isIdle();
    }

    @Test
    void aBrokerIsIdleFromTenSecondsAfterAnEntryUntilTheNextOne() {
        assertThat(isIdle(20, 7)).isFalse();
        assertThat(isIdle(29, 7)).isFalse();
        assertThat(isIdle(30, 7)).isTrue();
        assertThat(isIdle(31, 8)).isFalse();
    }
}
