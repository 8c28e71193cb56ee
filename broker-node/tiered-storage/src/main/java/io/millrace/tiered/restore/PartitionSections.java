package io.millrace.tiered.restore;

import io.millrace.backup.v1.SnapshotEntry;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.image.TopicConfig;
import org.jspecify.annotations.Nullable;

/**
 * Assigns the entries of a shard's snapshot to the partitions that are restored from it. A partition that was being
 * reassigned is in two snapshots; the source's metadata decides which one counts. Used once.
 */
final class PartitionSections {
    private final RestoreMapping mapping;
    private final int shard;
    private @Nullable Section current;

    /**
     * @param topic of the source
     * @param isBackedUp false: the topic's backup is off, so only the records from before that are restored
     */
    record Section(Topic topic, SnapshotEntry.Partition partition, boolean isBackedUp) {}

    PartitionSections(RestoreMapping mapping, int shard) {
        this.mapping = mapping;
        this.shard = shard;
    }

    static boolean isBackedUp(Topic topic) {
        return TopicConfig.Tiering.effective(topic.config()).isBackedUp();
    }

    /** Returns the section of the next entry; null: it is not part of a restored partition. */
    @Nullable
    Section of(SnapshotEntry entry) {
        if (entry.hasPartition()) {
            SnapshotEntry.Partition partition = entry.getPartition();
            Topic topic = mapping.topic(partition.getTopicId());
            current = topic != null
                            && partition.getNumber() < topic.partitions().size()
                            && topic.partitions().get(partition.getNumber()).shard() == shard
                    ? new Section(topic, partition, isBackedUp(topic))
                    : null;
        } else if (entry.hasGroup() || entry.hasDecision()) {
            current = null;
        }
        return current;
    }
}
