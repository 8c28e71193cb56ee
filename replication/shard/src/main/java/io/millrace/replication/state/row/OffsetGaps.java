package io.millrace.replication.state.row;

import io.millrace.replication.state.Partition;
import io.millrace.storage.Rows;
import io.millrace.storage.index.ExtentRow;
import io.millrace.storage.index.ExtentRows;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongBinaryOperator;

/**
 * The offsets that a partition has skipped after a recovery, a restore or a failover. Lag and message counts omit them.
 * Immutable.
 *
 * <p>Gaps are not stored. Every run of at least {@link #SIZE} offsets without a record is one, so mirrors, backups and
 * the recoveries of earlier releases have them too. Such a run contains a multiple of that size, and only these offsets
 * are looked up in the index.
 *
 * @param gaps in ascending order; the first one may begin below the log start
 */
public record OffsetGaps(List<Gap> gaps) {
    /** The number of offsets that are skipped. It is far more than a partition can lose. */
    public static final int SIZE = 1_000_000_000;

    public static final OffsetGaps NONE = new OffsetGaps(List.of());

    /** The offsets [from, to). */
    public record Gap(long from, long to) {}

    /** Returns false if a partition certainly has no gap. Reads no index. */
    public static boolean arePossible(Partition partition) {
        return partition.logEnd() >= SIZE && partition.records() < partition.logEnd() - partition.logStart();
    }

    public static OffsetGaps of(Rows rows, Partition partition) {
        if (!arePossible(partition)) {
            return NONE;
        }
        List<Gap> gaps = new ArrayList<>();
        for (long offset = partition.logStart(); offset < partition.logEnd(); ) {
            long reached = collectAround(offset, rows, partition, gaps);
            long toMultiple = Math.floorMod(-reached, SIZE);
            offset = reached + Math.min(toMultiple, partition.logEnd() - reached);
        }
        return new OffsetGaps(List.copyOf(gaps));
    }

    /** Adds the gaps of the extent at an offset, or of the hole between two extents. Returns the offset after it. */
    private static long collectAround(long offset, Rows rows, Partition partition, List<Gap> gaps) {
        ExtentRow below = ExtentRows.last(rows, partition.handle(), offset);
        if (below != null && below.lastOffset() >= offset) {
            collectWithin(below, gaps);
            return below.lastOffset() + 1;
        }
        ExtentRow above = ExtentRows.locate(rows, partition.handle(), offset);
        long from = below == null ? 0 : below.lastOffset() + 1;
        long to = above == null ? partition.logEnd() : above.baseOffset();
        if (to - from >= SIZE) {
            gaps.add(new Gap(from, to));
        }
        return to;
    }

    /** A gap begins a leader epoch, and an extent has only one. So a batch that covers a gap is the first of its extent. */
    private static void collectWithin(ExtentRow extent, List<Gap> gaps) {
        long span = extent.lastOffset() + 1 - extent.baseOffset();
        if (span >= SIZE) {
            gaps.add(new Gap(extent.baseOffset(), extent.baseOffset() + span - span % SIZE));
        }
    }

    /** Returns how many offsets of [from, to) are outside the gaps; 0 if the range is empty. */
    public long count(long from, long to) {
        return Math.max(0, to - from) - skipped(from, to);
    }

    /** Returns how many offsets of [from, to) are in a gap. */
    public long skipped(long from, long to) {
        return sum(from, to, (first, end) -> end - first);
    }

    /** Adds up a function of the parts of [from, to) that are in a gap. It receives the bounds of each part. */
    public long sum(long from, long to, LongBinaryOperator ofPart) {
        long sum = 0;
        for (Gap gap : gaps) {
            long first = Math.max(from, gap.from());
            long end = Math.min(to, gap.to());
            sum += first < end ? ofPart.applyAsLong(first, end) : 0;
        }
        return sum;
    }

    /** Returns how many offsets were written while a log end rose by a distance, in much less time than a gap would take. */
    public static long written(long distance) {
        return distance % SIZE;
    }

    /**
     * Returns how many offsets of [from, to) a mirror lacks, without the gaps of its source. These are known only by their
     * size, so all offsets count until the mirror has caught up once: a first copy can have more records than a gap.
     */
    public static long uncopied(long from, long to, boolean hasCaughtUp) {
        long distance = Math.max(0, to - from);
        return hasCaughtUp ? written(distance) : distance;
    }
}
