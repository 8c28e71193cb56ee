package io.millrace.replication.state.snapshot;

import io.millrace.error.ErrorCode;
import io.millrace.internal.v1.RestoreRowsCommand;
import io.millrace.replication.state.CommandResult;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.ShardCommand.RestoreRows;
import io.millrace.replication.state.ShardCommand.RowsRestored;
import io.millrace.storage.Rows;
import java.util.List;
import java.util.UUID;
import java.util.function.IntConsumer;

/** Applies {@link RestoreRows}. */
public final class ShardRestore {
    private ShardRestore() {}

    /** @param changedPartitions receives the handle of each partition that has changed */
    public static CommandResult apply(
            RestoreRows command, Rows rows, long term, long timeMicros, IntConsumer changedPartitions) {
        RestoreRowsCommand content = command.content();
        if (!content.getPartsList().stream().allMatch(ShardRestore::isValid)
                || !content.getGroupsList().stream().allMatch(EntryValidation::isValid)) {
            return new CommandResult.Refused(ErrorCode.INVALID_REQUEST, "the backup contains an invalid entry", null);
        }
        content.getPartsList().forEach(part -> PartitionRestore.apply(rows, part, term, timeMicros, changedPartitions));
        content.getGroupsList().forEach(group -> GroupEntries.restore(rows, group));
        return new RowsRestored();
    }

    /** Returns the partitions that a command changes. */
    public static List<PartitionId> partitions(RestoreRows command) {
        return command.content().getPartsList().stream()
                .filter(part -> EntryValidation.isValid(part.getPartition()))
                .map(PartitionRestore::id)
                .toList();
    }

    /** Returns the groups that a command changes. */
    public static List<UUID> groups(RestoreRows command) {
        return command.content().getGroupsList().stream()
                .filter(group -> EntryIds.isValid(group.getId()))
                .map(group -> EntryIds.id(group.getId()))
                .toList();
    }

    private static boolean isValid(RestoreRowsCommand.Part part) {
        return EntryValidation.isValid(part.getPartition())
                && part.getEpochBase() > part.getPartition().getLeaderEpoch()
                && part.getEntriesList().stream().allMatch(EntryValidation::isValid);
    }
}
