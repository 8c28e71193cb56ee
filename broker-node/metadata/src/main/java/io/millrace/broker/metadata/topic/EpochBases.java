package io.millrace.broker.metadata.topic;

import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.ShardEntry;
import java.util.HashMap;
import java.util.Map;
import java.util.function.IntToLongFunction;

/**
 * Chooses the epoch bases of new partitions, so that the leader epoch does not fall when a topic is created again.
 * Kafka's clients know a partition by its topic's name, and ignore a leader whose epoch is lower than before. Pure.
 *
 * <p>A leader epoch is the base plus the Raft term of the partition's shard. The base is the number of terms that all
 * other data shards have had after their first. So a partition starts with an epoch that counts the terms of all
 * shards, and no older partition can have a higher one. Reassignments raise epochs further, which the metadata's epoch
 * floor accounts for.
 */
final class EpochBases {
    /** Leaves half of the range of an epoch to the partition's own shard. */
    private static final long MAX_BASE = Integer.MAX_VALUE / 2;

    private EpochBases() {}

    /**
     * Returns the bases by shard, without those that are 0.
     *
     * @param terms returns the current term of a shard; less than 1 if it is unknown
     */
    static Map<Integer, Integer> of(ClusterImage image, IntToLongFunction terms) {
        Map<Integer, Long> laterTerms = new HashMap<>();
        for (ShardEntry shard : image.shards().values()) {
            if (shard.kind() == ShardEntry.Kind.DATA) {
                laterTerms.put(shard.id(), Math.max(0, terms.applyAsLong(shard.id()) - 1));
            }
        }
        long all = image.layout().epochFloor()
                + laterTerms.values().stream().mapToLong(Long::longValue).sum();
        Map<Integer, Integer> bases = new HashMap<>();
        laterTerms.forEach((shard, own) -> {
            if (all > own) {
                bases.put(shard, (int) Math.min(MAX_BASE, all - own));
            }
        });
        return Map.copyOf(bases);
    }
}
