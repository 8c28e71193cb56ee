package io.millrace.tiered.model;

import static io.millrace.replication.tier.BlockInvariants.require;
import static io.millrace.testing.Simulation.MICROS;
import static io.millrace.testing.Simulation.MILLIS;
import static io.millrace.testing.Simulation.SECONDS;

import io.millrace.backup.v1.SnapshotEntry;
import io.millrace.broker.metadata.image.Formats;
import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.broker.metadata.layout.Reassignment;
import io.millrace.broker.metadata.replica.ScaleEntries;
import io.millrace.internal.v1.BackupCommand;
import io.millrace.record.LogRecord;
import io.millrace.replication.ReadBatches;
import io.millrace.replication.ShardRig;
import io.millrace.replication.TestBatches;
import io.millrace.replication.shard.ShardBlocks.Downloaded;
import io.millrace.replication.state.NewBatch;
import io.millrace.replication.state.Partition;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.ShardCommand.TrimPartition;
import io.millrace.replication.state.TransactionTag;
import io.millrace.replication.state.row.BlockRows;
import io.millrace.replication.state.row.PartitionRow;
import io.millrace.replication.state.snapshot.ShardExport;
import io.millrace.replication.state.tier.TieringCommand.DropBlocks;
import io.millrace.replication.state.tier.TieringCommand.EvictBlocks;
import io.millrace.replication.state.transaction.TransactionCommand.WriteMarkers;
import io.millrace.replication.tier.BlockInvariants;
import io.millrace.replication.tier.ModelReassignment;
import io.millrace.replication.write.SteppedShard;
import io.millrace.storage.PartitionIndex;
import io.millrace.storage.index.ExtentRow;
import io.millrace.storage.index.ExtentRows;
import io.millrace.testing.Simulation;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Backs up three real shards with the real coordinator, while clients write. Clocks drift and jump, writers and uploads
 * stall, leaders change, brokers crash, partitions move, calls and requests fail, and a clone of the cluster runs. See
 * {@link Invariant}.
 */
final class BackupModel {
    private static final int ROUNDS = 10;
    private static final int SHARDS = 3;
    private static final int PARTITIONS = 4;
    private static final int WRITES_PER_BURST = 10;
    private static final int DISTURBANCES_PER_BURST = 5;

    private final ModelWorld world;
    private final Simulation simulation;
    private final ModelCluster cluster;
    private final Operator operator;
    private final List<PartitionId> partitions;
    private final List<Job> jobs = List.of(new Job(), new Job());

    /** Every record that was ever applied, by partition. Each has a key of its own, except for markers. */
    private final Map<Integer, List<String>> written = new HashMap<>();

    private final Map<String, Place> causes = new HashMap<>();
    private final Set<String> erased = new HashSet<>();
    private long lastNumber;
    private long lastBurst;
    private boolean isMoving;
    private int restorePoints;
    private int moves;
    private int recalls;

    private record Place(int partition, long offset) {}

    /** What a run has achieved. */
    record Progress(
            int restorePoints,
            int moves,
            int recalls,
            int blockChanges,
            int deletedPacks,
            int failedRequests,
            boolean wasFenced,
            boolean wasCloneFenced) {}

    private BackupModel(ModelWorld world) {
        this.world = world;
        simulation = world.simulation;
        cluster = world.original;
        operator = new Operator(world);
        CompletableFuture<UUID> topic = cluster.createTopic(PARTITIONS);
        simulation.runUntil(topic);
        partitions = IntStream.range(0, PARTITIONS)
                .mapToObj(number -> new PartitionId(topic.join(), number))
                .toList();
        for (ModelShard shard : cluster.shards) {
            shard.afterEntry(() -> noteRecords(shard.rig()));
            shard.onSchedule(this::scheduleBurst);
        }
        world.history.onArrival(this::checkPoint);
    }

    static Progress run(long seed) {
        try (ModelWorld world = new ModelWorld(seed, SHARDS, SHARDS, Formats.NEWEST, Duration.ofMillis(100))) {
            BackupModel model = new BackupModel(world);
            world.beginFaults();
            world.run(() -> {
                for (int i = 0; i < ROUNDS; i++) {
                    model.round();
                }
                world.simulation.run(30 * SECONDS);
                model.partitions.forEach(model::checkRecords);
            });
            return new Progress(
                    model.restorePoints,
                    model.moves,
                    model.recalls,
                    world.blockChanges,
                    world.deletedPacks,
                    world.failedRequests,
                    world.original.rivalry.wasFenced(),
                    world.clone != null && world.clone.rivalry.wasFenced());
        }
    }

