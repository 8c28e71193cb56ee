package io.millrace.mirror.control;

import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.ListMultimap;
import com.google.common.collect.Lists;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.routing.ItemResult;
import io.millrace.broker.metadata.routing.Parallel;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.metadata.routing.Router;
import io.millrace.internal.v1.MirrorPartitionState;
import io.millrace.internal.v1.MirrorStatesRequest;
import io.millrace.internal.v1.MirrorStatesResponse;
import io.millrace.internal.v1.PeerServiceGrpc;
import io.millrace.replication.read.MirrorStatus;
import io.millrace.replication.shard.Shard;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.mirror.MirrorProgress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Reads the state of mirrored partitions from their leaders, on any broker. Thread safe; blocks. */
public final class PartitionStates {
    /** For each call. A shard without a leader must not delay the topics of the others for long. */
    private static final Duration TIMEOUT = Duration.ofSeconds(3);

    private static final int PARTITIONS_PER_CALL = 500;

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
        var byShard = byShard(router.image(), topics);
        long deadline = router.clock().getAsLong() + TIMEOUT.toNanos();
        Parallel.each(List.copyOf(byShard.keySet()), shard -> read(shard, byShard.get(shard), deadline)).stream()
                .filter(result -> result.fault() == null)
                .flatMap(result -> result.get().stream())
                .forEach(state -> Objects.requireNonNull(states.get(IdBytes.id(state.getTopicId())))
                        .put(state.getPartition(), state));
        return states;
    }

    static ListMultimap<Integer, MirrorStatesRequest.Partition> byShard(ClusterImage image, List<Topic> topics) {
        ListMultimap<Integer, MirrorStatesRequest.Partition> byShard = ArrayListMultimap.create();
        for (Topic topic : topics) {
            Topic now = Partitions.asOf(image, topic);
            for (int number = 0; number < topic.partitions().size(); number++) {
                byShard.put(
                        Partitions.shardOf(now, number),
                        MirrorStatesRequest.Partition.newBuilder()
                                .setTopicId(IdBytes.of(topic.id()))
                                .setNumber(number)
                                .build());
            }
        }
        return byShard;
    }

    private List<MirrorPartitionState> read(
            int shard, List<MirrorStatesRequest.Partition> partitions, long firstDeadlineNanos) {
        long deadlineNanos = firstDeadlineNanos;
        List<MirrorPartitionState> states = new ArrayList<>();
        for (List<MirrorStatesRequest.Partition> some : Lists.partition(partitions, PARTITIONS_PER_CALL)) {
            MirrorStatesRequest request = MirrorStatesRequest.newBuilder()
                    .setShard(shard)
                    .addAllPartitions(some)
                    .build();
            states.addAll(
                    router.call(shard, router.failover(deadlineNanos), PeerServiceGrpc.getMirrorStatesMethod(), request)
                            .getPartitionsList());
            deadlineNanos = router.clock().getAsLong() + TIMEOUT.toNanos();
        }
        return states;
    }

    private MirrorStatesResponse handle(MirrorStatesRequest request) {
        Shard led = replicas.shard(request.getShard());
        MirrorStatesResponse.Builder response = MirrorStatesResponse.newBuilder();
        ItemResult.each(
                        request.getPartitionsList(),
                        one -> state(led, new PartitionId(IdBytes.requested(one.getTopicId()), one.getNumber())))
                .stream()
                .filter(result -> result.fault() == null)
                .forEach(result -> response.addPartitions(result.get()));
        return response.build();
    }

    private MirrorPartitionState state(Shard led, PartitionId id) {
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
                .setProblem(progress.problem())
                // Only a stored failure stops the topic: the next leader would not know another one.
                .setFailure(status.progress().failure());
        if (progress.sourceEnd() >= 0) {
            state.setSourceEnd(progress.sourceEnd()).setSourceSeenMillis(progress.sourceEndMillis());
        }
        return (status.promotionOffset() < 0 ? state : state.setPromotionOffset(status.promotionOffset())).build();
    }
}
