package io.millrace.broker.load;

import io.millrace.broker.balance.Candidate;
import io.millrace.broker.balance.Load;
import io.millrace.broker.balance.Timing;
import io.millrace.broker.controller.ControllerRuntime;
import io.millrace.broker.leader.PeerHandlers;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.layout.Balance;
import io.millrace.broker.metadata.replica.LayoutCodec;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.metadata.scale.Colocation;
import io.millrace.broker.placement.Capacity;
import io.millrace.broker.reassign.Progress;
import io.millrace.internal.v1.ListCandidatesRequest;
import io.millrace.internal.v1.ListCandidatesResponse;
import io.millrace.internal.v1.PeerServiceGrpc;
import io.millrace.internal.v1.ReportLoadResponse;
import io.millrace.replication.shard.Shard;
import io.millrace.replication.shard.ShardStats;
import io.millrace.replication.state.Partition;
import io.millrace.replication.state.PartitionId;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Answers the balancer's calls for the shards that this broker leads. Traffic is sampled when they arrive. Thread safe. */
public final class LocalLoad {
    // Limits of one list of candidates.
    private static final int MAX_PARTITIONS = 10_000;
    private static final int MAX_TOO_LARGE = 4;

    private final Partitions partitions;
    private final IntFunction<@Nullable Progress> progress;
    private final Supplier<Capacity.Disk> disk;
    private final Timing timing;
    private final LongSupplier nanos;
    private final Map<Integer, TrafficMeter> meters = new ConcurrentHashMap<>();

    /** @param progress of the reassignment out of a shard */
    public LocalLoad(
            Partitions partitions,
            IntFunction<@Nullable Progress> progress,
            Supplier<Capacity.Disk> disk,
            Timing timing,
            LongSupplier nanos) {
        this.partitions = partitions;
        this.progress = progress;
        this.disk = disk;
        this.timing = timing;
        this.nanos = nanos;
    }

    public void register(PeerHandlers handlers, ControllerRuntime<BalanceLoop> balancer) {
        handlers.register(PeerServiceGrpc.getReportLoadMethod(), (request, deadline) -> report(balancer));
        handlers.register(PeerServiceGrpc.getListCandidatesMethod(), (request, deadline) -> candidates(request));
    }

    private ReportLoadResponse report(ControllerRuntime<BalanceLoop> balancer) {
        Capacity.Disk space = disk.get();
        ReportLoadResponse.Builder report =
                ReportLoadResponse.newBuilder().setRoomBytes(space.roomBytes()).setFreeBytes(space.freeBytes());
        balancer.current().map(BalanceLoop::state).ifPresent(report::setBalancer);
        Set<Integer> led = new HashSet<>();
        for (int id : partitions.image().servingShards()) {
            Shard shard = partitions.replica(id);
            if (shard != null && shard.leadership().leading()) {
                led.add(id);
                report.addShards(measure(shard));
                Progress one = progress.apply(id);
                if (one != null) {
                    report.addReassignmentsBuilder()
                            .setId(one.id())
                            .setStep(one.step())
                            .setCopiedBytes(one.copiedBytes())
                            .setRemainingBytes(one.remainingBytes())
                            .setWaitsFor(one.waitsFor());
                }
            }
        }
        meters.keySet().retainAll(led);
        return report.build();
    }

    private ReportLoadResponse.Shard measure(Shard shard) {
        TrafficMeter meter = meter(shard);
        ShardStats stats = shard.stats();
        boolean isMeasured = meter.sample(
                shard.table().written(topic -> true),
                (double) stats.appendedBytes() / Math.max(1, stats.appendedRecords()),
                TimeUnit.NANOSECONDS.toMillis(nanos.getAsLong()));
        Load written = shard.table().written(topic -> true).map(loads(shard)).reduce(Load.NONE, Load::plus);
        return ReportLoadResponse.Shard.newBuilder()
                .setShard(shard.id())
                .setMeasured(isMeasured)
                .setLoad(LoadSurvey.encode(new Load(
                        written.bytesPerSecond(), written.bytes(), shard.table().size())))
                .build();
    }

    /** Offloaded records take no disk space, and a reassignment does not copy them. */
    private Function<Partition, Load> loads(Shard shard) {
        TrafficMeter meter = meter(shard);
        ToLongFunction<Partition> localBytes = shard.blockIndex().localBytes();
        return partition -> meter.load(partition, localBytes.applyAsLong(partition));
    }

    private TrafficMeter meter(Shard shard) {
        return meters.computeIfAbsent(shard.id(), id -> new TrafficMeter(timing));
    }

    private ListCandidatesResponse candidates(ListCandidatesRequest request) {
        Shard shard = partitions.shard(request.getShard());
        ListCandidatesResponse.Builder response = ListCandidatesResponse.newBuilder();
        long allRows = 0;
        int listed = 0;
        int tooLarge = 0;
        for (Candidate group :
                Candidate.best(movable(shard), LoadSurvey.decode(request.getTotal()), request.getMaxShare())) {
            long rows = stateRows(shard, group);
            response.addGroupsBuilder()
                    .addAllPartitions(
                            group.partitions().stream().map(LayoutCodec::row).toList())
                    .setLoad(LoadSurvey.encode(group.load()))
                    .setStateRows(rows);
            listed += group.partitions().size();
            if (rows > Candidate.MAX_ROWS) {
                tooLarge++;
            } else {
                allRows += rows;
            }
            if (allRows > Candidate.MAX_ROWS || tooLarge == MAX_TOO_LARGE || listed >= MAX_PARTITIONS) {
                break;
            }
        }
        return response.build();
    }

    private static long stateRows(Shard shard, Candidate group) {
        long rows = 0;
        for (int i = 0; i < group.partitions().size() && rows <= Candidate.MAX_ROWS; i++) {
            rows += shard.reassignments().countStateRows(group.partitions().get(i), Candidate.MAX_ROWS + 1 - rows);
        }
        return rows;
    }

    /** Returns the groups that may move. Their rows are not counted. */
    private Stream<Candidate> movable(Shard shard) {
        ClusterImage image = partitions.image();
        Function<Partition, Load> loads = loads(shard);
        Predicate<PartitionId> mayMove = id -> {
            Topic topic = image.topic(id.topic());
            return topic != null
                    && topic.balance() == Balance.ON
                    && !topic.isPending()
                    && Partitions.isIn(image, id, shard.id());
        };
        return Colocation.groups(
                        image,
                        shard.table().all().map(Partition::id).filter(mayMove).toList())
                .values()
                .stream()
                .filter(group -> group.stream().allMatch(mayMove))
                .map(group -> new Candidate(
                        group,
                        group.stream()
                                .flatMap(id -> Stream.ofNullable(shard.table().get(id)))
                                .map(loads)
                                .reduce(Load.NONE, Load::plus),
                        0));
    }
}
