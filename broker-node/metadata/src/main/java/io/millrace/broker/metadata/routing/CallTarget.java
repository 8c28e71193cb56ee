package io.millrace.broker.metadata.routing;

import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.ShardEntry;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.name.QualifiedName;
import io.millrace.replication.state.PartitionId;

/** What a call is addressed to. The {@link Router} looks it up again for each attempt, and so follows its moves. */
public interface CallTarget {
    CallTarget METADATA = shard(ShardEntry.METADATA_SHARD);

    /** Returns the shard that has the target. A fault ends the call. */
    int shardIn(ClusterImage image);

    static CallTarget shard(int id) {
        return image -> id;
    }

    static CallTarget partition(PartitionId id) {
        return image -> Partitions.shardOf(image, id);
    }

    /** As {@link #partition(PartitionId)}, but the partition of a deleted topic stays in its last known shard. */
    static CallTarget partition(Topic topic, int number) {
        return image -> Partitions.shardOf(Partitions.asOf(image, topic), number);
    }

    /** Returns the home shard of a group or a transactional ID. */
    static CallTarget home(QualifiedName name) {
        return image -> Partitions.home(image, name);
    }

    /** A broker instead of a shard's leader. All items for one broker share a call. */
    record Broker(int id) implements CallTarget {
        private static final int NO_SHARD = -1;

        @Override
        public int shardIn(ClusterImage image) {
            return NO_SHARD;
        }
    }
}
