package io.millrace.mirror.control;

import com.google.common.collect.Lists;
import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.routing.CallPolicy;
import io.millrace.broker.metadata.routing.CallTarget;
import io.millrace.broker.metadata.routing.Destination;
import io.millrace.broker.metadata.routing.ItemResult;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.metadata.routing.Router;
import io.millrace.internal.v1.MirrorPartitionState;
import io.millrace.internal.v1.MirrorStatesRequest;
import io.millrace.internal.v1.MirrorStatesResponse;
import io.millrace.internal.v1.PeerServiceGrpc;
import io.millrace.protocol.Faults;
import io.millrace.replication.read.MirrorStatus;
import io.millrace.replication.shard.Shard;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.mirror.MirrorProgress;
import io.millrace.replication.state.mode.WriteMode;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Reads the state of mirrored partitions from their leaders, on any broker. Thread safe; blocks. */
public final class PartitionStates {
    /** A shard without a leader must not delay the topics of the others for long. */
    private static final Duration TIMEOUT = Duration.ofSeconds(3);

    private static final Duration TIMEOUT_PER_PARTITION = Duration.ofMillis(1);

    private final Router router;
    private final Partitions replicas;
    private final Function<PartitionId, @Nullable MirrorProgress> live;

    /** @param live returns the progress of a partition that this broker is copying, which is newer than the stored one */
    public PartitionStates(Router router, Partitions replicas, Function<PartitionId, @Nullable MirrorProgress> live) {
        this.router = router;
        this.replicas = replicas;
        this.live = live;
        router.handlers().register(PeerServiceGrpc.getMirrorStatesMethod(), (request, deadline) -> handle(request));
    }

    /** Returns the partitions whose leaders respond, by number, for the id of each topic. */
    public Map<UUID, SortedMap<Integer, MirrorPartitionState>> of(List<Topic> topics) {
        Map<UUID, SortedMap<Integer, MirrorPartitionState>> states = new HashMap<>();
        topics.forEach(topic -> states.put(topic.id(), new TreeMap<>()));
        List<PartitionId> ids = idsOf(topics);
        long deadline = router.deadline(TIMEOUT.plus(TIMEOUT_PER_PARTITION.multipliedBy(ids.size())));
        var results = router.await(
                deadline,
                scope -> router.byLeader(
                        scope, ids, CallTarget::partition, CallPolicy.FAILOVER.withSearchTimeout(TIMEOUT), this::read));
        ItemResult.succeeded(results)
                .forEach((id, state) ->
                        Objects.requireNonNull(states.get(id.topic())).put(id.number(), state));
        return states;
    }

    private static List<PartitionId> idsOf(List<Topic> topics) {
        return topics.stream()
                .flatMap(topic -> IntStream.range(0, topic.partitions().size())
                        .mapToObj(number -> new PartitionId(topic.id(), number)))
                .distinct()
                .toList();
    }

    static MirrorStatesRequest.Partition encode(PartitionId id) {
        return MirrorStatesRequest.Partition.newBuilder()
                .setTopicId(IdBytes.of(id.topic()))
                .setNumber(id.number())
                .build();
    }

    private MirrorStatesRequest.Partition withMode(PartitionId id) {
        Topic topic = router.image().topic(id.topic());
        return topic != null && topic.mode().readOnly() && !topic.isPending()
                ? encode(id).toBuilder()
                        .setReadOnlyVersion(topic.mode().version())
                        .build()
                : encode(id);
    }

    private CompletableFuture<Map<PartitionId, ItemResult<MirrorPartitionState>>> read(
            Destination leader, List<PartitionId> ids) {
        MirrorStatesRequest request = MirrorStatesRequest.newBuilder()
                .setShard(leader.shard())
                .addAllPartitions(Lists.transform(ids, this::withMode))
                .build();
        return leader.call(PeerServiceGrpc.getMirrorStatesMethod(), request)
                .thenApply(response -> response.getPartitionsList().stream()
                        .collect(Collectors.toMap(
                                state -> new PartitionId(IdBytes.id(state.getTopicId()), state.getPartition()),
                                ItemResult::of)));
    }

    private MirrorStatesResponse handle(MirrorStatesRequest request) {
        Shard led = replicas.shard(request.getShard());
        MirrorStatesResponse.Builder response = MirrorStatesResponse.newBuilder();
        ItemResult.each(request.getPartitionsList(), one -> state(led, one)).stream()
                .filter(result -> result.fault() == null)
                .forEach(result -> response.addPartitions(result.get()));
        return response.build();
    }

    private MirrorPartitionState state(Shard led, MirrorStatesRequest.Partition wanted) {
        PartitionId id = new PartitionId(IdBytes.requested(wanted.getTopicId()), wanted.getNumber());
        requireFinalEnd(led, id, wanted.getReadOnlyVersion());
        MirrorStatus status = led.mirrors().status(id);
        MirrorProgress progress = Objects.requireNonNullElse(live.apply(id), status.progress());
        MirrorPartitionState.Builder state = MirrorPartitionState.newBuilder()
                .setTopicId(IdBytes.of(id.topic()))
                .setPartition(id.number())
                .setLogStart(status.partition().logStart())
                .setLogEnd(status.partition().logEnd())
                .setLastEpoch(status.partition().leaderEpoch())
                .setCaughtUpMillis(progress.caughtUpMillis())
                .setLostOffsets(progress.lostOffsets())
                .setNeedsSweep(progress.needsSweep())
                .setErasures(progress.erasures())
                .setProblem(progress.problem())
                // Only a stored failure stops the topic: the next leader would not know another one.
                .setFailure(status.progress().failure());
        if (progress.sourceEnd() >= 0) {
            state.setSourceEnd(progress.sourceEnd()).setSourceSeenMillis(progress.sourceEndMillis());
        }
        return (status.promotionOffset() < 0 ? state : state.setPromotionOffset(status.promotionOffset())).build();
    }

    /** A failback takes the log end of a read-only topic as final. A deposed leader that has missed the mode may lack records. */
    private static void requireFinalEnd(Shard led, PartitionId id, long readOnlyVersion) {
        var stored = led.table().get(id);
        if (stored != null
                && stored.write().mode() != WriteMode.READ_ONLY
                && stored.write().version() < readOnlyVersion) {
            throw Faults.unavailable("partition/" + id, "This replica is out of date. Try again.");
        }
    }
}
