package io.millrace.kafka.link;

import io.millrace.broker.access.Caller;
import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.broker.metadata.image.Placement;
import io.millrace.broker.metadata.image.QueueEntry;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.link.Mirror;
import io.millrace.broker.metadata.replica.QueueCodec;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.metadata.routing.Partitions.Place;
import io.millrace.broker.queue.source.StrictQueues;
import io.millrace.error.FaultException;
import io.millrace.internal.v1.PartitionDetails;
import io.millrace.internal.v1.QueueProgress;
import io.millrace.internal.v1.TopicDetails;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;

/** Describes topics to a link, for one response. Used by one thread. */
public final class LinkDetails {
    /** Beyond this, the marks of queues are lowered instead of listing their messages. */
    private static final int MAX_QUEUE_BYTES = 8 << 20;

    private final Partitions partitions;
    private final Caller caller;
    private final boolean withPartitions;
    private int queueBytes;

    /** @param withPartitions adds the state of the partitions that this broker leads, which blocks on the disk */
    public LinkDetails(Partitions partitions, Caller caller, boolean withPartitions) {
        this.partitions = partitions;
        this.caller = caller;
        this.withPartitions = withPartitions;
    }

    /** Whether links must not copy a topic. That of an AMQP queue is of no use without the queue. */
    public static boolean isHidden(Topic topic) {
        return StrictQueues.areOn(topic);
    }

    /** @param topic one that the caller may describe */
    public TopicDetails of(Topic topic) {
        TopicDetails.Builder details = TopicDetails.newBuilder()
                .setHasRanges(topic.placement() == Placement.RANGES)
                .setReadOnly(topic.mode().readOnly() && !topic.mode().isPending())
                .setErasures(topic.erasures())
                .setIsMirror(topic.mode().isMirrored() || topic.mode().isPromoting());
        if (topic.placement() == Placement.RANGES) {
            topic.ranges().forEach(range -> details.addRangeStarts(range.low()));
        }
        if (!topic.splits().isEmpty()) {
            details.setSplits(topic.splits().message());
        }
        Mirror mirror = topic.mirror();
        UUID origin = mirror == null ? null : mirror.origin().topicId();
        if (mirror != null && origin != null) {
            details.setOriginClusterId(mirror.origin().clusterId()).setOriginTopicId(IdBytes.of(origin));
        }
        List<QueueEntry> queues = new ArrayList<>();
        for (QueueEntry queue : workQueues(topic)) {
            if (caller.may(Operation.READ, Resource.queue(queue.name()))) {
                queues.add(queue);
                details.addQueues(QueueCodec.row(queue));
            } else {
                details.addHiddenQueueIds(IdBytes.of(queue.id()));
            }
        }
        for (int number = 0; withPartitions && number < topic.partitions().size(); number++) {
            try {
                details.addPartitions(partition(partitions.place(topic, number), queues));
            } catch (FaultException e) {
                // Another broker leads it, and the link queries that one.
            }
        }
        return details.build();
    }

    /** Leaves out the queues of share groups. */
    private static List<QueueEntry> workQueues(Topic topic) {
        return topic.queues().values().stream()
                .filter(queue ->
                        queue.state() == QueueEntry.State.LIVE && queue.group().isEmpty())
                .toList();
    }

    private PartitionDetails partition(Place place, List<QueueEntry> queues) {
        PartitionDetails.Builder details = PartitionDetails.newBuilder()
                .setPartition(place.id().number())
                .setNowMicros(
                        TimeUnit.MILLISECONDS.toMicros(place.shard().time().nowMillis()));
        long promotionOffset = place.shard().mirrors().status(place.id()).promotionOffset();
        if (promotionOffset >= 0) {
            details.setPromotionOffset(promotionOffset);
        }
        for (QueueEntry queue : queues) {
            QueueProgress progress =
                    place.shard().queues().unfinished(place.id(), queue.id(), MAX_QUEUE_BYTES - queueBytes);
            if (progress != null) {
                queueBytes += progress.getSerializedSize();
                details.addQueues(progress.toBuilder().setQueueId(IdBytes.of(queue.id())));
            }
        }
        return details.build();
    }
}
