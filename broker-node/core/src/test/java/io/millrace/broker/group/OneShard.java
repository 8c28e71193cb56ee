package io.millrace.broker.group;

import com.google.common.reflect.Reflection;
import io.millrace.broker.admission.Admission;
import io.millrace.broker.admission.HeapPressure;
import io.millrace.broker.cluster.LeaderTable;
import io.millrace.broker.coordinator.CoordinatorThread;
import io.millrace.broker.coordinator.LocalShards;
import io.millrace.broker.fetch.Fetches;
import io.millrace.broker.fetch.ReadResources;
import io.millrace.broker.leader.PeerTransport;
import io.millrace.broker.metadata.backup.BackupState;
import io.millrace.broker.metadata.image.BrokerTransitions;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.Formats;
import io.millrace.broker.metadata.image.KeyRange;
import io.millrace.broker.metadata.image.Placement;
import io.millrace.broker.metadata.image.ShardEntry;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.image.TopicSet;
import io.millrace.broker.metadata.quota.QuotaSet;
import io.millrace.broker.metadata.routing.Groups;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.metadata.routing.Router;
import io.millrace.broker.metadata.routing.Routes;
import io.millrace.broker.metadata.routing.ShardCommands;
import io.millrace.broker.name.Namespace;
import io.millrace.internal.v1.ExecuteRequest;
import io.millrace.internal.v1.ExecuteResponse;
import io.millrace.record.BatchValidator;
import io.millrace.record.DecodeLimits;
import io.millrace.replication.ShardConfig;
import io.millrace.replication.ShardListener;
import io.millrace.replication.local.LocalReplicatedLog;
import io.millrace.replication.local.LocalReplicatedLog.Hook;
import io.millrace.replication.shard.Shard;
import io.millrace.replication.state.CommandResult;
import io.millrace.replication.state.NewBatch;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.ShardCommand;
import io.millrace.replication.state.command.CommandTypes;
import io.millrace.storage.ShardLog;
import io.millrace.storage.file.DiskFiles;
import io.millrace.storage.index.MemoryPartitionIndex;
import io.millrace.storage.log.LogConfig;
import io.millrace.storage.log.ShardLogs;
import io.millrace.time.Time;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

/** The groups of a broker without front-ends. It has one data shard with one topic, which begins with one partition. */
final class OneShard implements AutoCloseable {
    static final int SHARD = 1;
    static final PartitionId PARTITION = new PartitionId(new UUID(1, 1), 0);

    /** The time of the groups. It moves only when a test sets it. */
    final AtomicLong nanos = new AtomicLong();

    final long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(60);
    final Shard shard;
    final GroupCore groups;
    private volatile ClusterImage image = image(1, List.of());
    private final ShardCommands commands;
    private final ShardLog log;
    private final ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor();

    @SuppressWarnings("NullAway") // These tests use no share groups.
    OneShard(Path directory) {
        MemoryPartitionIndex index = new MemoryPartitionIndex();
        log = ShardLogs.open(
                directory,
                LogConfig.DEFAULT.withSizes(1 << 20, 64 << 10, 256 << 10),
                DiskFiles.buffered(),
                (what, cause) -> {
                    throw new AssertionError(what, cause);
                },
                index.applied().logEnd());
        Shard led =
                new Shard(SHARD, log, index, ShardConfig.DEFAULT, Time.system(), System::nanoTime, ShardListener.NONE);
        shard = led;
        led.start(LocalReplicatedLog.open(log, led.machine(), 1, Hook.NONE));
        Partitions partitions =
                new Partitions(() -> image, id -> id == SHARD ? led : null, Routes.alone(1, id -> led.leadership()));
        commands = new ShardCommands(
                partitions, 100, Router.standalone(partitions::image, System::nanoTime), System::nanoTime);
        Groups known = new Groups(partitions, commands, new Random(1));
        Time time = Time.of(InstantSource.system(), nanos::get);
        groups = GroupCore.of(
                partitions,
                known,
                new Fetches(
                        partitions,
                        known,
                        System::nanoTime,
                        ReadResources.of(thread, thread, thread, new Admission(1 << 20, 1, Duration.ofMinutes(1)), 0),
                        Fetches.ReadListener.NONE),
                commands,
                null,
                new CoordinatorThread(thread, time, System::nanoTime),
                new LocalShards(() -> List.of(led)),
                Runnable::run,
                new GroupMemory(16 << 20, new HeapPressure(), System::nanoTime),
                time,
                System::nanoTime,
                new Random(2));
        execute(new ShardCommand.CreatePartitions(List.of(new ShardCommand.NewPartition(PARTITION, 0, 0))));
    }

