package io.millrace.tiered.model;

import static io.millrace.replication.tier.BlockInvariants.require;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.millrace.record.LogRecord;
import io.millrace.replication.ReadBatches;
import io.millrace.replication.ShardRig;
import io.millrace.replication.TestBatches;
import io.millrace.replication.shard.Shard;
import io.millrace.replication.shard.ShardBlocks.Downloaded;
import io.millrace.replication.state.NewBatch;
import io.millrace.replication.state.Partition;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.ShardCommand;
import io.millrace.replication.state.ShardCommand.CreatePartitions;
import io.millrace.replication.state.ShardCommand.NewPartition;
import io.millrace.replication.state.ShardCommand.TrimPartition;
import io.millrace.replication.state.TransactionTag;
import io.millrace.replication.state.row.BlockRows;
import io.millrace.replication.state.row.PartitionRow;
import io.millrace.replication.state.snapshot.ShardExport;
import io.millrace.replication.state.tier.TieringCommand.BlocksChanged;
import io.millrace.replication.state.tier.TieringCommand.DropBlocks;
import io.millrace.replication.state.tier.TieringCommand.EvictBlocks;
import io.millrace.replication.state.transaction.TransactionCommand.WriteMarkers;
import io.millrace.replication.tier.BlockInvariants;
import io.millrace.replication.tier.ModelReassignment;
import io.millrace.replication.write.SteppedShard;
import io.millrace.storage.PackId;
import io.millrace.storage.PartitionIndex;
import io.millrace.storage.index.ExtentRow;
import io.millrace.storage.index.ExtentRows;
import io.millrace.testing.ManualTime;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Backs up three real shards while clients write, and while clocks drift, writers and uploads stall, leaders change,
 * partitions move, requests to the store fail and a clone of the cluster runs. The order of the steps of backups and
 * restores is modelled. A failure begins with its invariant:
 *
 * <ul>
 *   <li>CAUSE: a restore point contains the cause of each of its records, and a version of each partition.
 *   <li>CONTENT: shards and restore points have exactly the records that were written, and not trimmed or erased.
 *   <li>DELETED, LOCKED, CLONE: no row or restore point, restored cluster, or fenced cluster names a deleted pack.
 *   <li>TWO_WRITERS: of a cluster and its clone, at most one completes a backup that began after one of the other.
 *   <li>FENCED: only a restore point of another cluster fences a cluster.
 *   <li>DEPOSED: no collection relies on locks that it listed after its term, since a successor releases locks.
 *   <li>OUTAGE: a failed request causes a retriable error.
 *   <li>ERASED: no block that a shard uses has an erased record.
 *   <li>Those of {@link BlockInvariants}.
 * </ul>
 */
final class BackupModel {
    private static final int STEPS = 4_000;
    private static final int SHARDS = 3;
    private static final int PARTITIONS = 4;

    /** From the start of a backup to its instant. Clocks drift by up to 2 %, which is below a millisecond in this time. */
    private static final long LEAD_NANOS = 20_000_000;

    final Random random;
    final ModelStore store;

    /** True time. */
    long now;

    int steps;

    private final List<Node> nodes = new ArrayList<>();
    private final List<PartitionId> partitions = new ArrayList<>();
    private final Map<PartitionId, Node> owners = new HashMap<>();

    /** Every record that was ever applied. Each has a key of its own, except for markers. */
    private final Map<PartitionId, List<String>> written = new HashMap<>();

    private final Map<String, Place> causes = new HashMap<>();
    private final Set<String> erased = new HashSet<>();

    /** What is in progress. Each returns false once it has ended. */
    private final List<BooleanSupplier> tasks = new ArrayList<>();

    private final List<Backup> backups = new ArrayList<>();
    private final ModelCluster cluster;
    private final ModelRestores restores;
    private @Nullable ShardlessCluster clone;
    private long lastNumber;
    private boolean isMoving;
    private int restorePoints;
    private int moves;
    private int recalls;
    private int blockChanges;

