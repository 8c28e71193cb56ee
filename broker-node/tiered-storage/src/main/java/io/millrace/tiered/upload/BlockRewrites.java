package io.millrace.tiered.upload;

import com.google.common.collect.FluentIterable;
import com.google.common.collect.Iterables;
import com.google.common.collect.Iterators;
import io.millrace.error.FaultException;
import io.millrace.replication.shard.Shard;
import io.millrace.replication.shard.ShardSnapshot;
import io.millrace.replication.state.Partition;
import io.millrace.replication.state.row.BlockRows;
import io.millrace.replication.state.tier.BlockPlan;
import io.millrace.replication.state.tier.BlockPlans;
import io.millrace.storage.index.ExtentRow;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Uploads blocks of a shard again at the end of a backup: those of vacated packs, and runs of small ones, which it merges.
 * The time for each is limited, because the restore point waits. Used once, by one thread.
 */
final class BlockRewrites {
    private static final Logger LOG = LoggerFactory.getLogger(BlockRewrites.class);

    // For all shards of a broker together:
    private static final Duration REPACK_TIME = Duration.ofSeconds(30);
    private static final Duration MERGE_TIME = Duration.ofSeconds(5);

    /** The read buffer cannot load more blocks at a time. */
    private static final int READ_AHEAD_BLOCKS = 16;

    private final Run run;
    private final Shard shard;
    private final ShardSnapshot snapshot;
    private final PackUploads packs;

    /** The repositories from which a read has failed. One may be lost, and must not stop the copies of local blocks. */
    private final Set<Integer> unreadable = new HashSet<>();

    private int rewritten;

    BlockRewrites(Run run, Shard shard, ShardSnapshot snapshot) {
        this.run = run;
        this.shard = shard;
        this.snapshot = snapshot;
        this.packs = new PackUploads(run, shard, block -> {});
    }

    /**
     * Returns false if the time did not suffice for the vacated packs.
     *
     * @param extended the partitions that may have blocks to merge
     */
    boolean rewrite(List<Partition> extended) {
        boolean isFinished = run.vacated().isEmpty() || repack();
        merge(extended);
        packs.flush();
        return isFinished;
    }

    private boolean repack() {
        long end = run.endOfShare(REPACK_TIME.toNanos());
        Iterator<BlockPlan> plans = Iterables.concat(Iterables.transform(snapshot.partitions(), this::vacated))
                .iterator();
        Queue<BlockPlan> next = new ArrayDeque<>();
        while (plans.hasNext() || !next.isEmpty()) {
            if (rewritten > 0 && run.hasPassed(end)) {
                return false;
            }
            Iterators.addAll(next, Iterators.limit(plans, READ_AHEAD_BLOCKS - next.size()));
            snapshot.readAhead(next.stream()
                    .filter(this::mayRewrite)
                    .flatMap(plan -> plan.extents().stream())
                    .toList());
            rewrite(next.remove());
        }
        return true;
    }

    /** Returns the copies of a partition's blocks in vacated packs. Each is planned when the iterator reaches it. */
    private Iterable<BlockPlan> vacated(Partition partition) {
        run.check();
        return FluentIterable.from(BlockRows.all(snapshot.rows(), partition))
                .filter(block -> run.vacated().contains(block.location().pack()))
                .transform(block -> BlockPlans.copy(snapshot.rows(), partition, block));
    }

    /**
     * Local blocks come first. A merge of offloaded ones waits for the object store, and would leave no time to merge
     * the local ones before they are offloaded too.
     */
    private void merge(List<Partition> partitions) {
        long end = run.endOfShare(MERGE_TIME.toNanos());
        List<Partition> withOffloaded = new ArrayList<>();
        // Each backup begins elsewhere, so that a time that never suffices still reaches all partitions.
        long first = run.newObjectId().random() >>> 2;
        for (int i = 0; i < partitions.size() && !run.hasPassed(end); i++) {
            Partition partition = partitions.get((int) ((first + i) % partitions.size()));
            List<BlockPlan> plans = merges(partition);
            rewriteUntil(end, plans.stream().filter(plan -> !isOffloaded(plan)));
            if (plans.stream().anyMatch(BlockRewrites::isOffloaded)) {
                withOffloaded.add(partition);
            }
        }
        for (int i = 0; i < withOffloaded.size() && !run.hasPassed(end); i++) {
            rewriteUntil(end, merges(withOffloaded.get(i)).stream().filter(BlockRewrites::isOffloaded));
        }
    }

    private static boolean isOffloaded(BlockPlan merge) {
        return merge.extents().get(0).isOffloaded();
    }

    private void rewriteUntil(long endNanos, Stream<BlockPlan> plans) {
        plans.takeWhile(plan -> !run.hasPassed(endNanos)).forEach(this::rewrite);
    }

    /** Leaves out the blocks that can expire before their merge is committed. */
    private List<BlockPlan> merges(Partition partition) {
        long expiredMillis = shard.starts().nowMillis()
                + Uploads.MAX_DURATION.toMillis()
                - shard.starts().limits(partition.id()).millis();
        return BlockPlans.merges(snapshot.rows(), partition, run.maxSpanMillis(partition.id()), expiredMillis);
    }

    /** Replacing an offloaded block would cancel a reassignment, and make a comparison of replicas inconclusive. */
    private boolean mayRewrite(BlockPlan plan) {
        if (plan.extents().isEmpty() || !run.isSettled(plan.id())) {
            return false;
        }
        ExtentRow first = plan.extents().get(0);
        return !first.isOffloaded()
                || !(shard.starts().isHeld()
                        || unreadable.contains(first.location().pack().repository()));
    }

    private void rewrite(BlockPlan plan) {
        run.check();
        if (!mayRewrite(plan)) {
            return;
        }
        ExtentRow first = plan.extents().get(0);
        List<ShardSnapshot.BuiltBlock> blocks;
        try {
            blocks = snapshot.read(plan);
        } catch (FaultException e) {
            LOG.warn("Failed to read a block of partition {} to upload it again: {}", plan.id(), e.getMessage());
            if (first.isOffloaded()) {
                unreadable.add(first.location().pack().repository());
            }
            return;
        }
        blocks.forEach(packs::add);
        rewritten += blocks.size();
    }
}