    /** Returns the violation in a run; empty if there is none. */
    static String failure(long seed) {
        try {
            var _ = run(seed);
            return "";
        } catch (AssertionError e) {
            return String.valueOf(e.getMessage());
        }
    }

    private void round() {
        if (!isMoving && simulation.chance(15)) {
            operator.cloneIfIdle();
        }
        if (world.clone != null) {
            simulation.run(simulation.between(1, 300 * MILLIS));
            operator.act(world.clone);
        }
        if (cluster.state().isFenced()) {
            operator.recover(cluster);
        } else if (simulation.chance(50)) {
            cluster.leader().backUpIfDue();
        } else {
            cluster.leader().backUp();
        }
        simulation.run(500 * MILLIS);
        // A new coordinator does not wait for the backup of its predecessor.
        if (cluster.leader().isBackingUp() && simulation.chance(40)) {
            cluster.electAny();
        }
        scheduleDisturbances(0, SECONDS);
        simulation.run(simulation.between(SECONDS, 15 * SECONDS));
        operator.anyLeader(cluster).cleanUp();
        operator.continueRestores();
        simulation.run(simulation.between(1, 200 * MILLIS));
    }

    /** Concentrates the writes and disturbances on the moments around a snapshot. */
    private void scheduleBurst(long delayNanos) {
        if (lastBurst == cluster.state().lastNumber()) {
            return;
        }
        lastBurst = cluster.state().lastNumber();
        jobs.forEach(job ->
                simulation.after(delayNanos - simulation.between(0, 2 * MILLIS), () -> job.write(WRITES_PER_BURST)));
        scheduleDisturbances(delayNanos - 5 * MILLIS, 20 * MILLIS);
        if (simulation.chance(6)) {
            simulation.after(delayNanos - 2 * MILLIS, this::jumpClock);
        }
    }

    private void jumpClock() {
        if (!isMoving) {
            simulation.oneOf(cluster.shards).jumpClock();
        }
    }

    private void scheduleDisturbances(long delayNanos, long periodNanos) {
        for (int i = 0; i < DISTURBANCES_PER_BURST; i++) {
            simulation.after(delayNanos + simulation.between(0, periodNanos), this::disturb);
        }
    }

    private void disturb() {
        ModelShard any = simulation.oneOf(cluster.shards);
        PartitionId id = simulation.oneOf(partitions);
        ModelShard owner = cluster.owner(id);
        Partition partition = owner.shard().table().get(id);
        int choice = simulation.below(100);
        checkRows(any);
        if (choice < 3) {
            any.elect();
        } else if (choice < 10) {
            any.stall(simulation.between(1, 5 * MILLIS));
        } else if (choice < 11) {
            cluster.leader().prune(false);
        } else if (choice < 14) {
            operator.restoreElsewhere(cluster);
        } else if (choice < 15) {
            world.beginOutage();
        } else if (choice < 16) {
            cluster.electAny();
        } else if (choice < 17 && !isMoving) {
            cluster.restartAny();
        } else if (partition == null) {
            return;
        } else if (choice < 25) {
            move(id, owner, any);
        } else if (choice < 35) {
            owner.send(new TrimPartition(id, simulation.between(partition.logStart(), partition.logEnd())));
        } else if (choice < 48) {
            erase(owner, id);
        } else if (choice < 58) {
            transact(id);
        } else if (choice < 72) {
            recall(owner, partition);
        } else {
            List<ExtentRow> some = uploaded(owner, partition).stream()
                    .filter(block -> simulation.chance(75))
                    .toList();
            later(() -> owner.send(choice < 76 ? new DropBlocks(some) : new EvictBlocks(some)));
        }
    }

    private void later(Runnable action) {
        simulation.after(simulation.between(1, simulation.chance(80) ? 5 * MILLIS : SECONDS), action);
    }

