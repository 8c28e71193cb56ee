package io.millrace.broker.member;

import io.millrace.broker.ops.ReplicaState;
import io.millrace.replication.ReplicaLag;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Tracks whether the replicas of this broker have caught up with their leaders since the start. A replica has when its
 * leader reports it in sync, and it has applied what the leader had. One thread runs {@link #observe} periodically; other
 * methods are for any thread.
 */
final class CatchUp {
    private final OwnReplicas own;
    private final int self;
    private final Set<Integer> done = ConcurrentHashMap.newKeySet();
    private final CatchUpTargets targets = new CatchUpTargets();

    CatchUp(OwnReplicas own, int self) {
        this.own = own;
        this.self = self;
    }

    boolean isDone(int shard) {
        return done.contains(shard);
    }

    /** Checks the replicas that have not caught up yet against new reports of their leaders, by shard. */
    void observe(Map<Integer, ReplicaState> leaders) {
        done.retainAll(own.shards().ids()); // a replica that was closed must catch up again
        targets.retain(own.shards().ids());
        for (ReplicaState replica : own.states()) {
            ReplicaState leader = leaders.get(replica.shard());
            if (replica.leading() || (leader != null && !isDone(replica.shard()) && hasCaughtUp(replica, leader))) {
                done.add(replica.shard());
            }
        }
    }

    /** On an idle shard, a replica has the leader's index even if nothing can reach it. */
    private boolean hasCaughtUp(ReplicaState replica, ReplicaState leader) {
        return targets.isReached(replica.shard(), replica.appliedIndex(), leader.appliedIndex())
                && leader.voter(self, replica.incarnation())
                        .map(voter -> voter.lag().state())
                        .filter(state -> state == ReplicaLag.State.IN_SYNC)
                        .isPresent();
    }
}
