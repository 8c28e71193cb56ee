package io.millrace.replication.write;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ProposalPaceTest {
    private final ProposalPace pace = new ProposalPace(4);

    @Test
    void whoComesToACalmShardDoesNotWait() {
        assertThat(pace.smallLeftNanos(1_000)).isZero();
        pace.proposed(1_000);
        pace.settled(1_002, 2);
        pace.calm();
        assertThat(pace.smallLeftNanos(1_002)).isZero();
    }

    @Test
    void underLoadEntriesKeepADistance() {
        pace.proposed(1_000);
        pace.settled(1_002, 2);
        assertThat(pace.smallLeftNanos(1_002)).isEqualTo(2);
        assertThat(pace.smallLeftNanos(1_004)).isZero();
    }

    @Test
    void theDistanceGrowsWithWhatEntriesTakeUpToABound() {
        for (int i = 0; i < 100; i++) {
            pace.settled(1_000, 80);
        }
        pace.proposed(1_000);
        assertThat(pace.smallLeftNanos(1_000)).isEqualTo(32);
        for (int i = 0; i < 100; i++) {
            pace.settled(1_000, 1);
        }
        assertThat(pace.smallLeftNanos(1_000)).isBetween(4L, 17L);
    }

    @Test
    void aMediumEntryWaitsHalfOfTheTimeThatAnEntryTakes() {
        assertThat(pace.mediumLeftNanos(1_000)).isZero();
        for (int i = 0; i < 100; i++) {
            pace.proposed(1_000);
            pace.settled(1_100, 100);
        }
        assertThat(pace.mediumLeftNanos(1_100)).isBetween(40L, 50L);
        assertThat(pace.mediumLeftNanos(1_150)).isNotPositive();
        pace.calm();
        assertThat(pace.mediumLeftNanos(1_100)).isZero();
    }

    @Test
    void afterABurstAnIdleShardWaitsForTheNextOne() {
        pace.proposed(1_000);
        pace.settled(1_002, 2);
        pace.answered(80_000, 500);
        pace.calm();

        assertThat(pace.expectedBytes()).isEqualTo(70_500);
        assertThat(pace.smallLeftNanos(1_002)).isEqualTo(2);
        assertThat(pace.smallLeftNanos(1_004)).as("if it does not arrive").isZero();
    }

    @Test
    void aSmallEntryEndsTheBursts() {
        pace.proposed(1_000);
        pace.answered(80_000, 0);
        pace.answered(ProposalPace.BURST_BYTES - 1, 0);
        pace.calm();

        assertThat(pace.expectedBytes()).isEqualTo(Long.MAX_VALUE);
        assertThat(pace.smallLeftNanos(1_000)).isZero();
    }

    @Test
    void theFirstEntriesAfterAPauseDoNotWaitForAnOldOne() {
        pace.proposed(Long.MIN_VALUE + 5);
        assertThat(pace.mediumLeftNanos(Long.MIN_VALUE + 5)).isZero();
    }

    @Test
    void noDistanceIsNoneWhateverEntriesTake() {
        ProposalPace none = new ProposalPace(0);
        none.settled(1_000_000, 1_000_000);
        none.proposed(5);
        assertThat(none.smallLeftNanos(5)).isZero();
    }
}
