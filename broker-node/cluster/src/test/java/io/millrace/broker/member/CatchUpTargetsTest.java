package io.millrace.broker.member;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

final class CatchUpTargetsTest {
    private final CatchUpTargets targets = new CatchUpTargets();

    @Test
    void aFollowerOfAnIdleLeaderHasCaughtUpAtTheFirstAnswer() {
        assertThat(targets.isReached(1, 100, 100)).isTrue();
    }

    @Test
    void aFollowerThatIsAlwaysOneEntryBehindHasCaughtUpAtTheSecondAnswer() {
        assertThat(targets.isReached(1, 99, 100)).isFalse();
        assertThat(targets.isReached(1, 199, 200)).isTrue();
    }

    @Test
    void aFollowerThatFallsBehindDoesNotCatchUpWithAnOldAnswer() {
        assertThat(targets.isReached(1, 0, 100)).isFalse();
        assertThat(targets.isReached(1, 50, 200)).isFalse();
        assertThat(targets.isReached(1, 100, 300)).isFalse();
    }

    @Test
    void aReplicaThatWasClosedGetsANewTarget() {
        assertThat(targets.isReached(1, 0, 100)).isFalse();
        targets.retain(List.of(2));

        assertThat(targets.isReached(1, 100, 900)).isFalse();
    }
}
