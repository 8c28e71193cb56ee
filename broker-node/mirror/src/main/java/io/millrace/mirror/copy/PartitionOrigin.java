package io.millrace.mirror.copy;

import io.millrace.broker.metadata.link.Mirror;
import io.millrace.error.ErrorCode;
import io.millrace.error.FaultException;
import io.millrace.mirror.source.SourceCluster;
import io.millrace.mirror.source.SourcePartition;
import io.millrace.mirror.source.SourceReader.Target;
import io.millrace.mirror.source.SourceTopic;
import io.millrace.protocol.Faults;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The partition of the source that a local one copies.
 *
 * @param topicId null: the source has no topic ids
 */
record PartitionOrigin(String clusterId, @Nullable UUID topicId, SourcePartition partition) {
    static PartitionOrigin of(Mirror mirror, int number) {
        Mirror.Origin topic = mirror.origin();
        return new PartitionOrigin(topic.clusterId(), topic.topicId(), new SourcePartition(topic.name(), number));
    }

    /** Faults: SOURCE_UNAVAILABLE, if the metadata has no leader for exactly this partition. */
    SourceTopic.Leader leader(SourceCluster cluster) {
        if (!cluster.id().equals(clusterId)) {
            throw unavailable("The source is now cluster " + cluster.id() + ", but the topic was copied from cluster "
                    + clusterId + ". Check bootstrap.servers.");
        }
        SourceTopic topic = cluster.topics().get(partition.topic());
        if (topic == null) {
            throw unavailable(cluster.problems()
                    .getOrDefault(partition.topic(), "Topic " + partition.topic() + " does not exist at the source."));
        }
        if (topicId != null && !topicId.equals(topic.id())) {
            throw unavailable("Topic " + topic.name() + " was deleted and created again at the source.");
        }
        if (partition.number() >= topic.partitions()
                || topic.leaders().get(partition.number()).broker() < 0) {
            throw unavailable("Partition " + partition + " has no leader at the source.");
        }
        return topic.leaders().get(partition.number());
    }

    Target target(SourceTopic.Leader leader) {
        return new Target(partition, topicId, leader.epoch());
    }

    FaultException unavailable(String message) {
        return Faults.failed(ErrorCode.SOURCE_UNAVAILABLE, "", message);
    }
}
