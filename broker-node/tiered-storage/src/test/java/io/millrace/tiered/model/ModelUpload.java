package io.millrace.tiered.model;

import io.millrace.objects.format.Repository;
import io.millrace.replication.shard.ShardSnapshot;
import io.millrace.replication.state.Partition;
import io.millrace.replication.state.row.BlockRows;
import io.millrace.replication.state.snapshot.BlockEntries;
import io.millrace.replication.state.snapshot.ShardExport;
import io.millrace.replication.state.tier.BlockPlan;
import io.millrace.replication.state.tier.BlockPlans;
import io.millrace.replication.state.tier.TieringCommand.CommitBlocks;
import io.millrace.replication.state.tier.TieringCommand.NewBlock;
import io.millrace.replication.tier.MemoryPacks;
import io.millrace.storage.Rows;
import io.millrace.storage.index.ExtentRow;
import io.millrace.tiered.backup.ClockReading;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** The part of one shard in one backup: it reads the clock, takes the snapshot, stores packs and commits them. */
final class ModelUpload {
    /** The blocks that the snapshot names, once the upload is complete. */
    final Map<Partition, List<ExtentRow>> content = new LinkedHashMap<>();

    boolean isOnTime;

    private final BackupModel world;
    private final BackupModel.Node node;
    private final int repository;
    private final Repository target;
    private final long backup;
    private final Deque<Runnable> steps = new ArrayDeque<>();
    private CompletableFuture<?> call = CompletableFuture.completedFuture(null);
    private @Nullable ShardSnapshot snapshot;
    private long clockNanos;
    private int pausedUntilStep;

    /** @param instant true time of the snapshots */
    ModelUpload(BackupModel world, BackupModel.Node node, ModelCluster.Backup begun, long instant) {
        this.world = world;
        this.node = node;
        this.repository = begun.repository();
        this.target = begun.target();
        this.backup = begun.number();
        long sentNanos = world.now;
        steps.add(() -> clockNanos = node.time().getAsLong());
        steps.add(() -> {
            ClockReading clock = new ClockReading(sentNanos, world.now, clockNanos);
            steps.add(() -> take(clock.earliest(instant), clock.latest(instant)));
        });
    }

    /** Returns false once the upload has ended. */
    boolean step() {
        if (!call.isDone() || world.steps < pausedUntilStep) {
            return true;
        }
        if (call.isCompletedExceptionally()) {
            fail();
        }
        if (steps.isEmpty()) {
            if (snapshot != null) {
                snapshot.close();
            }
            return false;
        }
        if (!world.store.attempt(steps.remove())) {
            fail();
        }
        if (world.random.nextInt(40) == 0) {
            pausedUntilStep = world.steps + world.random.nextInt(snapshot == null ? 300 : 1_500);
        }
        return true;
    }

    private void fail() {
        isOnTime = false;
        steps.clear();
    }

    private void take(long earliestNanos, long latestNanos) {
        node.delays(earliestNanos, latestNanos);
        CompletableFuture<ShardSnapshot> taken = node.shard().snapshots().take(backup, earliestNanos, latestNanos);
        call = taken;
        steps.add(() -> plan(taken.join()));
    }

    private void plan(ShardSnapshot taken) {
        snapshot = taken;
        isOnTime = taken.isOnTime();
        Rows rows = taken.rows();
        Map<Integer, List<ExtentRow>> uploaded = new HashMap<>();
        for (Partition partition : taken.partitions()) {
            List<ExtentRow> named = BlockRows.all(rows, partition);
            List<BlockPlan> replacements =
                    new ArrayList<>(BlockPlans.merges(rows, partition, Long.MAX_VALUE, Long.MIN_VALUE));
            if (!named.isEmpty() && world.random.nextInt(3) == 0) {
                replacements.add(BlockPlans.copy(rows, partition, named.get(world.random.nextInt(named.size()))));
            }
            named.stream()
                    .filter(block -> block.location().pack().repository() != repository)
                    .forEach(block -> replacements.add(BlockPlans.copy(rows, partition, block)));
            MemoryPacks.Pack pack =
                    pack(taken, MemoryPacks.plans(rows, partition, world.random.nextBoolean() ? 0 : Long.MAX_VALUE));
            uploaded.put(
                    partition.handle(),
                    pack.blocks().stream().map(NewBlock::block).toList());
            store(pack);
            store(pack(taken, replacements));
        }
        Iterator<Partition> partitions = taken.partitions().iterator();
        Deque<List<ExtentRow>> sections = new ArrayDeque<>();
        var unused = new ShardExport(rows, uploaded).writeFull(entry -> {
            if (entry.hasPartition()) {
                sections.add(new ArrayList<>());
                content.put(partitions.next(), sections.getLast());
            } else if (entry.hasBlock()) {
                sections.getLast().add(BlockEntries.row(0, entry.getBlock()));
            }
        });
    }

    private MemoryPacks.Pack pack(ShardSnapshot taken, List<BlockPlan> plans) {
        return world.store.packs.pack(
                repository,
                backup,
                plans.stream().flatMap(plan -> taken.read(plan).stream()).toList());
    }

    private void store(MemoryPacks.Pack pack) {
        if (!pack.blocks().isEmpty()) {
            steps.add(() -> world.store.putPack(target, pack));
            steps.add(() -> call = node.shard()
                    .execute(new CommitBlocks(backup, pack.blocks()), 0)
                    .thenAccept(outcome -> outcome.orThrow("")));
        }
    }
}
