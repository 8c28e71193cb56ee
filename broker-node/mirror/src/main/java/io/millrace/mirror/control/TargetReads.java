package io.millrace.mirror.control;

import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.ListMultimap;
import io.millrace.broker.group.ShareGroups;
import io.millrace.broker.leader.CallScope;
import io.millrace.broker.leader.PeerHandlers;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.broker.metadata.image.QueueEntry;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.link.LinkEntry;
import io.millrace.broker.metadata.mirror.MirrorCodec;
import io.millrace.broker.metadata.routing.CallPolicy;
import io.millrace.broker.metadata.routing.CallTarget;
import io.millrace.broker.metadata.routing.ItemResult;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.metadata.routing.Router;
import io.millrace.broker.metadata.routing.Steps;
import io.millrace.broker.metadata.topic.TopicConfigs;
import io.millrace.broker.name.QualifiedName;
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
import java.util.concurrent.CompletableFuture;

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
        var byShard = byShard(image, topics);
        var results = router.await(
                router.deadline(TIMEOUT),
                scope -> Steps.each(
                        image.servingShards(),
                        shard -> new ShardRead(scope, shard).read(link, byShard.get(shard), isThorough)));
        List<MirrorGroup> groups = new ArrayList<>();
        List<MirrorPartitionOffsets> partitions = new ArrayList<>();
        Coverage coverage = Coverage.COMPLETE;
        for (ItemResult<ShardRead> result : results.values()) {
            if (result.fault() == null) {
                groups.addAll(result.get().groups);
                partitions.addAll(result.get().partitions);
            } else {
                coverage = Coverage.PARTIAL;
            }
        }
        return TargetGroups.of(groups, partitions, partitions.size() < byShard.size() ? Coverage.PARTIAL : coverage);
    }

    private static ListMultimap<Integer, PartitionId> byShard(ClusterImage image, List<Topic> topics) {
        ListMultimap<Integer, PartitionId> byShard = ArrayListMultimap.create();
        for (Topic topic : topics) {
            Topic now = Partitions.asOf(image, topic);
            for (int number = 0; number < topic.partitions().size(); number++) {
                byShard.put(Partitions.shardOf(now, number), new PartitionId(topic.id(), number));
            }
        }
        return byShard;
    }

    /** Collects the pages of one shard. Each page has its own timeout. */
    private final class ShardRead {
        final List<MirrorGroup> groups = new ArrayList<>();
        final List<MirrorPartitionOffsets> partitions = new ArrayList<>();
        private final CallScope scope;
        private final int shard;

        ShardRead(CallScope scope, int shard) {
            this.scope = scope;
            this.shard = shard;
        }

        CompletableFuture<ShardRead> read(LinkEntry link, List<PartitionId> wanted, boolean isThorough) {
            return readGroups(MirrorGroupsRequest.newBuilder().setShard(shard).setLink(MirrorCodec.row(link)))
                    .thenCompose(done -> readOffsets(wanted, isThorough));
        }

        private CompletableFuture<ShardRead> readGroups(MirrorGroupsRequest.Builder request) {
            return page(leader -> leader.call(PeerServiceGrpc.getMirrorGroupsMethod(), request.build()))
                    .thenCompose(page -> {
                        groups.addAll(page.getGroupsList());
                        return page.getHasMore()
                                ? readGroups(request.setAfter(
                                        groups.get(groups.size() - 1).getName()))
                                : CompletableFuture.completedFuture(this);
                    });
        }

        private CompletableFuture<ShardRead> readOffsets(List<PartitionId> wanted, boolean isThorough) {
            if (wanted.isEmpty()) {
                return CompletableFuture.completedFuture(this);
            }
            MirrorOffsetsRequest request = MirrorOffsetsRequest.newBuilder()
                    .setShard(shard)
                    .addAllPartitions(wanted.stream()
                            .limit(PARTITIONS_PER_CALL)
                            .map(PartitionStates::encode)
                            .toList())
                    .setIsThorough(isThorough)
                    .build();
            return page(leader -> leader.call(PeerServiceGrpc.getMirrorOffsetsMethod(), request))
                    .thenCompose(page -> {
                        partitions.addAll(page.getPartitionsList());
                        return readOffsets(wanted.subList(page.getCovered(), wanted.size()), isThorough);
                    });
        }

        private <T> CompletableFuture<T> page(Router.Call<T> call) {
            return router.atLeader(scope.withTimeout(TIMEOUT), CallTarget.shard(shard), CallPolicy.FAILOVER, call);
        }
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
