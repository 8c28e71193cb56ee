package io.millrace.broker.member;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Maps;
import io.millrace.broker.cluster.LeaderTable;
import io.millrace.broker.metadata.replica.PlacementUpdate;
import io.millrace.broker.metadata.replica.SimulatedMetadata;
import io.millrace.broker.metadata.routing.SimulatedNetwork;
import io.millrace.broker.ops.ReplicaState;
import io.millrace.replication.RaftVoter;
import io.millrace.replication.ReplicaLag;
import io.millrace.testing.Simulation;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A broker has a replica of shard 1. All thirteen shards begin on brokers 1 to 3, and broker 1 leads them. */
final class LeaderWatchTest {
    private static final int OWN = 1;
    private static final int OTHER = 7;
    private static final List<Integer> REPLICAS = List.of(1, 2, 3);

    private final Simulation simulation = new Simulation(0);
    private final SimulatedMetadata metadata = new SimulatedMetadata(simulation, new SimulatedNetwork(simulation));
    private final LeaderTable leaders = new LeaderTable();
    private final Set<Integer> reachable = new HashSet<>(REPLICAS);
    private final LeaderWatch watch = new LeaderWatch(leaders, reachable::contains, simulation::nanos);
    private final Map<Integer, ReplicaState> actual = new HashMap<>();
    private Map<Integer, ReplicaState> known = Map.of();

    @BeforeEach
    void settle() {
        metadata.form(3, 12);
        for (int shard : metadata.image().shards().keySet()) {
            leaders.announced(shard, 1, 1);
            actual.put(shard, LeaderStates.of(shard, 1, 1, members(REPLICAS, 0), false));
        }
        assertThat(round()).as("the first round").isEqualTo(actual.keySet());
    }

    private static List<ReplicaState.MemberState> members(List<Integer> brokers, int lagging) {
        return brokers.stream()
                .map(id -> new ReplicaState.MemberState(
                        new RaftVoter(id, 1, "host", id),
                        true,
                        0,
                        id == lagging ? new ReplicaLag(60_000, ReplicaLag.State.LAGGING) : ReplicaLag.NONE))
                .toList();
    }

    /** Returns the shards that are queried after a survey by the leader of the metadata. */
    private Set<Integer> round() {
        watch.surveyed(metadata.image(), actual);
        return refresh();
    }

    private Set<Integer> refresh() {
        Set<Integer> queried = new HashSet<>();
        known = watch.refresh(metadata.image(), metadata.image().shards().keySet(), Set.of(OWN), due -> {
            queried.addAll(due);
            return Maps.filterKeys(actual, due::contains);
        });
        return queried;
    }

    @Test
    void aSettledClusterCostsOnlyTheOwnShards() {
        assertThat(round()).containsExactly(OWN);
        assertThat(known).isEqualTo(actual);
    }

    @Test
    void aLaggingShardIsQueriedUntilItsRecoveryIsSeen() {
        actual.put(OTHER, LeaderStates.of(OTHER, 1, 1, members(REPLICAS, 3), false));
        assertThat(round()).containsOnly(OWN, OTHER);
        assertThat(known).isEqualTo(actual);

        actual.put(OTHER, LeaderStates.of(OTHER, 1, 1, members(REPLICAS, 0), false));
        assertThat(round()).containsOnly(OWN, OTHER);
        assertThat(known).isEqualTo(actual);
        assertThat(round()).containsExactly(OWN);
    }

    @Test
    void aShardWithoutALeaderLosesItsReport() {
        actual.remove(OTHER);

        assertThat(round()).containsOnly(OWN, OTHER);
        assertThat(known).isEqualTo(actual);
    }

    @Test
    void aChangeOfMembersIsFollowed() {
        actual.put(OTHER, LeaderStates.of(OTHER, 1, 1, members(REPLICAS, 0), true));

        assertThat(round()).containsOnly(OWN, OTHER);
    }

    @Test
    void aNewLeaderIsQueriedBeforeAnySurvey() {
        leaders.announced(OTHER, 2, 3);

        assertThat(refresh()).containsOnly(OWN, OTHER);
    }

    @Test
    void aNewAssignmentIsFollowedBeforeAnySurvey() {
        metadata.admin()
                .brokers()
                .commit(PlacementUpdate.of(metadata.image()).withReplicas(Map.of(OTHER, List.of(1, 2))));

        assertThat(refresh()).containsOnly(OWN, OTHER);
    }

    @Test
    void aLeaderThatOnlyThisBrokerCannotReachIsQueried() {
        reachable.remove(1);

        assertThat(round()).isEqualTo(actual.keySet());
    }

    @Test
    void withoutSurveysAllShardsAreQueried() {
        simulation.run(LeaderWatch.VALID_NANOS);

        assertThat(watch.unsettled()).isEmpty();
        assertThat(refresh()).isEqualTo(actual.keySet());
    }
}
