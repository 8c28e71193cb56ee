package io.millrace.replication.state.command;

import io.millrace.error.ErrorCode;
import io.millrace.replication.state.Cleaning;
import io.millrace.replication.state.CommandResult;
import io.millrace.replication.state.Partition;
import io.millrace.replication.state.ShardCommand;
import io.millrace.replication.state.ShardCommand.MarkCompacted;
import io.millrace.replication.state.ShardCommand.ReplaceBatches;
import io.millrace.replication.state.row.AbortedRows;
import io.millrace.replication.state.row.CleaningRow;
import io.millrace.replication.state.row.PartitionRow;
import io.millrace.storage.Extent;
import io.millrace.storage.Rows;
import io.millrace.storage.index.ExtentRow;
import io.millrace.storage.index.ExtentRows;
import java.util.ArrayList;
import java.util.List;

/**
 * Replaces stored batches by others. The leader has removed records from them, and the result goes through the log as
 * an append does. So all replicas store the same bytes as of the same entry, and code that compares, copies or repairs
 * replicas needs no special case.
 */
public final class BatchReplacement {
    private BatchReplacement() {}

    /** Returns a digest of extents without their locations, which are local to a replica. */
    public static long digest(List<ExtentRow> extents) {
        long digest = extents.size();
        for (ExtentRow each : extents) {
            digest = digest * 31 + each.baseOffset();
            digest = Long.rotateLeft(digest * 0x9e37_79b9_7f4a_7c15L, 29) ^ each.lastOffset();
            digest = Long.rotateLeft(digest * 0x9e37_79b9_7f4a_7c15L, 29) ^ each.length();
            digest = Long.rotateLeft(digest * 0x9e37_79b9_7f4a_7c15L, 29)
                    ^ ((long) each.batches() << 32 | each.records());
        }
        return digest;
    }

    static CommandResult replace(ReplaceBatches command, ApplyContext context) {
        context.retainPayload(); // whatever happens to the extents in it
        context.changedPartitions().accept(command.partition());
        Rows rows = context.rows();
        Partition partition = PartitionRow.get(rows, command.partition());
        if (partition == null) {
            return unknown(command.partition());
        }
        List<ExtentRow> replaced = new ArrayList<>();
        ExtentRows.scan(rows, command.partition(), command.from(), row -> {
            boolean isWithin = row.baseOffset() <= command.to();
            return isWithin && replaced.add(row);
        });
        if (replaced.isEmpty()
                || replaced.get(0).baseOffset() != command.from()
                || replaced.get(replaced.size() - 1).lastOffset() != command.to()
                || digest(replaced) != command.seen()) {
            return new ShardCommand.BatchesReplaced(false);
        }
        long records = replaced.stream().mapToLong(ExtentRow::records).sum() - command.records();
        long bytes = replaced.stream().mapToLong(ExtentRow::length).sum() - command.length();
        ExtentRows.replace(
                rows,
                replaced,
                command.length() == 0 ? null : row(command, context.payload(), replaced),
                context.raftIndex());
        PartitionRow.put(rows, partition.without(partition.logStart(), records, bytes));
        CleaningRow.put(
                rows,
                command.partition(),
                CleaningRow.get(rows, command.partition()).replaced());
        return new ShardCommand.BatchesReplaced(true);
    }

    private static ExtentRow row(ReplaceBatches command, Extent place, List<ExtentRow> replaced) {
        ExtentRow last = replaced.get(replaced.size() - 1);
        return new ExtentRow(
                command.partition(),
                command.baseOffset(),
                command.lastOffset(),
                place.file(),
                place.position(),
                place.length(),
                0,
                command.batches(),
                command.records(),
                last.maxTimestamp(),
                last.appendedMillis());
    }

    static CommandResult mark(MarkCompacted command, long timeMicros, Rows rows) {
        Partition partition = PartitionRow.get(rows, command.partition());
        if (partition == null) {
            return unknown(command.partition());
        }
        Cleaning before = CleaningRow.get(rows, command.partition());
        CleaningRow.put(rows, command.partition(), before.compacted(command, timeMicros));
        AbortedRows.delete(rows, partition, before.compactedTo(), command.to());
        return new ShardCommand.CompactionMarked();
    }

    private static CommandResult unknown(int partition) {
        return new CommandResult.Refused(
                ErrorCode.UNKNOWN_PARTITION, "the shard has no partition with handle " + partition, null);
    }
}
