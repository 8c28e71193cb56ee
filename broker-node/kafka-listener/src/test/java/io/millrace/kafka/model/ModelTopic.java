package io.millrace.kafka.model;

import io.millrace.broker.metadata.image.KeyRange;
import io.millrace.broker.metadata.image.Placement;
import io.millrace.broker.metadata.image.QueueEntry;
import io.millrace.broker.metadata.image.QueueLimits;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.name.Namespace;
import io.millrace.replication.state.PartitionId;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/** The topics of the model. Each has one partition. */
enum ModelTopic {
    INPUT(1),
    OUTPUT(2),
    /** The first version of the metadata lacks this topic, and the second has it in a shard that it has left since. */
    NEW_OUTPUT(3),
    /** This topic is trimmed, compacted, erased and deleted. */
    SCRATCH(2);

    /** The queue on the input. */
    static final QueueEntry QUEUE = new QueueEntry(
            new UUID(3, 0),
            "jobs",
            QueueEntry.State.LIVE,
            false,
            new QueueEntry.Settings(
                    15_000, 0, false, QueueEntry.Backoff.FIXED, 0, 0, false, 1_000, QueueLimits.NONE, ""));

    final int shard;

    ModelTopic(int shard) {
        this.shard = shard;
    }

    PartitionId partition() {
        return new PartitionId(new UUID(1, name().hashCode()), 0);
    }

    Topic entry() {
        return entryIn(shard);
    }

    Topic entryIn(int owner) {
        Topic.Partition only =
                new Topic.Partition(KeyRange.divide(1).get(0), List.of(), List.of(new Topic.Link(owner, 0, 0)));
        return new Topic(
                partition().topic(),
                Namespace.DEFAULT,
                name(),
                Topic.State.LIVE,
                Placement.CLIENT,
                1,
                List.of(only),
                Map.of(),
                Map.of(),
                List.of(),
                this == INPUT ? Map.of(QUEUE.name(), QUEUE) : Map.of());
    }
}
