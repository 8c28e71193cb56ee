package io.millrace.replication.state.gap;

import com.google.common.math.LongMath;
import io.millrace.replication.state.EpochStart;
import io.millrace.replication.state.Partition;
import io.millrace.replication.state.Position;
import io.millrace.replication.state.mode.WriteMode;
import io.millrace.replication.state.queue.FirstLeases;
import io.millrace.replication.state.queue.QueueChange;
import io.millrace.replication.state.queue.QueueCommands;
import io.millrace.replication.state.queue.QueueRows;
import io.millrace.replication.state.row.EpochRow;
import io.millrace.replication.state.row.OffsetGaps;
import io.millrace.replication.state.row.PartitionRow;
import io.millrace.replication.state.row.PositionRow;
import io.millrace.storage.Rows;
import java.util.List;
import java.util.UUID;

/**
 * Makes a partition skip the offsets that lost records may have had. The gap has no batch, and begins a new leader epoch at
 * the former log end. So a reader with an epoch detects the loss, and any other continues at the first new record. Pure.
 *
 * @param size the number of offsets; 0: none are skipped
 */
public record OffsetGap(long size) {
    /** Returns a whole number of gaps from a log end, which ends at least half a gap above an end that the log once had. */
    public static OffsetGap passing(long logEnd, long lostEnd) {
        long advance = Math.max(0, lostEnd - logEnd);
        long passed = LongMath.saturatedAdd(advance, OffsetGaps.SIZE / 2) / OffsetGaps.SIZE;
        return new OffsetGap(LongMath.saturatedMultiply(passed + 1, OffsetGaps.SIZE));
    }

    /**
     * Raises the log end. Mirrors and read-only partitions keep theirs, because they must agree with another cluster.
     */
    public void apply(Rows rows, Partition partition, long term, long timeMicros) {
        boolean isExhausted =
                partition.epochBase() + term > Integer.MAX_VALUE || partition.logEnd() > Long.MAX_VALUE - size;
        if (size == 0 || partition.write().mode() != WriteMode.WRITABLE || isExhausted) {
            return;
        }
        int handle = partition.handle();
        int epoch = partition.leaderEpochIn(term);
        QueueChange.Range gap = new QueueChange.Range(partition.logEnd(), partition.logEnd() + size);
        // The marker of a transaction may have begun the epoch while the partition was read-only.
        if (epoch > partition.leaderEpoch()) {
            EpochRow.put(rows, handle, new EpochStart(epoch, gap.from()));
        }
        PartitionRow.put(rows, partition.skippingTo(gap.to(), epoch));
        PositionRow.changeAll(rows, handle, known -> hasReadAll(known, partition) ? at(gap.to(), epoch, known) : known);
        QueueChange skip = new QueueChange.Lease(0, List.of(), List.of(gap), List.of(), FirstLeases.UNKNOWN, true);
        for (UUID queue : QueueRows.queuesOf(rows, handle)) {
            var _ = QueueCommands.apply(handle, queue, skip, partition.logStart(), gap.to(), timeMicros, rows);
        }
    }

    /** Returns how many offsets in [from, to) are in a gap that a queue has not passed yet. They are no messages. */
    public static long countUnsettled(Rows rows, Partition partition, UUID queue, long from, long to) {
        return OffsetGaps.of(rows, partition)
                .sum(
                        from,
                        to,
                        (first, end) ->
                                end - first - QueueRows.countSettled(rows, partition.handle(), queue, first, end));
    }

    /** Such a group passes the gap, since the tools of Kafka compute its lag by subtraction. */
    private static boolean hasReadAll(Position position, Partition partition) {
        return position.offset() >= partition.recordsEnd()
                && position.offset() <= partition.logEnd()
                && position.pending().isEmpty();
    }

    private static Position at(long offset, int epoch, Position known) {
        return new Position(
                        offset,
                        known.ownerEpoch(),
                        known.owner(),
                        epoch,
                        known.metadata(),
                        known.changedAtMicros(),
                        known.origin())
                .with(known.horizon());
    }
}
