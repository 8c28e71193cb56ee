package io.millrace.replication.state.tier;

import io.millrace.record.BatchFilter;
import io.millrace.record.BatchHeader;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.tier.TieringCommand.NewBlock;
import io.millrace.storage.BlockLocation;
import io.millrace.storage.PackId;
import io.millrace.storage.index.AppendTimes;
import io.millrace.storage.index.ExtentRow;
import io.millrace.storage.index.ExtentRows;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.ToIntFunction;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Adjacent extents of one partition and leader epoch that are to become a block. Offsets between them are filled by a
 * batch without records, so the block is a contiguous chain, as readers verify it.
 *
 * @param extents at least one; all local, or all offloaded
 * @param level of the new block
 * @param replaces whether the extents are in blocks already
 * @param precision of the append times that the block keeps
 */
public record BlockPlan(
        PartitionId id,
        List<ExtentRow> extents,
        int leaderEpoch,
        int level,
        boolean replaces,
        AppendTimes.Precision precision) {
    /** Maximum size of a block, unless it has only one extent. */
    public static final int MAX_BYTES = 4 << 20;

    /** Maximum number of extents in a block, since one apply replaces them all. */
    public static final int MAX_EXTENTS = 10_000;

    public BlockPlan {
        extents = List.copyOf(extents);
    }

    /** Returns a plan for the extents in a range of indexes. */
    public BlockPlan part(int from, int to) {
        return new BlockPlan(id, extents.subList(from, to), leaderEpoch, level, replaces, precision);
    }

    public long baseOffset() {
        return extents.get(0).baseOffset();
    }

    public long lastOffset() {
        return last().lastOffset();
    }

    /** Returns the running maximum of the partition's timestamps at the end of the block. */
    public long maxTimestamp() {
        return last().maxTimestamp();
    }

    /** Returns the time of the last append. */
    public long appendedMillis() {
        return last().appendedMillis();
    }

    public int length() {
        return sum(ExtentRow::length) + gaps() * BatchHeader.SIZE;
    }

    public int batches() {
        return sum(ExtentRow::batches) + gaps();
    }

    public int records() {
        return sum(ExtentRow::records);
    }

    /** Returns the batch that precedes an extent in the block; null: none is needed. */
    public @Nullable ByteBuffer gapBefore(int index) {
        return followsGap(index)
                ? BatchFilter.gap(
                        extents.get(index - 1).lastOffset() + 1,
                        extents.get(index).baseOffset() - 1,
                        leaderEpoch)
                : null;
    }

    /** Returns the block, once its bytes are stored in a pack. */
    public NewBlock at(PackId pack, int position) {
        var end = new AppendTimes.Append(lastOffset(), appendedMillis());
        return new NewBlock(
                ExtentRow.ofBlock(
                                last().partition(),
                                baseOffset(),
                                lastOffset(),
                                new BlockLocation(pack, position, level),
                                length(),
                                batches(),
                                records(),
                                maxTimestamp(),
                                appendedMillis())
                        .with(AppendTimes.joining(extents, baseOffset(), end, precision)),
                ExtentRows.digest(extents));
    }

    private boolean followsGap(int index) {
        return index > 0
                && extents.get(index).baseOffset() > extents.get(index - 1).lastOffset() + 1;
    }

    private int gaps() {
        return (int) IntStream.range(1, extents.size()).filter(this::followsGap).count();
    }

    private int sum(ToIntFunction<ExtentRow> field) {
        return extents.stream().mapToInt(field).sum();
    }

    private ExtentRow last() {
        return extents.get(extents.size() - 1);
    }
}
