package io.millrace.tiered.restore;

import io.millrace.backup.v1.SnapshotEntry;
import io.millrace.broker.metadata.routing.ShardCommands;
import io.millrace.internal.v1.RestoreRowsCommand;
import io.millrace.internal.v1.RestoreRowsCommand.Part;
import io.millrace.protocol.Faults;
import io.millrace.replication.state.CommandResult;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.ShardCommand;
import io.millrace.replication.state.ShardCommand.RestoreRows;
import io.millrace.replication.state.transaction.TransactionCommand.WriteMarkers;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.IntConsumer;
import java.util.function.LongSupplier;

/**
 * Writes restored partitions to one shard, in commands of bounded size, and ends their open transactions. Its methods
 * block. Not thread safe.
 */
final class RowWriter {
    static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(30);

    /** With the largest entry, a command stays below the size of an entry's header. */
    static final int COMMAND_BYTES = 48 << 10;

    /** Of the tag and length of a nested message. */
    private static final int FIELD_BYTES = 5;

    private final int shard;
    private final ShardCommands commands;
    private final LongSupplier nanos;
    private final IntConsumer onWritten;
    private final List<Part> parts = new ArrayList<>();
    private Part.Builder open = Part.newBuilder();
    private int bytes;

    /** The transactions of the open partition, and of the complete ones in {@link #parts}. */
    private final List<Outcome> openOutcomes = new ArrayList<>();

    private final Map<Outcome, List<PartitionId>> outcomes = new HashMap<>();

    private record Outcome(long producerId, boolean commits) {}

    /** @param onWritten receives the number of partitions that each command has completed */
    RowWriter(int shard, ShardCommands commands, LongSupplier nanos, IntConsumer onWritten) {
        this.shard = shard;
        this.commands = commands;
        this.nanos = nanos;
        this.onWritten = onWritten;
    }

    void begin(SnapshotEntry.Partition partition, int epochBase, long snapshotMicros) {
        open = Part.newBuilder()
                .setPartition(partition)
                .setEpochBase(epochBase)
                .setSnapshotMicros(snapshotMicros)
                .setFirst(true);
        bytes += open.build().getSerializedSize() + FIELD_BYTES;
    }

    void add(SnapshotEntry entry) {
        open.addEntries(entry);
        bytes += entry.getSerializedSize() + FIELD_BYTES;
        if (bytes >= COMMAND_BYTES) {
            parts.add(open.build());
            open.clearEntries().setFirst(false);
            flush();
        }
    }

    /** Ends a transaction of the open partition once all its rows are written. */
    void endTransaction(long producerId, boolean commits) {
        openOutcomes.add(new Outcome(producerId, commits));
    }

    void end(PartitionId partition, long skippedOffsets) {
        parts.add(open.setLast(true).setSkippedOffsets(skippedOffsets).build());
        openOutcomes.forEach(outcome ->
                outcomes.computeIfAbsent(outcome, any -> new ArrayList<>()).add(partition));
        openOutcomes.clear();
        if (bytes >= COMMAND_BYTES) {
            flush();
        }
    }

    void flush() {
        if (parts.isEmpty()) {
            return;
        }
        var _ = execute(new RestoreRows(
                RestoreRowsCommand.newBuilder().addAllParts(parts).build()));
        outcomes.forEach((outcome, partitions) -> WriteMarkers.split(
                        outcome.producerId(), RestoreRows.TRANSACTION_NUMBER, outcome.commits(), partitions)
                .forEach(this::writeMarkers));
        int completed = (int) parts.stream().filter(Part::getLast).count();
        outcomes.clear();
        parts.clear();
        bytes = 0;
        onWritten.accept(completed);
    }

    private void writeMarkers(WriteMarkers markers) {
        if (!execute(markers).isComplete()) {
            throw Faults.unavailable("shard/" + shard, "The markers of a restored transaction were not written.");
        }
    }

    private <R extends CommandResult> R execute(ShardCommand<R> command) {
        return commands.execute(shard, command, "shard/" + shard, nanos.getAsLong() + TIMEOUT_NANOS);
    }
}
