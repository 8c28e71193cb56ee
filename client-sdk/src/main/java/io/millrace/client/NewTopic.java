package io.millrace.client;

import java.util.Map;

/**
 * A topic to create.
 *
 * @param partitions 0: the cluster's default
 * @param replication 0: the cluster's default
 * @param placement has no effect if {@code hasDefaultPlacement}
 * @param config settings that differ from their default
 * @param beside an existing topic; empty: none. Partition n is in the same shard as partition n of that topic, so that
 *     an {@link AtomicWrite} may cover both
 * @param hasDefaultPlacement whether the broker chooses the placement: that of the topic {@code beside}, or its setting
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

    public NewTopic(
            String name,
            int partitions,
            int replication,
            Placement placement,
            Map<String, String> config,
            String beside) {
        this(name, partitions, replication, placement, config, beside, false);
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
        return new NewTopic(name, partitions, replication, chosen, config, beside);
    }

    public NewTopic configuredBy(Map<String, String> settings) {
        return new NewTopic(name, partitions, replication, placement, settings, beside, hasDefaultPlacement);
    }

    /**
     * Returns a topic for records that are derived from those of another topic. It has the same number of partitions,
     * and records with the same key are in the same shard.
     */
    public static NewTopic beside(String other, String name) {
        return new NewTopic(name, 0, 0, Placement.RANGES, Map.of(), other, true);
    }
}
