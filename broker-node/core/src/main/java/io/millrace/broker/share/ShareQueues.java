package io.millrace.broker.share;

import com.google.common.base.Ascii;
import com.google.common.collect.Lists;
import com.google.common.collect.Maps;
import com.google.common.hash.Hashing;
import io.millrace.broker.access.Access;
import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.broker.metadata.image.QueueEntry;
import io.millrace.broker.metadata.image.QueueLimits;
import io.millrace.broker.metadata.image.ShareRules;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.metadata.routing.PositionStanding;
import io.millrace.broker.metadata.routing.Router;
import io.millrace.broker.metadata.routing.Waiting;
import io.millrace.broker.name.GroupName;
import io.millrace.broker.name.QualifiedName;
import io.millrace.broker.name.TopicName;
import io.millrace.broker.queue.QueueDispatch;
import io.millrace.broker.queue.admin.QueueAdmin;
import io.millrace.broker.queue.admin.QueueAdmin.Named;
import io.millrace.error.FaultException;
import io.millrace.internal.v1.PeerServiceGrpc;
import io.millrace.internal.v1.ShareOffset;
import io.millrace.internal.v1.ShareOffsetsRequest;
import io.millrace.internal.v1.ShareOffsetsResponse;
import io.millrace.protocol.Faults;
import io.millrace.replication.PartitionStatus;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.queue.QueueChange;
import io.millrace.replication.state.queue.QueueRecord;
import io.millrace.replication.state.queue.QueueResult;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The queues of share groups: a group has one for each topic that it has read. Callers check the rights. Thread safe;
 * calls with a deadline block.
 */
public record ShareQueues(QueueAdmin admin, QueueDispatch dispatch) {
    private static final int MAX_PER_TOPIC = 100;
    private static final int NAME_PART_LENGTH = 60;

    /** Registers the handler of the call that reads and resets offsets. */
    public void register() {
        admin.commands().router().handlers().register(PeerServiceGrpc.getShareOffsetsMethod(), this::handle);
    }

    /** Returns the queue of a group on a topic, in any state; null: there is none. */
    public static @Nullable QueueEntry find(Topic topic, String group) {
        for (QueueEntry queue : topic.queues().values()) {
            if (!group.isEmpty() && queue.group().equals(group)) {
                return queue;
            }
        }
        return null;
    }

    /** Returns the queues of a group, in any state. */
    public List<Named> of(QualifiedName group) {
        List<Named> queues = new ArrayList<>();
        for (Topic topic : admin.partitions()
                .currentImage(GroupName.resource(group))
                .topics()
                .withQueues()) {
            QueueEntry queue = find(topic, group.name());
            if (queue != null
                    && topic.state() == Topic.State.LIVE
                    && topic.namespace().equals(group.namespace())) {
                queues.add(new Named(topic, queue));
            }
        }
        return queues;
    }

    /** What a group's settings say about its queues. */
    public record Terms(boolean atStart, int leaseMillis, int maxDeliveries, ShareRules rules) {}

    /**
     * Returns the LIVE queue of a group on a topic, which is created or changed if necessary.
     *
     * @param isUsed whether the group uses the queue in this cluster, which ends a link's copy. Otherwise a new queue is
     *     such a copy
     */
    public Named ensure(String group, Topic topic, Terms terms, boolean isUsed, long deadlineNanos) {
        QueueEntry queue = find(topic, group);
        if (queue == null) {
            QueueEntry created = newQueue(group, topic, terms);
            queue = isUsed ? created.withShare(terms.rules()) : created.asCopy();
        }
        if (queue.state() == QueueEntry.State.DELETING) {
            throw notReady(topic.resource());
        }
        if (queue.state() == QueueEntry.State.CREATING) {
            admin.add(topic, queue, deadlineNanos);
            queue = queue.withState(QueueEntry.State.LIVE);
        }
        QueueEntry wanted = queue.withSettings(queue.settings().withLease(terms.leaseMillis(), terms.maxDeliveries()))
                .withShare(terms.rules().withStartMillis(queue.share().startMillis()))
                .withMirrored(queue.mirrored() && !isUsed);
        if (!wanted.equals(queue)) {
            admin.metadata().topics().putQueue(topic.id(), wanted);
        }
        return new Named(topic, wanted);
    }

    private QueueEntry newQueue(String group, Topic topic, Terms terms) {
        if (topic.queues().values().stream()
                        .filter(one -> !one.group().isEmpty())
                        .count()
                >= MAX_PER_TOPIC) {
            throw Faults.invalid(
                    topic.resource(),
                    "Topic " + topic.name() + " has the maximum of " + MAX_PER_TOPIC
                            + " share groups. Delete unused ones.");
        }
        // The name is the same at every coordinator, so the metadata refuses a second queue.
        String hash = Hashing.sha256()
                .hashString(topic.id() + group, StandardCharsets.UTF_8)
                .toString();
        String name =
                Access.SHARE_PREFIX + String.join(".", namePart(group), namePart(topic.name()), hash.substring(0, 16));
        QueueEntry.Settings settings = new QueueEntry.Settings(
                terms.leaseMillis(),
                terms.maxDeliveries(),
                false,
                QueueEntry.Backoff.FIXED,
                0,
                0,
                false,
                QueueEntry.Settings.DEFAULT.lookAhead(),
                QueueLimits.NONE,
                "");
        return new QueueEntry(admin.newId(), name, QueueEntry.State.CREATING, terms.atStart(), settings, group);
    }

