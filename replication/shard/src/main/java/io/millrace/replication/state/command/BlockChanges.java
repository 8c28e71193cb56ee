package io.millrace.replication.state.command;

import io.millrace.replication.state.Partition;
import io.millrace.replication.state.row.BlockRows;
import io.millrace.replication.state.row.PartitionRow;
import io.millrace.replication.state.tier.BlockPlan;
import io.millrace.replication.state.tier.TieringCommand.BlocksChanged;
import io.millrace.replication.state.tier.TieringCommand.NewBlock;
import io.millrace.storage.Rows;
import io.millrace.storage.index.ExtentRow;
import io.millrace.storage.index.ExtentRows;
import java.util.List;
import java.util.function.BiPredicate;
import java.util.function.Function;

/** Commits, evicts, recalls or drops blocks within one apply, until it has touched a maximum number of rows. Used once. */
final class BlockChanges {
    private final ApplyContext context;
    private final Rows rows;
    private int rowsLeft = BlockPlan.MAX_EXTENTS;
    private boolean releasesBlocks;

    BlockChanges(ApplyContext context) {
        this.context = context;
        this.rows = context.rows();
    }

    BlocksChanged commit(List<NewBlock> blocks) {
        return each(blocks, NewBlock::block, this::commitOne);
    }

    BlocksChanged evict(List<ExtentRow> blocks) {
        return each(blocks, block -> block, this::evictOne);
    }

    BlocksChanged drop(List<ExtentRow> blocks) {
        return each(blocks, block -> block, (partition, block) -> dropOne(block));
    }

    BlocksChanged recall(List<ExtentRow> blocks) {
        context.retainPayload();
        int position = 0;
        int changed = 0;
        for (ExtentRow block : blocks) {
            Partition partition = PartitionRow.get(rows, block.partition());
            if (partition != null && BlockRows.isOffloaded(rows, block)) {
                BlockRows.recall(rows, block, context.payload().slice(position, block.length()), context.raftIndex());
                BatchReplacement.count(rows, partition, List.of(block), block.records(), block.length());
                context.changedPartitions().accept(partition.handle());
                changed++;
            }
            position += block.length();
        }
        return new BlocksChanged(blocks.size(), changed, false);
    }

    /** @param change returns false if it has skipped the block */
    private <B> BlocksChanged each(List<B> blocks, Function<B, ExtentRow> rowOf, BiPredicate<Partition, B> change) {
        int examined = 0;
        int changed = 0;
        while (examined < blocks.size() && rowsLeft > 0) {
            B block = blocks.get(examined++);
            Partition partition = PartitionRow.get(rows, rowOf.apply(block).partition());
            changed += partition != null && change.test(partition, block) ? 1 : 0;
        }
        return new BlocksChanged(examined, changed, releasesBlocks);
    }

    private boolean commitOne(Partition partition, NewBlock uploaded) {
        ExtentRow block = uploaded.block();
        List<ExtentRow> extents = extents(partition, block);
        if (extents.isEmpty() || ExtentRows.digest(extents) != uploaded.seen()) {
            return false;
        }
        if (extents.equals(List.of(block)) || BlockRows.isUploaded(rows, block)) {
            return true;
        }
        if (extents.stream().allMatch(ExtentRow::isOffloaded)) {
            releasesBlocks = true;
            offload(partition, block, extents);
            return true;
        }
        List<ExtentRow> replaced =
                BlockRows.overlapping(rows, partition.handle(), block.baseOffset(), block.lastOffset());
        if (extents.stream().anyMatch(ExtentRow::isOffloaded)
                || !replaced.stream().allMatch(other -> hasAllOf(partition, block, other))) {
            return false;
        }
        releasesBlocks |= !replaced.isEmpty();
        BlockRows.putUploaded(rows, partition, block, replaced);
        return true;
    }

    /** Returns whether a block contains all extents that are left of another one. */
    private boolean hasAllOf(Partition partition, ExtentRow block, ExtentRow other) {
        ExtentRow first =
                ExtentRows.locate(rows, partition.handle(), Math.max(other.baseOffset(), partition.logStart()));
        return first != null && first.baseOffset() >= block.baseOffset() && other.lastOffset() <= block.lastOffset();
    }

    private boolean evictOne(Partition partition, ExtentRow block) {
        if (block.lastOffset() >= partition.lastStableOffset() || !BlockRows.isUploaded(rows, block)) {
            return false;
        }
        offload(partition, block, extents(partition, block));
        return true;
    }

    private boolean dropOne(ExtentRow block) {
        if (!BlockRows.isUploaded(rows, block)) {
            return false;
        }
        releasesBlocks = true;
        BlockRows.dropUploaded(rows, block);
        return true;
    }

    /** The block may have more bytes and records than its extents: batches that fill gaps, and trimmed records. */
    private void offload(Partition partition, ExtentRow block, List<ExtentRow> extents) {
        BlockRows.offload(rows, partition, block, extents);
        BatchReplacement.count(rows, partition, extents, block.records(), block.length());
        context.changedPartitions().accept(partition.handle());
    }

    private List<ExtentRow> extents(Partition partition, ExtentRow block) {
        long from = Math.max(block.baseOffset(), partition.logStart());
        List<ExtentRow> extents =
                ExtentRows.overlapping(rows, partition.handle(), from, block.lastOffset(), BlockPlan.MAX_EXTENTS + 1);
        rowsLeft -= extents.size();
        return extents;
    }
}
