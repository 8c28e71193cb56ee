package io.millrace.broker.member;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Set;
import org.junit.jupiter.api.Test;

class ServingTest {
    private final Serving serving = new Serving();
    private long now;
    private boolean knowsLeaders = true;

    private boolean serves(Set<Integer> assigned, Set<Integer> caughtUp) {
        return serving.update(
                now,
                assigned,
                caughtUp::contains,
                (isArriving, mayLackLeaders) -> (knowsLeaders || mayLackLeaders)
                        && assigned.stream().allMatch(shard -> caughtUp.contains(shard) || isArriving.test(shard)));
    }

    @Test
    void everyReplicaCountsUntilTheBrokerHasServed() {
        assertThat(serves(Set.of(1, 2), Set.of(1))).isFalse();
        assertThat(serves(Set.of(1, 2), Set.of(1, 2))).isTrue();
    }

    @Test
    void aReplicaThatArrivesDoesNotCountButOneThatIsRebuiltDoes() {
        assertThat(serves(Set.of(1), Set.of(1))).isTrue();
        now += 10 * Serving.LEADER_CHANGE.toNanos();
        assertThat(serves(Set.of(1, 2), Set.of(1))).isTrue();

        assertThat(serves(Set.of(1, 2), Set.of(1, 2))).isTrue();
        assertThat(serves(Set.of(1, 2), Set.of(1))).isFalse();
    }

    @Test
    void aReplicaThatHasLeftArrivesAgain() {
        assertThat(serves(Set.of(1, 2), Set.of(1, 2))).isTrue();
        assertThat(serves(Set.of(1), Set.of(1))).isTrue();
        assertThat(serves(Set.of(1, 2), Set.of(1))).isTrue();
    }

    @Test
    void aChangeOfLeadersCountsOnlyIfItLasts() {
        assertThat(serves(Set.of(1), Set.of(1))).isTrue();
        knowsLeaders = false;
        now += Serving.LEADER_CHANGE.toNanos() - 1;
        assertThat(serves(Set.of(1), Set.of(1))).isTrue();
        now++;
        assertThat(serves(Set.of(1), Set.of(1))).isFalse();
    }
}