    private record Place(PartitionId partition, long offset) {}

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

    /** A shard and the clock of its leader. */
    final class Node {
        private final double rate = 0.98 + random.nextDouble(0.04);
        private final ManualTime time = new ManualTime();
        private final SteppedShard rig;
        private long delaysFromNanos = Long.MAX_VALUE;
        private long delaysToNanos;
        private int stalledUntilStep;

        Node(int id) {
            time.advance(Duration.ofMillis(random.nextInt(1_000)));
            rig = new SteppedShard(
                    id, time, result -> blockChanges += result instanceof BlocksChanged blocks ? blocks.changed() : 0);
            rig.lead(0);
            rig.shard.blockLoader().readFrom(store::blocks);
            rig.afterEntry(() -> noteRecords(rig));
        }

        Shard shard() {
            return rig.shard;
        }

        ManualTime time() {
            return time;
        }

        /** Notes an interval in which writes may wait, so that no blocking call is made then. */
        void delays(long fromNanos, long toNanos) {
            delaysFromNanos = time.getAsLong() > delaysToNanos ? fromNanos : Math.min(delaysFromNanos, fromNanos);
            delaysToNanos = Math.max(delaysToNanos, toNanos);
        }

        private boolean isDelaying() {
            return delaysFromNanos <= time.getAsLong() && time.getAsLong() <= delaysToNanos;
        }
    }

    private BackupModel(long seed) {
        random = new Random(new SplittableRandom(seed).nextLong());
        store = new ModelStore(random);
        cluster = new ModelCluster(store, random);
        restores = new ModelRestores(cluster, store, random);
        IntStream.rangeClosed(1, SHARDS).forEach(id -> nodes.add(new Node(id)));
        for (int i = 0; i < PARTITIONS; i++) {
            PartitionId id = new PartitionId(new UUID(1, 1), i);
            partitions.add(id);
            written.put(id, new ArrayList<>());
            owners.put(id, nodes.get(i % SHARDS));
            owner(id).rig.execute(new CreatePartitions(List.of(new NewPartition(id, 0, 0))));
        }
        tasks.addAll(List.of(new Job(), new Job()));
    }

    static Progress run(long seed) {
        BackupModel model = new BackupModel(seed);
        try (model.store) {
            for (; model.steps < STEPS; model.steps++) {
                model.step();
            }
        }
        model.partitions.forEach(model::checkRecords);
        return model.progress();
    }

    private Progress progress() {
        return new Progress(
                restorePoints,
                moves,
                recalls,
                blockChanges,
                store.deletedPacks,
                store.failedRequests,
                cluster.wasFenced(),
                clone != null && clone.cluster.wasFenced());
    }

    /** Returns the violation in a run; empty if there is none. */
    static String failure(long seed) {
        try {
            var unused = run(seed);
            return "";
        } catch (AssertionError e) {
            return String.valueOf(e.getMessage());
        }
    }

    private void step() {
        int choice = random.nextInt(100);
        Node node = pick(nodes);
        if (choice < 38) {
            write(node);
        } else if (choice < 84) {
            BooleanSupplier task = pick(tasks);
            if (!task.getAsBoolean()) {
                tasks.remove(task);
            }
        } else if (choice < 95) {
            advance(random.nextInt(2_000_000));
        } else if (choice < 97) {
            checkRows(node);
        } else {
            disturb(node, pick(partitions));
        }
        coordinate();
        store.activities.step(this::checkObjects);
    }

    private void coordinate() {
        if (cluster.state().isFenced()) {
            if (random.nextInt(30) == 0) {
                attempt(cluster::recover);
            }
        } else if (backups.isEmpty()
                || (random.nextInt(100) == 0 && now > backups.get(backups.size() - 1).instant + LEAD_NANOS / 2)) {
            // A new coordinator does not wait for the backup of its predecessor.
            attempt(() -> backups.add(new Backup(cluster.begin())));
        }
        if (clone != null && random.nextInt(100) == 0) {
            clone.act();
        }
        if (random.nextInt(200) == 0) {
            attempt(store::completeLateWrite);
        }
    }

