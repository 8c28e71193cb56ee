package io.millrace.tiered.upload;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.millrace.backup.v1.SnapshotEntry;
import io.millrace.error.ErrorCode;
import io.millrace.internal.v1.AwaitBackupResponse;
import io.millrace.objects.format.SnapshotPart;
import io.millrace.objects.format.SnapshotWriter;
import io.millrace.protocol.Faults;
import io.millrace.replication.shard.Shard;
import io.millrace.replication.shard.ShardSnapshot;
import io.millrace.replication.state.Partition;
import io.millrace.replication.state.row.BlockRows;
import io.millrace.replication.state.snapshot.ShardExport;
import io.millrace.replication.state.tier.BlockPlan;
import io.millrace.replication.state.tier.BlockPlans;
import io.millrace.storage.index.ExtentRow;
import io.millrace.tiered.repository.Repositories;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Uploads the new records and the snapshots of a shard, for one backup after another. Thread safe.
 *
 * <p>A differential snapshot builds on the last full one of the same term. Every restore point since then names that
 * full one, so garbage collection has kept it.
 */
final class ShardUploader {
    private final Shard shard;

    @GuardedBy("this")
    private long lastBackup;

    /** The repository of the last backup that has checked for {@link AbsentRepositories}. */
    @GuardedBy("this")
    private int checkedRepository;

    @GuardedBy("this")
    private @Nullable Full full;

    /** The shard's count of appended bytes at which nothing would be left to upload. */
    private volatile long uploadedBytes;

    /** @param differentialBytes of all differential snapshots that were built on it */
    private record Full(
            long term,
            int repository,
            List<SnapshotPart> parts,
            ShardExport.Baseline baseline,
            long differentialBytes) {
        boolean isBaseOf(Run run, ShardSnapshot snapshot) {
            return !run.wantsFullSnapshots()
                    && term == snapshot.term()
                    && repository == run.repositoryNumber()
                    && differentialBytes <= size(parts);
        }
    }

    /** @param extended the partitions that have got new blocks */
    record Uploaded(AwaitBackupResponse.Shard report, List<Partition> extended) {}

    ShardUploader(Shard shard) {
        this.shard = shard;
        this.uploadedBytes = shard.stats().appendedBytes();
    }

    Shard shard() {
        return shard;
    }

    /** Returns an estimate of the bytes that are in no block. */
    long backlogBytes() {
        return Math.max(0, shard.stats().appendedBytes() - uploadedBytes);
    }

    /** Blocks. After a failure the committed blocks stay, and the next backup continues behind them. */
    synchronized Uploaded upload(Run run, ShardSnapshot snapshot) {
        if (run.number() <= lastBackup) {
            throw Faults.failed(ErrorCode.FENCED, Repositories.RESOURCE, "A later backup has begun.");
        }
        lastBackup = run.number();
        if (checkedRepository != run.repositoryNumber() && AbsentRepositories.dropBlocks(run, shard, snapshot)) {
            // The snapshot counts as missed, so the coordinator takes another one at once.
            return new Uploaded(AwaitBackupResponse.Shard.getDefaultInstance(), List.of());
        }
        checkedRepository = run.repositoryNumber();
        Map<Integer, List<ExtentRow>> blocks = new HashMap<>();
        List<Partition> extended = uploadRecords(run, snapshot, blocks);
        AwaitBackupResponse.Shard.Builder report = AwaitBackupResponse.Shard.newBuilder()
                .setOnTime(snapshot.isOnTime())
                .setTerm(snapshot.term())
                .setRaftIndex(snapshot.raftIndex());
        if (snapshot.isOnTime()) { // no manifest would name it otherwise
            uploadSnapshot(run, snapshot, new ShardExport(snapshot.rows(), blocks), report);
        }
        return new Uploaded(report.build(), extended);
    }

    /** Records with the same retention share packs, so that a pack tends to expire as a whole. */
    private List<Partition> uploadRecords(Run run, ShardSnapshot snapshot, Map<Integer, List<ExtentRow>> blocks) {
        record Pending(Partition partition, long offset, long maxSpanMillis) {}
        List<Pending> pending = new ArrayList<>();
        long backlog = 0;
        for (Partition partition : snapshot.partitions()) {
            long offset = run.isBackedUp(partition.id())
                    ? BlockRows.firstNotUploaded(snapshot.rows(), partition)
                    : partition.logEnd();
            if (offset < partition.logEnd()) {
                pending.add(new Pending(partition, offset, run.maxSpanMillis(partition.id())));
                double share = (double) (partition.logEnd() - offset) / (partition.logEnd() - partition.logStart());
                backlog += (long) (share * partition.bytes());
            }
        }
        pending.sort(Comparator.comparingLong(Pending::maxSpanMillis)
                .thenComparing(one -> one.partition().id().topic())
                .thenComparingInt(one -> one.partition().id().number()));
        long appended = shard.stats().appendedBytes();
        long[] left = {backlog};
        uploadedBytes = appended - backlog;
        PackUploads packs = new PackUploads(run, shard, block -> {
            blocks.computeIfAbsent(block.partition(), handle -> new ArrayList<>())
                    .add(block);
            left[0] -= block.length();
            uploadedBytes = appended - Math.max(0, left[0]);
        });
        for (Pending one : pending) {
            BlockPlan plan = BlockPlans.next(snapshot.rows(), one.partition(), one.offset(), one.maxSpanMillis());
            while (plan != null) {
                run.check();
                snapshot.read(plan).forEach(packs::add);
                plan = BlockPlans.next(snapshot.rows(), one.partition(), plan.lastOffset() + 1, one.maxSpanMillis());
            }
        }
        packs.flush();
        uploadedBytes = appended;
        return pending.stream().map(Pending::partition).toList();
    }

    @GuardedBy("this")
    private void uploadSnapshot(
            Run run, ShardSnapshot snapshot, ShardExport export, AwaitBackupResponse.Shard.Builder report) {
        run.check();
        SnapshotWriter writer = new SnapshotWriter(run.repository(), run::newObjectId);
        Set<Integer> repositories = new TreeSet<>(Set.of(run.repositoryNumber()));
        Consumer<SnapshotEntry> out = entry -> {
            if (entry.hasBlock()) {
                repositories.add(entry.getBlock().getRepository());
            }
            writer.add(entry);
        };
        Full base = full;
        if (base != null && base.isBaseOf(run, snapshot)) {
            export.writeDifferential(base.baseline(), out);
            List<SnapshotPart> parts = writer.finish();
            full = new Full(
                    base.term(),
                    base.repository(),
                    base.parts(),
                    base.baseline(),
                    base.differentialBytes() + size(parts));
            report.addAllFull(PartMessages.encode(base.parts())).addAllDifferential(PartMessages.encode(parts));
        } else {
            full = null;
            ShardExport.Baseline baseline = export.writeFull(out);
            List<SnapshotPart> parts = writer.finish();
            // A differential snapshot would not show whether the other repositories are still in use.
            full = repositories.size() > 1
                    ? null
                    : new Full(snapshot.term(), run.repositoryNumber(), parts, baseline, 0);
            report.addAllFull(PartMessages.encode(parts));
        }
        report.addAllRepositories(repositories);
    }

    private static long size(List<SnapshotPart> parts) {
        return parts.stream().mapToLong(SnapshotPart::size).sum();
    }
}