    /** Downloads some offloaded blocks, and proposes them some time later. */
    private void recall(ModelShard owner, Partition partition) {
        List<Downloaded> some = owner.shard().blockIndex().read(rows -> BlockRows.offloaded(rows, partition)).stream()
                .filter(block -> simulation.chance(75) && cluster.isStored(block))
                .map(block -> new Downloaded(block, cluster.bytes(block)))
                .toList();
        later(() -> {
            var _ = owner.shard().blockCommands().proposeRecall(some).thenAccept(result -> recalls += result.changed());
        });
    }

    private void move(PartitionId id, ModelShard source, ModelShard target) {
        if (!isMoving && source != target) {
            isMoving = true;
            new Move(id, source, target).step();
        }
    }

    /** A reassignment in the metadata and in both shards. */
    private final class Move {
        private final ScaleEntries entries = cluster.metadata.admin().scale();
        private final List<ModelShard> shards;
        private final long id;
        private final ModelReassignment steps;
        private CompletableFuture<?> commit = CompletableFuture.completedFuture(true);

        Move(PartitionId partition, ModelShard source, ModelShard target) {
            shards = List.of(source, target);
            // A move is refused unless the times of its shards agree.
            long nowMillis = Math.max(
                    source.shard().time().nowMillis(), target.shard().time().nowMillis());
            shards.forEach(shard -> shard.shard().time().reached(nowMillis));
            id = entries.begin(new Reassignment.Request(
                            source.id(), target.id(), List.of(partition), List.of(), Reassignment.Reason.MANUAL))
                    .version();
            long term = source.shard().leadership().term();
            steps = new ModelReassignment(id, List.of(partition), source.rig(), target.rig(), () -> {
                commit = cluster.change(metadata -> metadata.scale().commit(id, term));
                moves++;
            });
        }

        void step() {
            if (steps.step()) {
                var _ = commit.thenRun(() -> simulation.after(simulation.between(1, 500 * MICROS), this::step));
            } else {
                entries.cancel(id, "The move was not committed.");
                shards.forEach(shard -> entries.confirm(id, shard.id()));
                isMoving = false;
            }
        }
    }

    /** Writes a record in a transaction, which ends some time later. */
    private void transact(PartitionId id) {
        long producer = ++lastNumber;
        NewBatch batch =
                new NewBatch(id, TestBatches.transactional(producer, 0, 0, "k" + producer, ""), NewBatch.ANY_END);
        var _ = cluster.owner(id).shard().append(batch.in(new TransactionTag("t" + producer, 1)), 0);
        WriteMarkers end = new WriteMarkers(producer, 1, simulation.chance(50), List.of(id));
        simulation.after(
                simulation.between(1, 20 * SECONDS), () -> cluster.owner(id).send(end));
    }

    /** Erases any record, also one that is trimmed but still in a block. */
    private void erase(ModelShard owner, PartitionId id) {
        List<String> keys = keys(id.number());
        String key = keys.isEmpty() ? "" : keys.get(Math.max(0, keys.size() - 1 - simulation.below(15)));
        if (!key.startsWith("k") || owner.isDelaying()) {
            return;
        }
        owner.rig().drain();
        Partition partition = owner.shard().table().get(id);
        if (partition != null) {
            owner.rig()
                    .execute(new DropBlocks(uploaded(owner, partition).stream()
                            .filter(block -> block.baseOffset() < partition.logStart())
                            .toList()));
            owner.withFailingReads(() -> owner.rig().erase(id, key));
            erased.add(key);
            cluster.metadata.admin().changeBackups(BackupCommand.newBuilder().setErasedTopic(IdBytes.of(id.topic())));
        }
    }

    private static List<ExtentRow> uploaded(ModelShard owner, Partition partition) {
        return owner.shard()
                .blockIndex()
                .read(rows -> BlockRows.overlapping(rows, partition.handle(), 0, Long.MAX_VALUE));
    }

    /** A client that writes each record only after the previous one was acknowledged, which is its cause. */
    private final class Job {
        private @Nullable Place last;