    /** Returns false if the work has failed. */
    @CanIgnoreReturnValue
    private boolean attempt(Runnable work) {
        boolean isDone = store.attempt(work);
        checkObjects();
        return isDone;
    }

    private void checkObjects() {
        restores.check();
        if (clone != null) {
            clone.check();
        }
        cluster.history.check();
    }

    private void write(Node node) {
        if (steps >= node.stalledUntilStep) {
            if (random.nextInt(4) > 0) {
                node.rig.propose();
            }
            if (random.nextInt(4) > 0) {
                node.rig.apply();
            }
        }
    }

    private void advance(long nanos) {
        now += nanos;
        nodes.forEach(node -> node.time.advance(Duration.ofNanos((long) (nanos * node.rate))));
        backups.stream()
                .filter(backup -> backup.metadata.isEmpty() && now >= backup.instant)
                .forEach(backup -> backup.metadata.putAll(owners));
    }

    private void disturb(Node node, PartitionId id) {
        Node owner = owner(id);
        Partition partition = owner.shard().table().get(id);
        int choice = random.nextInt(31);
        if (choice == 0) {
            node.rig.elect(random.nextInt(3));
            node.rig.lead(0);
        } else if (choice < 3) {
            node.stalledUntilStep = steps + random.nextInt(100);
        } else if (choice < 8) {
            cluster.startCleanup();
        } else if (choice == 8) {
            store.start(restores::intoAnotherCluster);
        } else if (choice == 30) {
            store.beginOutage();
        } else if (partition == null) {
            return;
        } else if (choice < 11) {
            move(id, owner, node);
        } else if (choice < 14) {
            send(owner, new TrimPartition(id, random.nextLong(partition.logStart(), partition.logEnd() + 1)));
        } else if (choice < 17) {
            erase(owner, partition);
        } else if (choice < 20) {
            transact(id);
        } else if (choice > 26) {
            recall(owner, partition);
        } else {
            List<ExtentRow> some = uploaded(owner, partition).stream()
                    .filter(block -> random.nextInt(4) > 0)
                    .toList();
            later(() -> send(owner, choice == 20 ? new DropBlocks(some) : new EvictBlocks(some)));
        }
    }

    private void later(Runnable action) {
        tasks.add(() -> {
            attempt(action);
            return false;
        });
    }

    /** Downloads some offloaded blocks, and proposes them some time later. */
    private void recall(Node node, Partition partition) {
        List<Downloaded> some = node.shard().blockIndex().read(rows -> BlockRows.offloaded(rows, partition)).stream()
                .filter(block -> random.nextInt(4) > 0
                        && store.packs.packs.containsKey(block.location().pack()))
                .map(block -> new Downloaded(block, store.packs.bytes(block)))
                .toList();
        later(() -> {
            var unused =
                    node.shard().blockCommands().proposeRecall(some).thenAccept(result -> recalls += result.changed());
        });
    }

    private static void send(Node node, ShardCommand<?> command) {
        var unused = node.shard().execute(command, 0);
    }

    /** Gives each pack a topic of its own. */
    private static Map<UUID, PackId> asTopics(Collection<PackId> packs) {
        Map<UUID, PackId> topics = new TreeMap<>();
        packs.forEach(pack -> topics.put(new UUID(4, pack.random()), pack));
        return topics;
    }

    private void move(PartitionId id, Node source, Node target) {
        if (!isMoving && source != target) {
            ModelReassignment move = new ModelReassignment(++lastNumber, List.of(id), source.rig, target.rig, () -> {
                owners.put(id, target);
                moves++;
            });
            isMoving = true;
            tasks.add(() -> isMoving = move.step());
        }
    }

