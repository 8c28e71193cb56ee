package io.millrace.broker.ops;

import java.util.Set;

/**
 * What a broker has been unable to reach for several seconds, although other brokers may. The listeners then close
 * connections, because clients stay with a broker as long as it responds.
 *
 * @param isStranded the broker leads no shard, and cannot follow the metadata
 * @param unreachableShards the shards whose leader may be behind a network failure
 * @param isCutOff all shards are unreachable
 */
public record Reach(boolean isStranded, Set<Integer> unreachableShards, boolean isCutOff) {
    public static final Reach FULL = new Reach(false, Set.of(), false);

    public Reach {
        unreachableShards = Set.copyOf(unreachableShards);
    }
}