        void write(int count) {
            PartitionId id = simulation.oneOf(partitions);
            String key = "k" + ++lastNumber;
            if (last != null) {
                causes.put(key, last);
            }
            var _ = cluster.owner(id)
                    .shard()
                    .append(id, TestBatches.keyed(key, ""), 0)
                    .thenAccept(appended -> last = new Place(id.number(), appended.baseOffset()))
                    .whenComplete((done, failure) -> {
                        if (count > 1) {
                            simulation.after(simulation.between(1, 200 * MICROS), () -> write(count - 1));
                        }
                    });
        }
    }

    private void checkPoint(ModelHistory.Point point) {
        if (point.writer() != cluster) {
            return;
        }
        restorePoints++;
        Map<Integer, Long> ends = new TreeMap<>();
        for (ModelHistory.Section section : point.sections()) {
            SnapshotEntry.Partition partition = section.partition();
            ends.put(partition.getNumber(), partition.getLogEnd());
            checkContent(
                    partition.getNumber(),
                    partition.getLogStart(),
                    partition.getLogEnd(),
                    section.blocks().stream()
                            .flatMap(block -> records(block).stream())
                            .toList());
        }
        simulation.check(ends.size() == PARTITIONS, Invariant.CAUSE, ends);
        ends.forEach((partition, end) -> {
            for (String key : keys(partition).subList(0, end.intValue())) {
                Place cause = causes.get(key);
                simulation.check(
                        cause == null || cause.offset() < ends.getOrDefault(cause.partition(), 0L),
                        Invariant.CAUSE,
                        key);
            }
        });
    }

    private void noteRecords(SteppedShard rig) {
        try (PartitionIndex.View view = rig.index.view()) {
            for (Partition partition : ShardExport.partitions(view)) {
                List<String> keys = keys(partition.id().number());
                ExtentRows.scan(
                        view,
                        partition.handle(),
                        keys.size(),
                        extent -> keys.addAll(ShardRig.recordsOf(rig.bytes(extent.extent())).stream()
                                .map(BackupModel::key)
                                .toList()));
            }
        }
    }

    private void checkRows(ModelShard shard) {
        try (PartitionIndex.View view = shard.rig().index.view()) {
            for (Partition partition : PartitionRow.all(view)) {
                for (ExtentRow block : BlockRows.all(view, partition)) {
                    require(Invariant.DELETED.name(), cluster.isStored(block), block);
                    records(block)
                            .forEach(
                                    record -> simulation.check(!erased.contains(key(record)), Invariant.ERASED, block));
                }
                BlockInvariants.check(view, partition);
            }
        }
    }

    private void checkRecords(PartitionId id) {
        ModelShard owner = cluster.owner(id);
        checkRows(owner);
        Partition partition = owner.shard().table().get(id);
        if (partition != null) {
            checkContent(id.number(), partition.logStart(), partition.logEnd(), read(owner, partition));
        }
    }

    private void checkContent(int partition, long logStart, long logEnd, List<LogRecord> records) {
        List<String> expected = keys(partition).subList((int) logStart, (int) logEnd).stream()
                .filter(key -> !erased.contains(key))
                .toList();
        List<String> found = records.stream()
                .filter(record -> record.offset() >= logStart)
                .sorted(Comparator.comparingLong(LogRecord::offset))
                .map(BackupModel::key)
                .filter(key -> !erased.contains(key))
                .toList();
        simulation.check(
                found.equals(expected),
                Invariant.CONTENT,
                "partition",
                partition,
                "has",
                found,
                "instead of",
                expected);
    }

    private static List<LogRecord> read(ModelShard owner, Partition partition) {
        List<LogRecord> records = new ArrayList<>();
        for (long offset = partition.logStart(); offset < partition.logEnd(); ) {
            ReadBatches read = owner.shard().read(partition.id(), offset, 1 << 16);
            if (!read.batches().hasRemaining()) {
                break;
            }
            records.addAll(ShardRig.recordsOf(read.batches()));
            offset = read.nextOffset();
        }
        return records;
    }

    private List<LogRecord> records(ExtentRow block) {
        return ShardRig.recordsOf(cluster.bytes(block));
    }

    private static String key(LogRecord record) {
        return new String(Objects.requireNonNull(record.key()), StandardCharsets.ISO_8859_1);
    }

    private List<String> keys(int partition) {
        return written.computeIfAbsent(partition, any -> new ArrayList<>());
    }
}
