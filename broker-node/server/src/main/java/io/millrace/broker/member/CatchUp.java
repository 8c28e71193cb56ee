package io.millrace.broker.member;

import io.millrace.broker.cluster.LeaderTable;
import io.millrace.broker.ops.ReplicaState;
import io.millrace.broker.peer.PeerClient;
import io.millrace.error.FaultException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Tracks whether the replicas of this broker have caught up with their leaders since the start. Each leader, once it is
 * known, is asked for its applied index, until the own replica has reached that index. One thread runs {@link #look}
 * periodically; other methods are for any thread.
 */
final class CatchUp {
    private static final long ANSWER_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final OwnReplicas own;
    private final LeaderTable leaders;
    private final PeerClient peers;
    private final int self;
    private final LongSupplier nanos;
    private final Set<Integer> done = ConcurrentHashMap.newKeySet();
    private final CatchUpTargets targets = new CatchUpTargets();

    CatchUp(OwnReplicas own, LeaderTable leaders, PeerClient peers, int self, LongSupplier nanos) {
        this.own = own;
        this.leaders = leaders;
        this.peers = peers;
        this.self = self;
        this.nanos = nanos;
    }

    boolean isDone(int shard) {
        return done.contains(shard);
    }

    /**
     * Checks the replicas that have not caught up yet. Blocks for a second at most for each broker that does not
     * answer.
     */
    void look() {
        done.retainAll(own.shards().ids()); // a replica that was closed must catch up again
        targets.retain(own.shards().ids());
        Map<Integer, Set<Integer>> byLeader = new TreeMap<>();
        for (int shard : own.shards().ids()) {
            if (done.contains(shard)) {
                continue;
            }
            if (own.leads(shard)) {
                done.add(shard);
            } else if (leaders.broker(shard) != LeaderTable.UNKNOWN && leaders.broker(shard) != self) {
                byLeader.computeIfAbsent(leaders.broker(shard), broker -> new TreeSet<>())
                        .add(shard);
            }
        }
        byLeader.forEach(this::ask);
    }

    private void ask(int leader, Set<Integer> shards) {
        List<ReplicaState> theirs;
        try {
            theirs = peers.status(leader, nanos.getAsLong() + ANSWER_NANOS).replicas();
        } catch (FaultException e) {
            return;
        }
        Map<Integer, Long> ours = new HashMap<>();
        own.states().forEach(state -> ours.put(state.shard(), state.appliedIndex()));
        for (ReplicaState state : theirs) {
            Long applied = ours.get(state.shard());
            if (applied != null
                    && state.leading()
                    && shards.contains(state.shard())
                    && targets.isReached(state.shard(), applied, state.appliedIndex())) {
                done.add(state.shard());
            }
        }
    }
}