    private static String namePart(String name) {
        return Ascii.truncate(TopicName.withLegalCharacters(name), NAME_PART_LENGTH, "");
    }

    /** Replaces the start offsets of a link's copy. A partition that is no longer a mirror refuses that. */
    public void importOffsets(Named copy, Map<Integer, Long> offsets, long deadlineNanos) {
        Collection<QueueResult> results = admin.onPartitions(
                copy.topic(),
                copy.queue(),
                Maps.transformValues(offsets, offset -> new QueueChange.Import(offset, List.of(), 0)),
                deadlineNanos);
        if (!results.stream().allMatch(result -> result instanceof QueueResult.Imported)) {
            throw notReady(copy.queue().resource());
        }
    }

    /** Deletes a queue with its dead messages. */
    public void delete(Named queue, long deadlineNanos) {
        admin.delete(queue, QueueAdmin.DeadCount.IGNORED, deadlineNanos);
    }

    /** Returns the lowest unsettled offset and the lag on each partition. A partition whose leader fails has the fault. */
    public List<PositionStanding> offsets(Named queue, long deadlineNanos) {
        return call(queue, admin.partitions().numbers(queue.topic(), List.of()), Map.of(), deadlineNanos);
    }

    /** Starts partitions again at offsets, and answers as {@link #offsets} does. */
    public List<PositionStanding> reset(Named queue, Map<Integer, Long> offsets, long deadlineNanos) {
        return call(queue, offsets.keySet(), offsets, deadlineNanos);
    }

    private List<PositionStanding> call(
            Named queue, Collection<Integer> numbers, Map<Integer, Long> resets, long deadlineNanos) {
        UUID topic = queue.topic().id();
        Router router = admin.commands().router();
        List<PartitionId> all = numbers.stream()
                .map(number -> Partitions.idOf(queue.topic(), number))
                .toList();
        return router.await(
                deadlineNanos,
                scope -> admin.commands().positions(scope, all, (leader, ids) -> {
                    List<Integer> some = Lists.transform(ids, PartitionId::number);
                    ShareOffsetsRequest request = ShareOffsetsRequest.newBuilder()
                            .setTopicId(IdBytes.of(topic))
                            .setQueueId(IdBytes.of(queue.queue().id()))
                            .addAllNumbers(some)
                            .putAllResets(Maps.filterKeys(resets, Set.copyOf(some)::contains))
                            .build();
                    return leader.call(PeerServiceGrpc.getShareOffsetsMethod(), request)
                            .thenApply(response ->
                                    Lists.transform(response.getPartitionsList(), one -> standing(topic, one)));
                }));
    }

    private static PositionStanding standing(UUID topic, ShareOffset in) {
        return new PositionStanding(
                new PartitionId(topic, in.getNumber()),
                null,
                in.getStart(),
                in.getStart(),
                0,
                null,
                in.getLogStart(),
                in.getLogEnd(),
                new PositionStanding.Lag(in.getLag(), 0, 0),
                0,
                0,
                new PositionStanding.Commit(-1, "", true, false, 0));
    }

    private ShareOffsetsResponse handle(ShareOffsetsRequest request, long deadlineNanos) {
        Partitions partitions = admin.partitions();
        Topic topic = partitions.image().topic(IdBytes.requested(request.getTopicId()));
        QueueEntry queue = topic == null ? null : topic.queueWithId(IdBytes.requested(request.getQueueId()));
        if (topic == null || queue == null) {
            throw notReady("");
        }
        List<CompletableFuture<?>> resets = new ArrayList<>();
        request.getResetsMap()
                .forEach((number, offset) ->
                        resets.add(dispatch.reset(partitions.place(topic, number), queue.id(), offset, deadlineNanos)));
        resets.forEach(reset -> Waiting.await(reset, queue.resource(), deadlineNanos, admin.nanos()));
        ShareOffsetsResponse.Builder response = ShareOffsetsResponse.newBuilder();
        request.getNumbersList()
                .forEach(number -> response.addPartitions(offset(partitions.place(topic, number), queue)));
        return response.build();
    }

    private ShareOffset offset(Partitions.Place place, QueueEntry queue) {
        Named named = new Named(place.topic(), queue);
        QueueAdmin.Standing standing = admin.standing(named, place.id().number());
        if (standing.fault() != null) {
            throw standing.fault().asException();
        }
        PartitionStatus status = place.status();
        long lowest = place.shard().queues().goingOn(place.id(), queue.id(), 0, 1).stream()
                .mapToLong(QueueRecord::offset)
                .reduce(standing.mark().low(), Math::min);
        long start = Math.max(lowest, status.logStart());
        return ShareOffset.newBuilder()
                .setNumber(place.id().number())
                .setStart(start)
                .setLag(Math.min(admin.pending(named, standing), status.logEnd() - start))
                .setLogStart(status.logStart())
                .setLogEnd(status.logEnd())
                .build();
    }

    /** Returns the fault for a queue that is not LIVE in this broker's metadata. */
    public static FaultException notReady(String resource) {
        return Faults.unavailable(resource, "The share group's queue is being created or deleted. Try again.");
    }
}
