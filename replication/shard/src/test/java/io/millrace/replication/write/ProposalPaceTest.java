package io.millrace.replication.write;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ProposalPaceTest {
    private boolean areCpusBusy = true;
    private final ProposalPace pace = new ProposalPace(32, () -> areCpusBusy);

    @Test
    void spareCpuTimeEndsTheDistanceButNotTheWaitForABurst() {
        areCpusBusy = false;
        pace.proposed(1_000);
        pace.settled(1_002, 2, 100, 100);
        assertThat(pace.leftNanos(1_002)).isZero();

        settleMany(10, 200_000, 500);
        assertThat(pace.leftNanos(1_000)).isPositive();
    }

    @Test
    void whoComesToACalmShardDoesNotWait() {
        assertThat(pace.leftNanos(1_000)).isZero();
        pace.proposed(1_000);
        pace.settled(1_002, 2, 100, 0);
        pace.calm();
        assertThat(pace.leftNanos(1_002)).isZero();
    }

    @Test
    void underLoadEntriesKeepADistance() {
        settleMany(10, 100, 0);
        pace.proposed(1_000);
        assertThat(pace.leftNanos(1_002)).as("twice the duration of an entry").isEqualTo(4);
        assertThat(pace.leftNanos(1_006)).isZero();
    }

    @Test
    void aRequestDoesNotWaitAfterAnEntryWithoutRecords() {
        pace.proposed(1_000);
        pace.settled(1_002, 2, 0, 100);
        assertThat(pace.leftNanos(1_002)).isZero();
    }

    @Test
    void theDistanceGrowsWithWhatEntriesTakeUpToABound() {
        for (int i = 0; i < 100; i++) {
            pace.settled(1_000, 80, 100, 0);
        }
        pace.proposed(1_000);
        assertThat(pace.leftNanos(1_000)).isEqualTo(32);
        for (int i = 0; i < 100; i++) {
            pace.settled(1_000, 1, 100, 0);
        }
        assertThat(pace.leftNanos(1_000)).isBetween(2L, 17L);
    }

    @Test
    void afterABurstAnIdleShardWaitsForTheNextOne() {
        settleMany(10, 200_000, 500);
        pace.calm();

        assertThat(pace.expectedBytes()).isEqualTo(175_500);
        assertThat(pace.leftNanos(1_000)).as("the duration of an entry").isEqualTo(3);
        assertThat(pace.leftNanos(1_003)).as("if it does not arrive").isZero();
    }

    @Test
    void theWaitForABurstBeginsWhenASlowEntryIsSettled() {
        settleMany(800, 80_000, 0);

        assertThat(pace.leftNanos(1_000)).isEqualTo(32);
    }

    @Test
    void aSmallEntryEndsTheBursts() {
        settleMany(10, 80_000, 0);
        pace.settled(1_000, 10, ProposalPace.BURST_BYTES - 1, 0);
        pace.calm();

        assertThat(pace.expectedBytes()).isEqualTo(Long.MAX_VALUE);
        assertThat(pace.leftNanos(1_000)).isZero();
    }

    /** The moving average ends 7 below the duration, because it is an integer. */
    private void settleMany(long tookNanos, long payloadBytes, long queuedBytes) {
        for (int i = 0; i < 100; i++) {
            pace.proposed(1_000 - tookNanos);
            pace.settled(1_000, tookNanos, payloadBytes, queuedBytes);
        }
    }

    @Test
    void noDistanceIsNoneWhateverEntriesTake() {
        ProposalPace none = new ProposalPace(0, () -> true);
        none.settled(1_000_000, 1_000_000, 100, 0);
        none.proposed(5);
        assertThat(none.leftNanos(5)).isZero();
    }

    @Test
    void entriesOverlapOnlyWithSpareCpuTime() {
        assertThat(pace.overlappingBytes()).isEqualTo(Long.MAX_VALUE);
        areCpusBusy = false;
        assertThat(pace.overlappingBytes()).isEqualTo(512 << 10);
    }
}
