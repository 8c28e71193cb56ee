package io.millrace.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.ClusterDescription;
import io.millrace.client.ClusterDescription.Broker;
import io.millrace.client.ClusterDescription.Move;
import io.millrace.client.ClusterDescription.Replica;
import io.millrace.client.ClusterDescription.Shard;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Whether broker 1 of an earlier release can stop. */
class StopEstimateTest {
    private static final ClusterDescription BEFORE = cluster(2, 10, 9, "");

    /** Brokers 1 and 2 are at {@code index}, and the other arguments describe the replica on broker 3. */
    private static ClusterDescription cluster(int leader, long index, long third, String problem, Move... moves) {
        List<Broker> brokers = Stream.of(1, 2, 3)
                .map(id -> new Broker(id, "host", id, "", "active", true, "", 3))
                .toList();
        List<Replica> replicas =
                List.of(new Replica(1, index, 0, ""), new Replica(2, index, 0, ""), new Replica(3, third, 0, problem));
        return new ClusterDescription(
                "",
                brokers,
                List.of(new Shard(0, "metadata", leader, 1, index, replicas)),
                List.of(moves),
                List.of(),
                "",
                1,
                3,
                null);
    }

    private static boolean canStop(ClusterDescription after) {
        return new StopEstimate(BEFORE, after).assess(1).canStop();
    }

    @Test
    void aReplicaCountsIfItReachesTheLeadersEarlierIndex() {
        assertThat(canStop(cluster(2, 20, 10, ""))).isTrue();
        assertThat(canStop(cluster(2, 20, 9, ""))).isFalse();
        assertThat(canStop(cluster(2, 20, 20, "corrupt"))).isFalse();
    }

    @Test
    void anUnknownStatePreventsTheStop() {
        assertThat(canStop(cluster(-1, 20, 20, ""))).isFalse();
        assertThat(canStop(cluster(2, 20, 20, "", new Move(0, List.of(4), List.of(3), "", false))))
                .isFalse();
        assertThat(canStop(
                        new ClusterDescription("", BEFORE.brokers(), List.of(), List.of(), List.of(), "", 1, 3, null)))
                .isFalse();
    }
}
