package io.millrace.replication.state.recovery;

import io.millrace.record.BatchFilter;
import io.millrace.record.BatchHeader;
import io.millrace.replication.state.AppendPart;
import io.millrace.replication.state.EntryContext;
import io.millrace.replication.state.EntryHeader;
import io.millrace.replication.state.Partition;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.Position;
import io.millrace.replication.state.ShardCommand;
import io.millrace.replication.state.apply.Applier;
import io.millrace.replication.state.mode.WriteMode;
import io.millrace.replication.state.queue.FirstLeases;
import io.millrace.replication.state.queue.QueueChange;
import io.millrace.replication.state.queue.QueueRows;
import io.millrace.replication.state.row.PartitionRow;
import io.millrace.replication.state.row.PositionRow;
import io.millrace.replication.state.row.ShardRow;
import io.millrace.storage.Extent;
import io.millrace.storage.Rows;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;

/**
 * Makes the partitions of a recovered shard skip the offsets that lost records may have had. Each gets a batch without
 * records, as compaction leaves one. That batch begins the new leader epoch at the survivor's log end, so a reader with an
 * epoch detects the loss, and any other continues at the first new record. Pure.
 *
 * @param size the number of offsets; 0: none are skipped
 */
public record OffsetGap(int size) {
    /**
     * Appends the batches. Mirrors and read-only partitions get none, because they must agree with another cluster.
     *
     * @param log stores the payload durably, and returns its location
     */
    public void apply(
            Rows rows, long term, long raftIndex, Set<PartitionId> partitions, Function<ByteBuffer, Extent> log) {
        if (size == 0) {
            return;
        }
        List<Partition> skipping = PartitionRow.all(rows).stream()
                .filter(one -> partitions.contains(one.id()) && one.write().mode() == WriteMode.WRITABLE)
                .toList();
        if (skipping.isEmpty()) {
            return;
        }
        ByteBuffer payload = ByteBuffer.allocate(skipping.size() * BatchHeader.SIZE);
        List<AppendPart> parts = new ArrayList<>();
        List<ShardCommand<?>> commands = new ArrayList<>();
        for (Partition partition : skipping) {
            QueueChange.Range gap = new QueueChange.Range(partition.logEnd(), partition.logEnd() + size);
            int epoch = partition.leaderEpochIn(term);
            ByteBuffer batch = BatchFilter.gap(gap.from(), gap.to() - 1, epoch);
            parts.add(AppendPart.of(BatchHeader.read(batch, 0), partition.handle(), gap.from(), epoch));
            payload.put(batch);
            PositionRow.changeAll(rows, partition.handle(), known -> passing(known, gap, epoch));
            // A queue would count the offsets as messages until it has read them.
            QueueChange skip = new QueueChange.Lease(0, List.of(), List.of(gap), List.of(), FirstLeases.UNKNOWN, true);
            for (UUID queue : QueueRows.queuesOf(rows, partition.handle())) {
                commands.add(new ShardCommand.OnQueue(partition.id(), queue, skip));
            }
        }
        long time = ShardRow.timeMicros(rows);
        var unused = Applier.apply(
                new EntryContext(term, raftIndex, time),
                new EntryHeader(time, parts, commands),
                log.apply(payload.flip()),
                Applier.Payload.NONE,
                rows);
    }

    /** A group that has read everything would have the gap as its lag, and lose its offset when the gap expires. */
    private static Position passing(Position known, QueueChange.Range gap, int epoch) {
        return known.offset() != gap.from() || !known.pending().isEmpty()
                ? known
                : new Position(
                        gap.to(),
                        known.ownerEpoch(),
                        known.owner(),
                        epoch,
                        known.metadata(),
                        known.changedAtMicros(),
                        known.origin());
    }
}
