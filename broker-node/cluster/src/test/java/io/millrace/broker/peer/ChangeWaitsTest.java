package io.millrace.broker.peer;

import static io.millrace.broker.peer.ChangeWaits.CONNECT_TICKS;
import static io.millrace.broker.peer.ChangeWaits.FREE_TICKS;
import static io.millrace.broker.peer.ChangeWaits.PATIENCE_TICKS;
import static io.millrace.broker.peer.ChangeWaits.PERIOD_NANOS;
import static io.millrace.broker.peer.ChangeWaits.TICK_NANOS;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Broker 2 follows the leader. A change is identified by its version. */
final class ChangeWaitsTest {
    private static final long DELAY_NANOS = Duration.ofSeconds(2).toNanos();

    private final ChangeWaits<Long> waits = new ChangeWaits<>();
    private long nanos;

    @BeforeEach
    void open() {
        waits.opened(2, nanos);
    }

    private void change(long version) {
        waits.add(version, version);
    }

    private void tick() {
        nanos += TICK_NANOS;
        waits.tick(nanos);
    }

    /** Returns the ticks for which a change waits if no broker confirms it. */
    private int ticksOf(long version) {
        change(version);
        int ticks = 0;
        while (waits.takeEnded().isEmpty() && ticks < 1_000) {
            tick();
            ticks++;
        }
        return ticks;
    }

    @Test
    void concurrentChangesAllWaitForABrokerThatPausesForTwoSeconds() {
        LongStream.rangeClosed(1, 50).forEach(this::change);
        while (nanos < DELAY_NANOS) {
            tick();
            assertThat(waits.takeEnded()).isEmpty();
        }

        waits.confirmed(2, 1, DELAY_NANOS);
        assertThat(waits.takeEnded()).containsExactly(1L);
        waits.confirmed(2, 50, 0);
        assertThat(waits.takeEnded()).hasSize(49);
    }

    @Test
    void aFrozenBrokerDelaysOneChange() {
        assertThat(ticksOf(1)).isEqualTo(FREE_TICKS + PATIENCE_TICKS);
        assertThat(ticksOf(2)).isZero();
        nanos += PERIOD_NANOS;
        assertThat(ticksOf(3)).isZero();
    }

    @Test
    void aBrokerThatHasRecoveredIsAwaitedAgain() {
        var _ = ticksOf(1);
        waits.confirmed(2, 1, DELAY_NANOS);
        assertThat(ticksOf(2)).as("it has caught up").isEqualTo(FREE_TICKS);

        waits.confirmed(2, 1, 0);
        assertThat(ticksOf(3)).as("it has responded quickly").isEqualTo(FREE_TICKS);

        waits.opened(2, nanos);
        assertThat(ticksOf(4)).as("a new stream").isEqualTo(FREE_TICKS);

        waits.confirmed(2, 4, 0);
        nanos += PERIOD_NANOS;
        assertThat(ticksOf(5)).as("a minute later").isEqualTo(FREE_TICKS + PATIENCE_TICKS);
    }

    @Test
    void aNewLeaderWaitsAMomentForTheStreamsOfRunningBrokers() {
        waits.confirmed(2, 9, 0);
        waits.expect(Set.of(2, 3));
        change(1);
        assertThat(waits.takeEnded()).isEmpty();
        waits.opened(3, nanos);
        assertThat(waits.takeEnded()).isEmpty();
        waits.confirmed(3, 9, 0);
        assertThat(waits.takeEnded()).containsExactly(1L);

        waits.expect(Set.of(2, 3, 4));
        assertThat(ticksOf(2)).isEqualTo(CONNECT_TICKS);
        assertThat(ticksOf(3)).isZero();
    }

    @Test
    void noChangeWaitsForAStreamThatHasEnded() {
        change(1);
        waits.closed(2);

        assertThat(waits.takeEnded()).containsExactly(1L);
    }

    /** The broker confirms each image 2 s after it was sent, and is then sent the newest one. */
    @Test
    void aLastingDelayCostsTenThousandDeclarationsLessThanFourSeconds() {
        long declarationNanos = Duration.ofMillis(4).toNanos();
        long sent = 1;
        long sentNanos = declarationNanos;
        for (long version = 1; version <= 10_000; version++) {
            nanos += declarationNanos;
            change(version);
            while (true) {
                if (nanos - sentNanos >= DELAY_NANOS) {
                    waits.confirmed(2, sent, nanos - sentNanos);
                    sent = version;
                    sentNanos = nanos;
                }
                if (!waits.takeEnded().isEmpty()) {
                    break;
                }
                tick();
            }
        }

        assertThat(Duration.ofNanos(nanos - 10_000 * declarationNanos)).isLessThan(Duration.ofSeconds(4));
    }
}
