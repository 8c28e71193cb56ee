package io.millrace.client;

import java.util.Map;

/**
 * A topic to create.
 *
 * @param partitions the number of partitions, or 0 for the cluster's default
 * @param replication the replication factor, or 0 for the cluster's default
 * @param placement how keys map to partitions; ignored if {@code hasDefaultPlacement}
 * @param config configuration overrides
 * @param beside an existing topic to co-locate with, or empty. Partition n of both topics is stored in the same shard,
 *     so that an {@link AtomicWrite} can cover both
 * @param hasDefaultPlacement whether to use the placement of the {@code beside} topic, or else the broker's
 *     {@code defaults.placement}
 */
public record NewTopic(
        String name,
        int partitions,
        int replication,
        Placement placement,
        Map<String, String> config,
        String beside,
        boolean hasDefaultPlacement) {

    public NewTopic {
        config = Map.copyOf(config);
    }

    public static NewTopic of(String name) {
        return new NewTopic(name, 0, 0, Placement.RANGES, Map.of(), "", true);
    }

    public static NewTopic of(String name, int partitions) {
        return new NewTopic(name, partitions, 0, Placement.RANGES, Map.of(), "", true);
    }

    public NewTopic replicatedBy(int replicas) {
        return new NewTopic(name, partitions, replicas, placement, config, beside, hasDefaultPlacement);
    }

    public NewTopic placedBy(Placement chosen) {
        return new NewTopic(name, partitions, replication, chosen, config, beside, false);
    }

    public NewTopic configuredBy(Map<String, String> settings) {
        return new NewTopic(name, partitions, replication, placement, settings, beside, hasDefaultPlacement);
    }

    /**
     * Returns a topic that is co-located with {@code other}: it has the same number of partitions, and records with the
     * same key are in the same shard.
     */
    public static NewTopic beside(String other, String name) {
        return new NewTopic(name, 0, 0, Placement.RANGES, Map.of(), other, true);
    }
}
