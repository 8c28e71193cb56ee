package io.millrace.broker.recovery;

import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.ShardEntry;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.internal.v1.SurvivingReplica;
import io.millrace.replication.state.gap.OffsetGap;
import io.millrace.replication.state.recovery.ShardAlignment;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/**
 * What all survivors of a cluster do to recover it. Immutable.
 *
 * @param id differs between plans, so that an operator can check that all survivors use the same one
 * @param before the newest surviving metadata
 * @param after the metadata to continue with; the same as {@code before} unless the metadata shard is recovered
 * @param shards those that are recovered, in the order of their IDs
 * @param untouched the newest replicas of the data shards that keep their majority, if the metadata is recovered
 * @param lostDirectories the incarnations to fence, by broker
 */
record RecoveryPlan(
        long id,
        ClusterImage before,
        ClusterImage after,
        List<Part> shards,
        List<Survivors.Replica> untouched,
        SortedMap<Integer, Integer> lostDirectories,
        OffsetGap gap) {
    /**
     * The recovery of one shard.
     *
     * @param broker whose replica becomes the only voter
     * @param source the state of that replica; null if the shard starts empty
     * @param term and {@code raftIndex} are the position at which the shard continues
     * @param holders all survivors that have files of the shard
     */
    record Part(
            int shard,
            int broker,
            @Nullable SurvivingReplica source,
            long term,
            long raftIndex,
            long timeMicros,
            Set<Integer> holders,
            ShardAlignment alignment) {}

    /** Returns the ID as the operator sees it. */
    String name() {
        return HexFormat.of().toHexDigits(id);
    }

    boolean recoversMetadata() {
        return !shards.isEmpty() && shards.get(0).shard() == ShardEntry.METADATA_SHARD;
    }

    /** Returns the topics whose partitions must exist in a shard. A restore or deletion in progress handles its own. */
    static List<Topic> topicsOf(ClusterImage image, int shard) {
        return image.topics().all().stream()
                .filter(topic -> topic.state() != Topic.State.DELETING
                        && !topic.isRestoring()
                        && topic.shards().contains(shard))
                .sorted(Comparator.comparing(Topic::namespace).thenComparing(Topic::name))
                .toList();
    }
}
