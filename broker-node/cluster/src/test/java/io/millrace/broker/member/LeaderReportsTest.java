package io.millrace.broker.member;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.metadata.image.ShardEntry;
import io.millrace.broker.ops.BrokerStatus;
import io.millrace.broker.ops.CopyState;
import io.millrace.broker.ops.ReplicaState;
import io.millrace.replication.Leadership;
import io.millrace.replication.LogEnd;
import io.millrace.replication.RaftVoter;
import io.millrace.replication.ReplicaLag;
import io.millrace.replication.ReplicaLag.State;
import io.millrace.replication.VerificationState;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class LeaderReportsTest {
    private final LeaderReports reports = new LeaderReports();

    /** Reports a shard on brokers 1 to 3, of which one has the given state and the others are in sync. */
    private void report(int shard, int broker, State state) {
        List<ReplicaState.MemberState> members = IntStream.rangeClosed(1, 3)
                .mapToObj(id -> new ReplicaState.MemberState(
                        new RaftVoter(id, 1, "host", id),
                        true,
                        0,
                        id == broker ? new ReplicaLag(0, state) : ReplicaLag.NONE))
                .toList();
        ReplicaState leader = new ReplicaState(
                shard,
                1,
                1,
                true,
                broker % 3 + 1,
                0,
                LogEnd.EMPTY,
                "",
                0,
                0,
                VerificationState.UNSUPPORTED,
                members,
                false,
                0,
                CopyState.NONE,
                0);
        reports.update(Map.of(shard, leader), Set.of(1, 2, 3));
    }

    @Test
    void onlyEvidenceTakesAReplicaOutOfSync() {
        assertThat(reports.isOutOfSync(1, 2)).isFalse();
        for (State state : State.values()) {
            report(1, 2, state);
            assertThat(reports.isOutOfSync(1, 2)).isEqualTo(state == State.LAGGING || state == State.DISCONNECTED);
        }
        assertThat(reports.isOutOfSync(1, 4)).as("a broker that is no voter").isTrue();
    }

    private boolean isLeaderless(Map<Integer, BrokerStatus> statuses) {
        reports.queried(List.of(new ShardEntry(1, ShardEntry.Kind.DATA, List.of(1, 2, 3))), statuses);
        return reports.isLeaderless(1);
    }

    @Test
    void aShardIsLeaderlessIfAMajorityRespondsAndNoReplicaKnowsALeader() {
        BrokerStatus candidate = LeaderStates.status(LeaderStates.follower(1, Leadership.NO_LEADER, ""));
        BrokerStatus follower = LeaderStates.status(LeaderStates.follower(1, 3, ""));
        BrokerStatus quarantined = LeaderStates.status(LeaderStates.follower(1, 3, "corrupt"));
        BrokerStatus empty = LeaderStates.status();

        assertThat(isLeaderless(Map.of(1, candidate, 2, quarantined))).isTrue();
        assertThat(isLeaderless(Map.of(1, candidate, 2, empty))).isTrue();
        assertThat(isLeaderless(Map.of(1, candidate, 2, follower))).isFalse();
        assertThat(isLeaderless(Map.of(1, candidate, 4, empty)))
                .as("no majority")
                .isFalse();
        assertThat(isLeaderless(Map.of(1, candidate, 2, empty, 4, follower)))
                .as("during a move")
                .isFalse();
    }

    @Test
    void aBrokerIsFollowedWhileAnIntactReplicaNamesIt() {
        reports.queried(List.of(), Map.of(2, LeaderStates.status(LeaderStates.follower(1, 3, ""))));
        assertThat(List.of(2, 3)).map(reports::isFollowed).containsExactly(false, true);

        reports.queried(List.of(), Map.of(2, LeaderStates.status(LeaderStates.follower(1, 3, "corrupt"))));
        assertThat(reports.isFollowed(3)).isFalse();
    }

    @Test
    void aShortDisconnectionDoesNotMakeABrokerUnready() {
        report(1, 2, State.DISCONNECTED);

        assertThat(reports.unreadyShards(2, false, Set.of(1, 3))).isEmpty();
    }

    @Test
    void lagNeverMakesAllBrokersUnready() {
        report(1, 1, State.LAGGING);
        report(2, 2, State.LAGGING);
        assertThat(reports.unreadyShards(1, true, Set.of(2, 3))).containsExactly(1);
        assertThat(reports.unreadyShards(3, false, Set.of(1, 2))).isEmpty();

        report(3, 3, State.LAGGING);
        assertThat(reports.unreadyShards(1, true, Set.of(2, 3))).isEmpty();
        assertThat(reports.unreadyShards(2, false, Set.of(1, 3))).containsExactly(2);
    }
}
