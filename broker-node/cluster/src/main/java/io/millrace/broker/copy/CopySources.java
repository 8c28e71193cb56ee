package io.millrace.broker.copy;

import io.millrace.broker.cluster.LeaderTable;
import io.millrace.broker.ops.ReplicaState;
import io.millrace.broker.peer.PeerClient;
import io.millrace.broker.peer.RemoteCheckpoint;
import io.millrace.broker.placement.LogWindow;
import io.millrace.error.FaultException;
import io.millrace.replication.RaftVoter;
import java.io.IOException;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The brokers that a shard is copied from.
 *
 * @param self id of this broker
 */
public record CopySources(int self, LeaderTable leaders, PeerClient peers, LongSupplier nanos) {
    private static final long ANSWER_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** Returns the entries that the shard's leader has; null: no leader answers. */
    @Nullable
    LogWindow leadersLog(int shard) {
        return leadersReport(shard)
                .map(replica -> new LogWindow(replica.firstIndex(), replica.appliedIndex()))
                .orElse(null);
    }

    /** Returns another broker whose replica is in sync. */
    Optional<Integer> inSyncExcept(int shard, Set<Integer> excluded) {
        return leadersReport(shard).stream()
                .flatMap(replica -> replica.inSyncBrokers().stream())
                .filter(broker -> broker != self && !excluded.contains(broker))
                .findFirst();
    }

    private Optional<ReplicaState> leadersReport(int shard) {
        int leader = leader(shard);
        if (leader == LeaderTable.UNKNOWN) {
            return Optional.empty();
        }
        try {
            return peers.status(leader, nanos.getAsLong() + ANSWER_NANOS).replicas().stream()
                    .filter(replica -> replica.shard() == shard && replica.leading())
                    .findFirst();
        } catch (FaultException e) {
            return Optional.empty();
        }
    }

    /** Returns the leader of the shard; {@link LeaderTable#UNKNOWN} where it is not known, or is this broker. */
    int leader(int shard) {
        int leader = leaders.broker(shard);
        return leader == self ? LeaderTable.UNKNOWN : leader;
    }

    /**
     * Returns the broker of a replica, by its Raft peer id. {@link LeaderTable#UNKNOWN}: the id is invalid, or is that
     * of this broker.
     */
    int broker(String peerId) {
        try {
            int broker = RaftVoter.brokerId(peerId);
            return broker == self ? LeaderTable.UNKNOWN : broker;
        } catch (IllegalArgumentException e) {
            return LeaderTable.UNKNOWN;
        }
    }

    /** Ends calls that block in {@link #open}, and calls of the checkpoints that it returned, for good. */
    void end() {
        peers.endCopies();
    }

    RemoteCheckpoint open(int broker, int shard) throws IOException {
        return peers.checkpoint(broker, shard);
    }
}