    /** Writes a record in a transaction, which ends some time later. */
    private void transact(PartitionId id) {
        long producer = ++lastNumber;
        NewBatch batch =
                new NewBatch(id, TestBatches.transactional(producer, 0, 0, "k" + producer, ""), NewBatch.ANY_END);
        var unused = owner(id).shard().append(batch.in(new TransactionTag("t" + producer, 1)), 0);
        WriteMarkers end = new WriteMarkers(producer, 1, random.nextBoolean(), List.of(id));
        int endStep = steps + random.nextInt(600);
        tasks.add(() -> {
            if (steps >= endStep) {
                send(owner(id), end);
            }
            return steps < endStep;
        });
    }

    /** Erases any record, also one that is trimmed but still in a block. */
    private void erase(Node node, Partition before) {
        List<String> keys = keys(before.id());
        String key = keys.isEmpty() ? "" : keys.get(Math.max(0, keys.size() - 1 - random.nextInt(20)));
        if (!key.startsWith("k") || node.isDelaying()) {
            return;
        }
        node.rig.drain();
        Partition partition = node.shard().table().get(before.id());
        if (partition != null) {
            node.rig.execute(new DropBlocks(uploaded(node, partition).stream()
                    .filter(block -> block.baseOffset() < partition.logStart())
                    .toList()));
            Runnable sweep = () -> {
                var unused = node.rig.erase(partition.id(), key);
            };
            if (!store.attempt(sweep)) {
                sweep.run();
            }
            erased.add(key);
        }
    }

    private static List<ExtentRow> uploaded(Node node, Partition partition) {
        try (PartitionIndex.View view = node.rig.index.view()) {
            return BlockRows.overlapping(view, partition.handle(), 0, Long.MAX_VALUE);
        }
    }

    /** A client that writes each record only after the previous one was acknowledged, which is its cause. */
    private final class Job implements BooleanSupplier {
        private CompletableFuture<?> call = CompletableFuture.completedFuture(null);
        private @Nullable Place last;

        @Override
        public boolean getAsBoolean() {
            if (call.isDone()) {
                PartitionId id = pick(partitions);
                String key = "k" + ++lastNumber;
                if (last != null) {
                    causes.put(key, last);
                }
                call = owner(id)
                        .shard()
                        .append(id, TestBatches.keyed(key, ""), 0)
                        .thenAccept(appended -> last = new Place(id, appended.baseOffset()));
            }
            return true;
        }
    }

    private final class Backup {
        private final ModelCluster.Backup begun;
        private final long instant = now + LEAD_NANOS;

        /** The owners at the instant. */
        private final Map<PartitionId, Node> metadata = new HashMap<>();

        private final Map<Node, ModelUpload> uploads = new LinkedHashMap<>();
        private int running = SHARDS;

        Backup(ModelCluster.Backup begun) {
            this.begun = begun;
            for (Node node : nodes) {
                ModelUpload upload = new ModelUpload(BackupModel.this, node, begun, instant);
                uploads.put(node, upload);
                tasks.add(() -> upload.step() || ended());
            }
        }

        private boolean ended() {
            if (--running == 0) {
                backups.remove(this);
                if (uploads.values().stream().allMatch(upload -> upload.isOnTime)) {
                    complete();
                    cloneSometimes();
                }
            }
            return false;
        }

        /** Copies the data directories between two backups. */
        private void cloneSometimes() {
            if (clone == null && begun.number() == cluster.state().lastNumber() && random.nextBoolean()) {
                List<PackId> used =
                        nodes.stream().flatMap(node -> packs(node).stream()).toList();
                clone = new ShardlessCluster(cluster.copy(), asTopics(used), store, random);
            }
        }