    void execute(ShardCommand<?> command) {
        commands.execute(SHARD, command, "test", deadline);
    }

    /** Returns another coordinator, whose commands reach the shard as those of another broker do. */
    ClassicGroups coordinator(Consumer<ShardCommand<?>> onExecuted) {
        ClassicGroups real = groups.classic();
        PeerTransport network = Reflection.newProxy(PeerTransport.class, (proxy, method, arguments) -> {
            ShardCommand<?> command = CommandTypes.decode(((ExecuteRequest) arguments[2]).getCommand());
            ExecuteResponse response = forwarded(command);
            onExecuted.accept(command);
            return CompletableFuture.completedFuture(response);
        });
        LeaderTable leaders = new LeaderTable();
        leaders.announced(SHARD, 1, 2);
        Router router = Router.inCluster(1, leaders, network, broker -> true, () -> image, System::nanoTime);
        return new ClassicGroups(
                real.partitions(),
                real.groups(),
                new ShardCommands(real.partitions(), 100, router, System::nanoTime),
                real.positions(),
                real.completion(),
                real.coordinator(),
                real.link(),
                real.shares(),
                real.memory(),
                new PositionVersions(),
                real.random(),
                System::nanoTime);
    }

    private <R extends CommandResult> ExecuteResponse forwarded(ShardCommand<R> command) {
        return CommandTypes.encodeResult(command, commands.execute(SHARD, command, "test", deadline));
    }

    /** Appends a batch with measured timestamps, as a broker does from formats 5 on. */
    void append(NewBatch batch) {
        var times = BatchValidator.verifyRecords(batch.bytes(), batch.header(), DecodeLimits.DEFAULT);
        shard.append(batch.measured(times), deadline).join();
    }

    void addPartition() {
        int count = image.topics().all().get(0).partitions().size();
        execute(new ShardCommand.CreatePartitions(
                List.of(new ShardCommand.NewPartition(new PartitionId(PARTITION.topic(), count), 0, 0))));
        image = image(count + 1, List.of());
    }

    /** Adds a partition to the metadata, but not yet to the shard. */
    void announcePartition() {
        image = image(image.topics().all().get(0).partitions().size() + 1, List.of("growing"));
    }

    /** Creates a classic group. */
    ClassicGroups.Opened open(String name) {
        return Objects.requireNonNull(groups.classic().open(Namespace.DEFAULT.qualify(name), true, deadline));
    }

    void commit(ClassicGroups.Opened group) {
        groups.classic().store(group, 1, List.of(new ShardCommand.StoredPosition(PARTITION, 0, -1, "")), deadline);
    }

    static ClusterImage image(int partitions, List<String> features) {
        ClusterImage formed = ((ClusterImage.Outcome.Changed) BrokerTransitions.form(
                        ClusterImage.EMPTY,
                        new UUID(1, 1),
                        List.of(
                                new ShardEntry(0, ShardEntry.Kind.METADATA, List.of(1)),
                                new ShardEntry(SHARD, ShardEntry.Kind.DATA, List.of(1)))))
                .image();
        List<Topic.Partition> all = KeyRange.divide(partitions).stream()
                .map(range -> new Topic.Partition(range, List.of(), List.of(new Topic.Link(SHARD, 0, 0))))
                .toList();
        Topic topic = new Topic(
                PARTITION.topic(),
                Namespace.DEFAULT,
                "t",
                Topic.State.LIVE,
                Placement.RANGES,
                1,
                all,
                Map.of(),
                Map.of(),
                features,
                Map.of());
        return new ClusterImage(
                formed.clusterId(),
                formed.version() + partitions,
                formed.brokers(),
                formed.shards(),
                TopicSet.of(List.of(topic)),
                formed.slots(),
                0,
                Formats.NEWEST,
                formed.access(),
                formed.namespaces(),
                formed.layout(),
                QuotaSet.EMPTY,
                BackupState.NONE,
                ClusterImage.EMPTY.links(),
                0);
    }

    @Override
    public void close() {
        thread.shutdownNow();
        shard.close();
        log.close();
    }
}
