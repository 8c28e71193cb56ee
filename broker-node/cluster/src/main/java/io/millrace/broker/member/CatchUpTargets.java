package io.millrace.broker.member;

import java.util.Collection;
import java.util.HashMap;
import java.util.Map;

/**
 * The index that each replica has to reach to have caught up, which is its leader's previous answer. Under load a
 * follower never has the newest index, because it learns of a commit with the next entry. Pure; used by one thread.
 */
final class CatchUpTargets {
    private final Map<Integer, Long> targets = new HashMap<>();

    /** Returns whether a replica has caught up. Otherwise the leader's index is its next target. */
    boolean isReached(int shard, long ownIndex, long leadersIndex) {
        if (ownIndex >= targets.getOrDefault(shard, leadersIndex)) {
            targets.remove(shard);
            return true;
        }
        targets.put(shard, leadersIndex);
        return false;
    }

    /** Forgets the targets of all other shards. */
    void retain(Collection<Integer> shards) {
        targets.keySet().retainAll(shards);
    }
}