        private void complete() {
            Set<PackId> named = new HashSet<>();
            Map<PartitionId, Long> ends = new HashMap<>();
            uploads.forEach((node, upload) -> upload.content.forEach((partition, blocks) -> {
                blocks.forEach(block -> named.add(block.location().pack()));
                if (metadata.get(partition.id()) == node) {
                    ends.put(partition.id(), partition.logEnd());
                    if (blocks.stream()
                            .allMatch(block -> store.packs.packs.containsKey(
                                    block.location().pack()))) {
                        checkContent(
                                partition,
                                blocks.stream()
                                        .flatMap(block -> records(block).stream())
                                        .toList());
                    }
                }
            }));
            require("CAUSE", ends.size() == PARTITIONS, ends);
            ends.forEach((id, end) -> {
                for (String key : keys(id).subList(0, end.intValue())) {
                    Place cause = causes.get(key);
                    require("CAUSE", cause == null || cause.offset() < ends.getOrDefault(cause.partition(), 0L), key);
                }
            });
            restorePoints += attempt(() -> cluster.putManifest(begun, asTopics(named))) ? 1 : 0;
        }
    }

    private void noteRecords(SteppedShard rig) {
        try (PartitionIndex.View view = rig.index.view()) {
            for (Partition partition : ShardExport.partitions(view)) {
                List<String> keys = keys(partition.id());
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

    private static List<PackId> packs(Node node) {
        try (PartitionIndex.View view = node.rig.index.view()) {
            return PartitionRow.all(view).stream()
                    .flatMap(partition -> BlockRows.all(view, partition).stream())
                    .map(block -> block.location().pack())
                    .toList();
        }
    }

    private void checkRows(Node node) {
        try (PartitionIndex.View view = node.rig.index.view()) {
            for (Partition partition : PartitionRow.all(view)) {
                List<ExtentRow> blocks = BlockRows.all(view, partition);
                store.requireStored(
                        "DELETED",
                        blocks.stream().map(block -> block.location().pack()).toList());
                blocks.forEach(block ->
                        records(block).forEach(record -> require("ERASED", !erased.contains(key(record)), block)));
                BlockInvariants.check(view, partition);
            }
        }
    }

    private void checkRecords(PartitionId id) {
        checkRows(owner(id));
        Partition partition = owner(id).shard().table().get(id);
        if (partition != null) {
            checkContent(partition, read(owner(id), partition));
        }
    }

    private void checkContent(Partition partition, List<LogRecord> records) {
        List<String> expected =
                keys(partition.id()).subList((int) partition.logStart(), (int) partition.logEnd()).stream()
                        .filter(key -> !erased.contains(key))
                        .toList();
        List<String> found = records.stream()
                .filter(record -> record.offset() >= partition.logStart())
                .sorted(Comparator.comparingLong(LogRecord::offset))
                .map(BackupModel::key)
                .filter(key -> !erased.contains(key))
                .toList();
        require("CONTENT", found.equals(expected), partition);
    }

    private static List<LogRecord> read(Node node, Partition partition) {
        List<LogRecord> records = new ArrayList<>();
        for (long offset = partition.logStart(); offset < partition.logEnd(); ) {
            ReadBatches read = node.shard().read(partition.id(), offset, 1 << 16);
            if (!read.batches().hasRemaining()) {
                break;
            }
            records.addAll(ShardRig.recordsOf(read.batches()));
            offset = read.nextOffset();
        }
        return records;
    }

    private List<LogRecord> records(ExtentRow block) {
        return ShardRig.recordsOf(store.packs.bytes(block));
    }

    private static String key(LogRecord record) {
        return new String(Objects.requireNonNull(record.key()), StandardCharsets.ISO_8859_1);
    }

    private List<String> keys(PartitionId id) {
        return Objects.requireNonNull(written.get(id));
    }

    private Node owner(PartitionId id) {
        return Objects.requireNonNull(owners.get(id));
    }

    private <T> T pick(List<T> values) {
        return values.get(random.nextInt(values.size()));
    }
}
