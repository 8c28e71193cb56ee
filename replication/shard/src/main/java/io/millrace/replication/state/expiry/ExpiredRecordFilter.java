package io.millrace.replication.state.expiry;

import io.millrace.replication.state.Partition;
import io.millrace.replication.state.Retention;
import io.millrace.replication.state.queue.QueueChange.Range;
import io.millrace.replication.state.queue.QueueMark;
import io.millrace.replication.state.queue.QueueRecord;
import io.millrace.replication.state.queue.QueueRows;
import io.millrace.replication.state.row.PositionRow;
import io.millrace.storage.Rows;
import io.millrace.storage.index.ExtentRow;
import io.millrace.storage.index.ExtentRows;
import java.util.BitSet;
import java.util.List;
import java.util.UUID;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Finds expired records that no queue needs, although an older record is still needed. Such records are stored only
 * because of the older one: a message in a queue that is not done. A result covers one range of offsets. Pure.
 *
 * <p>A record that is not needed stays so: a queue does not need an acked record again, and a group that is reset finds
 * that these records have expired. So the caller has time to remove them.
 */
public final class ExpiredRecordFilter {
    /** Maximum number of offsets in a range; their bits take 128 KiB. */
    static final int SPAN = 1 << 20;

    /** A range with fewer removable bytes is skipped, because a removal costs an entry. */
    static final long MIN_BYTES = 64 << 10;

    private final long from;
    private final long to;
    private final BitSet needed;

    private ExpiredRecordFilter(long from, long to, BitSet needed) {
        this.from = from;
        this.to = to;
        this.needed = needed;
    }

    /** Returns the next range from an offset on of which at least half can be removed; null: there is none. */
    public static @Nullable ExpiredRecordFilter next(
            Rows rows, Partition partition, Retention limits, long nowMillis, long offset) {
        if (!limits.keepsUnconsumed()) {
            return null; // By default the log has no gaps, which a reader would pass without an error.
        }
        List<UUID> queues = QueueRows.queuesOf(rows, partition.handle());
        if (queues.isEmpty()) {
            return null; // groups need all records from their positions on
        }
        long end = PositionRow.offsets(rows, partition.handle()).values().stream()
                .mapToLong(position -> position)
                .min()
                .orElse(Long.MAX_VALUE);
        end = Math.min(end, Expiry.expiredUpTo(rows, partition, limits, nowMillis));
        long first = firstStored(rows, partition, Math.max(offset, partition.logStart()));
        for (long from = first; from < end; from = firstStored(rows, partition, from + SPAN)) {
            ExpiredRecordFilter stretch = of(rows, partition.handle(), queues, from, Math.min(end, from + SPAN));
            // As in compaction, the last record lets the position of every Kafka client reach the end.
            if (stretch.has(partition.stableEnd() - 1)) {
                stretch.add(partition.stableEnd() - 1);
            }
            if (stretch.isWorthIt(rows, partition.handle())) {
                return stretch;
            }
        }
        return null;
    }

    /** Skips the offsets that no extent has. */
    private static long firstStored(Rows rows, Partition partition, long offset) {
        ExtentRow extent = ExtentRows.locate(rows, partition.handle(), offset);
        return extent == null ? Long.MAX_VALUE : Math.max(offset, extent.baseOffset());
    }

    private static ExpiredRecordFilter of(Rows rows, int partition, List<UUID> queues, long from, long to) {
        ExpiredRecordFilter stretch = new ExpiredRecordFilter(from, to, new BitSet());
        for (UUID queue : queues) {
            QueueMark mark = QueueRows.mark(rows, partition, queue);
            if (mark != null) {
                stretch.addPending(rows, partition, queue, Math.max(from, mark.low()));
                Predicate<QueueRecord> isWithin = record -> record.offset() < to && stretch.add(record.offset());
                QueueRows.goingOn(rows, partition, queue, from, isWithin);
                QueueRows.dead(rows, partition, queue, from, isWithin);
            }
        }
        return stretch;
    }

    /** Adds the records that are neither settled nor have a row. */
    private void addPending(Rows rows, int partition, UUID queue, long low) {
        long next = Math.min(low, to);
        for (Range settled : QueueRows.settled(rows, partition, queue, next, to).list()) {
            needed.set((int) (next - from), (int) (settled.from() - from));
            next = settled.to();
        }
        needed.set((int) (next - from), (int) (to - from));
    }

    private boolean add(long offset) {
        needed.set((int) (offset - from));
        return true;
    }

    /**
     * Returns whether a sweep of this range is worthwhile. Extents that exceed the range are not counted, because a
     * part of them stays in any case.
     */
    private boolean isWorthIt(Rows rows, int partition) {
        long[] sum = new long[2];
        ExtentRows.scan(rows, partition, from, extent -> {
            if (extent.baseOffset() >= from && extent.lastOffset() < to) {
                sum[0] += extent.records();
                sum[1] += extent.length();
            }
            return extent.lastOffset() + 1 < to;
        });
        long records = sum[0];
        long unneeded = records - needed.cardinality();
        return 2 * unneeded >= records && unneeded * ((double) sum[1] / Math.max(1, records)) >= MIN_BYTES;
    }

    /** Returns whether a record of the partition can be removed. */
    public boolean has(long offset) {
        return offset >= from && offset < to && !needed.get((int) (offset - from));
    }

    /** Returns the first offset. */
    public long from() {
        return from;
    }

    /** Returns the offset after the last one. */
    public long to() {
        return to;
    }
}
