package io.millrace.mirror.control;

import io.millrace.broker.group.ShareGroups;
import io.millrace.broker.leader.PeerHandlers;
import io.millrace.broker.leader.RetryPolicy;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.broker.metadata.image.QueueEntry;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.link.LinkEntry;
import io.millrace.broker.metadata.mirror.MirrorCodec;
import io.millrace.broker.metadata.routing.ItemResult;
import io.millrace.broker.metadata.routing.Parallel;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.metadata.routing.Router;
import io.millrace.broker.metadata.topic.TopicConfigs;
import io.millrace.broker.name.QualifiedName;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.internal.v1.MirrorGroup;
import io.millrace.internal.v1.MirrorGroupsRequest;
import io.millrace.internal.v1.MirrorGroupsResponse;
import io.millrace.internal.v1.MirrorOffsetsRequest;
import io.millrace.internal.v1.MirrorOffsetsResponse;
import io.millrace.internal.v1.MirrorPartitionOffsets;
import io.millrace.internal.v1.MirrorPartitionOffsets.Offset;
import io.millrace.internal.v1.MirrorPartitionOffsets.Origin;
import io.millrace.internal.v1.MirrorStatesRequest;
import io.millrace.internal.v1.PeerServiceGrpc;
import io.millrace.mirror.control.TargetGroups.Coverage;
import io.millrace.replication.read.GroupReads;
import io.millrace.replication.shard.Shard;
import io.millrace.replication.state.Group;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.Position;
import io.millrace.replication.state.queue.QueueMark;
import io.millrace.replication.state.row.MembersRow;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;

/** Reads the {@link TargetGroups} of a link from the leaders of the shards, on any broker. Thread safe; blocks. */
public final class TargetReads {
    private static final Duration TIMEOUT = Duration.ofSeconds(3);

    /** A response ends after this time or size, and the caller requests the rest. */
    private static final Duration PAGE_TIME = Duration.ofSeconds(1);

    private static final int PAGE_BYTES = 512 << 10;
    private static final int PARTITIONS_PER_CALL = 500;

    private final Router router;
    private final Partitions replicas;
    private final TopicConfigs configs;

    private record OfShard(List<MirrorGroup> groups, List<MirrorPartitionOffsets> partitions) {}

    public TargetReads(Router router, Partitions replicas, TopicConfigs configs) {
        this.router = router;
        this.replicas = replicas;
        this.configs = configs;
        PeerHandlers handlers = router.handlers();
        handlers.register(PeerServiceGrpc.getMirrorGroupsMethod(), (request, deadline) -> handleGroups(request));
        handlers.register(PeerServiceGrpc.getMirrorOffsetsMethod(), (request, deadline) -> handleOffsets(request));
    }

    /** @param isThorough whether the effect of size limits is determined even where it is unlikely to matter */
    TargetGroups of(LinkEntry link, List<Topic> topics, boolean isThorough) {
        ClusterImage image = router.image();
        var byShard = PartitionStates.byShard(image, topics);
        List<MirrorGroup> groups = new ArrayList<>();
        List<MirrorPartitionOffsets> partitions = new ArrayList<>();
        Coverage coverage = Coverage.COMPLETE;
        for (ItemResult<OfShard> result : Parallel.each(
                List.copyOf(image.servingShards()),
                shard -> new OfShard(groups(shard, link), offsets(shard, byShard.get(shard), isThorough)))) {
            Fault fault = result.fault();
            if (fault == null) {
                groups.addAll(result.get().groups());
                partitions.addAll(result.get().partitions());
            } else if (fault.code() == ErrorCode.UNSUPPORTED_VERSION) {
                return TargetGroups.of(List.of(), List.of(), Coverage.UNSUPPORTED);
            } else {
                coverage = Coverage.PARTIAL;
            }
        }
        return TargetGroups.of(groups, partitions, partitions.size() < byShard.size() ? Coverage.PARTIAL : coverage);
    }

    private List<MirrorGroup> groups(int shard, LinkEntry link) {
        MirrorGroupsRequest.Builder request =
                MirrorGroupsRequest.newBuilder().setShard(shard).setLink(MirrorCodec.row(link));
        List<MirrorGroup> groups = new ArrayList<>();
        while (true) {
            MirrorGroupsResponse page =
                    router.call(shard, policy(), PeerServiceGrpc.getMirrorGroupsMethod(), request.build());
            groups.addAll(page.getGroupsList());
            if (!page.getHasMore()) {
                return groups;
            }
            request.setAfter(groups.get(groups.size() - 1).getName());
        }
    }

    private List<MirrorPartitionOffsets> offsets(
            int shard, List<MirrorStatesRequest.Partition> wanted, boolean isThorough) {
        List<MirrorPartitionOffsets> partitions = new ArrayList<>();
        for (int next = 0; next < wanted.size(); ) {
            MirrorOffsetsRequest request = MirrorOffsetsRequest.newBuilder()
                    .setShard(shard)
                    .addAllPartitions(wanted.subList(next, Math.min(wanted.size(), next + PARTITIONS_PER_CALL)))
                    .setIsThorough(isThorough)
                    .build();
            MirrorOffsetsResponse page =
                    router.call(shard, policy(), PeerServiceGrpc.getMirrorOffsetsMethod(), request);
            partitions.addAll(page.getPartitionsList());
            next += page.getCovered();
        }
        return partitions;
    }

    private RetryPolicy policy() {
        return router.failover(router.clock().getAsLong() + TIMEOUT.toNanos());
    }

    private MirrorGroupsResponse handleGroups(MirrorGroupsRequest request) {
        GroupReads reads = replicas.shard(request.getShard()).groups();
        LinkEntry link = MirrorCodec.link(request.getLink());
        NavigableMap<String, Group> matching = new TreeMap<>();
        for (Group group : reads.all()) {
            QualifiedName name = QualifiedName.ofKey(group.name());
            if (group.state() == Group.State.LIVE
                    && name.namespace().equals(link.namespace())
                    && link.matchesGroup(name.name())) {
                matching.put(name.name(), group);
            }
        }
        MirrorGroupsResponse.Builder response = MirrorGroupsResponse.newBuilder();
        long beganNanos = router.clock().getAsLong();
        int bytes = 0;
        for (var group : (request.hasAfter() ? matching.tailMap(request.getAfter(), false) : matching).entrySet()) {
            MirrorGroup described = describe(reads, group.getKey(), group.getValue());
            response.addGroups(described);
            bytes += described.getSerializedSize();
            if (isFull(bytes, beganNanos)) {
                return response.setHasMore(true).build();
            }
        }
        return response.build();
    }

    private boolean isFull(int bytes, long beganNanos) {
        return bytes > PAGE_BYTES || router.clock().getAsLong() - beganNanos > PAGE_TIME.toNanos();
    }

    private static MirrorGroup describe(GroupReads reads, String name, Group group) {
        MembersRow.Stored members = group.kind() == Group.Kind.CLASSIC ? reads.members(group.id()) : null;
        return MirrorGroup.newBuilder()
                .setName(name)
                .setId(IdBytes.of(group.id()))
                .setIsShare(ShareGroups.isShare(members))
                .setHasMembers(
                        members != null
                                ? members.count() > 0
                                : reads.owners(group.id()).stream().anyMatch(one -> one.owner() != null))
                .putAllSettings(reads.settings(group.id()))
                .build();
    }

    private MirrorOffsetsResponse handleOffsets(MirrorOffsetsRequest request) {
        Shard led = replicas.shard(request.getShard());
        ClusterImage image = replicas.currentImage("link");
        MirrorOffsetsResponse.Builder response = MirrorOffsetsResponse.newBuilder();
        long beganNanos = router.clock().getAsLong();
        int bytes = 0;
        for (MirrorStatesRequest.Partition wanted : request.getPartitionsList()) {
            response.setCovered(response.getCovered() + 1);
            Topic topic = image.topic(IdBytes.requested(wanted.getTopicId()));
            if (topic != null) {
                var read = ItemResult.attempt(() -> partition(led, topic, wanted.getNumber(), request.getIsThorough()));
                if (read.fault() == null) {
                    response.addPartitions(read.get());
                    bytes += read.get().getSerializedSize();
                }
            }
            if (isFull(bytes, beganNanos)) {
                break;
            }
        }
        return response.build();
    }

    private MirrorPartitionOffsets partition(Shard led, Topic topic, int number, boolean isThorough) {
        PartitionId id = new PartitionId(topic.id(), number);
        var log = led.mirrors().status(id).partition();
        List<Offset> offsets = new ArrayList<>();
        led.mirrors()
                .positions(id)
                .forEach((group, position) -> offsets.add(Offset.newBuilder()
                        .setGroupId(IdBytes.of(group))
                        .setOffset(position.offset())
                        .setOrigin(origin(position))
                        .build()));
        for (QueueEntry queue : topic.queues().values()) {
            QueueMark mark = queue.group().isEmpty() || queue.state() != QueueEntry.State.LIVE
                    ? null
                    : led.queues().mark(id, queue.id());
            if (mark != null) {
                offsets.add(Offset.newBuilder()
                        .setShareGroup(queue.group())
                        .setOffset(mark.low())
                        .setOrigin(origin(queue))
                        .build());
            }
        }
        long lowest = offsets.stream()
                .mapToLong(Offset::getOffset)
                .filter(offset -> offset >= log.logStart())
                .min()
                .orElse(log.logEnd());
        long keptFrom = led.mirrors()
                .keptFrom(
                        id,
                        configs.retention(topic),
                        led.time().nowMillis(),
                        estimate -> lowest < (isThorough ? log.logEnd() : estimate));
        return MirrorPartitionOffsets.newBuilder()
                .setTopicId(IdBytes.of(topic.id()))
                .setPartition(number)
                .setLogStart(log.logStart())
                .setLogEnd(log.logEnd())
                .setKeptFrom(keptFrom)
                .addAllOffsets(offsets)
                .build();
    }

    private static Origin origin(Position position) {
        if (position.origin() == Position.Origin.COMMITTED) {
            return Origin.CONSUMED;
        }
        return position.origin() == Position.Origin.MIRRORED && !position.isLocal() ? Origin.COPIED : Origin.SET;
    }

    private static Origin origin(QueueEntry queue) {
        if (queue.mirrored()) {
            return Origin.COPIED;
        }
        return queue.atStart() ? Origin.CONSUMED : Origin.SET;
    }
}
