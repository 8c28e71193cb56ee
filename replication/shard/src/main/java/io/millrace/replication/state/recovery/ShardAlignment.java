package io.millrace.replication.state.recovery;

import io.millrace.replication.state.EntryContext;
import io.millrace.replication.state.EntryHeader;
import io.millrace.replication.state.Partition;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.ShardCommand;
import io.millrace.replication.state.apply.Applier;
import io.millrace.replication.state.reassignment.ReassignmentCommand;
import io.millrace.replication.state.row.FencedRow;
import io.millrace.replication.state.row.PartitionRow;
import io.millrace.replication.state.row.ReassignmentRow;
import io.millrace.replication.state.row.ShardRow;
import io.millrace.replication.state.row.StateRange;
import io.millrace.replication.state.row.TransactionRows;
import io.millrace.replication.state.transaction.ProducerEpoch;
import io.millrace.replication.state.transaction.Transaction;
import io.millrace.storage.Rows;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The changes that make the rows of a recovered shard agree with the metadata. No entry of the log makes them, so every
 * other replica must copy the result. Pure.
 *
 * @param owned the partitions that the shard is to serve, with their epoch bases. One that it lacks is created empty
 * @param renamed copies that are kept under another ID
 * @param deleted copies that are not needed
 * @param fences the state of reassignments to continue with, or null to keep that of the shard, with its fenced rows
 */
public record ShardAlignment(
        Map<PartitionId, Integer> owned,
        Map<PartitionId, PartitionId> renamed,
        Set<PartitionId> deleted,
        @Nullable Fences fences) {

    /**
     * The state of a shard that takes part in no reassignment.
     *
     * @param reassignment the last one that has ended, or 0 if nothing has ever been fenced
     * @param slots that the shard refuses
     * @param unknown partitions that the metadata lacks. They keep no fence, because they may be created again
     */
    public record Fences(long reassignment, long minMetadataVersion, Set<Integer> slots, Set<PartitionId> unknown) {}

    /**
     * Changes the rows, and ends the work of all transactional producers.
     *
     * @param commands are applied afterwards, as if they were those of the entry
     */
    public void apply(Rows rows, long term, long raftIndex, long timeMicros, List<ShardCommand<?>> commands) {
        List<ShardCommand<?>> all = new ArrayList<>();
        if (fences != null) {
            FencedRow.first(rows, Integer.MAX_VALUE).forEach(fenced -> lift(rows, fenced));
        }
        PartitionRow.all(rows).forEach(partition -> removeIfSurplus(rows, partition));
        if (fences != null) {
            fences.unknown().forEach(partition -> FencedRow.forget(rows, partition));
        }
        owned.entrySet().stream()
                .sorted(Map.Entry.comparingByKey(
                        Comparator.comparing(PartitionId::topic).thenComparingInt(PartitionId::number)))
                .forEach(one -> serve(rows, one.getKey(), one.getValue()));
        if (fences != null && fences.reassignment() != 0) {
            BitSet slots = new BitSet();
            fences.slots().forEach(slots::set);
            ReassignmentRow.put(
                    rows,
                    new ReassignmentRow(
                            fences.reassignment(),
                            false,
                            ReassignmentRow.Phase.DONE,
                            0,
                            0,
                            fences.minMetadataVersion(),
                            new BitSet(),
                            slots));
            // The repetition of an end deletes all fenced partitions.
            all.add(new ReassignmentCommand.EndReassignment(fences.reassignment(), false, 0, Integer.MAX_VALUE));
        }
        all.addAll(commands);
        long before = ShardRow.timeMicros(rows);
        long time = Math.max(before, timeMicros);
        ShardContents.forEachTransaction(rows, transaction -> TransactionRows.put(rows, retired(transaction, time)));
        var _ = Applier.apply(
                new EntryContext(term, raftIndex, before),
                new EntryHeader(time, List.of(), all),
                null,
                Applier.Payload.NONE,
                rows);
    }

    /** Makes a fenced partition readable. An incomplete one keeps only its records, which its other rows may not match. */
    public static void lift(Rows rows, FencedRow fenced) {
        int handle = fenced.partition().handle();
        if (!fenced.isComplete()) {
            for (StateRange.Span span : StateRange.ofPartition(handle)) {
                List<byte[]> keys = new ArrayList<>();
                rows.scan(span.range().family(), span.prefix(), span.end(), (key, value) -> keys.add(key));
                keys.forEach(key -> span.range().write(rows, key, null));
            }
        }
        FencedRow.delete(rows, handle);
        PartitionRow.create(rows, fenced.partition());
    }

    /** The fence stays on the ID, so that a request with an old route is retried. */
    private void removeIfSurplus(Rows rows, Partition partition) {
        PartitionId newId = renamed.get(partition.id());
        if (newId != null || deleted.contains(partition.id())) {
            PartitionRow.delete(rows, partition);
            FencedRow.create(rows, new FencedRow(partition, false, 0));
        }
        if (newId != null) {
            FencedRow.delete(rows, partition.handle());
            PartitionRow.create(rows, partition.withId(newId));
        }
    }

    private void serve(Rows rows, PartitionId id, int epochBase) {
        Partition found = PartitionRow.find(rows, id);
        if (found != null) {
            PartitionRow.put(rows, found.withEpochBase(Math.max(epochBase, found.epochBase())));
        } else if (fences != null || FencedRow.find(rows, id) == null) {
            PartitionRow.create(
                    rows, Partition.fresh(new ShardCommand.NewPartition(id, epochBase, 0), ShardRow.takeHandle(rows)));
        }
    }

    /** Partitions may know later epochs and transaction numbers of the producer ID, so it is never used again. */
    private static Transaction retired(Transaction known, long timeMicros) {
        Transaction fenced = known.withProducer(known.current().exhausted(), ProducerEpoch.NONE, known.timeoutMillis());
        return known.state() == Transaction.State.ONGOING
                ? fenced.in(Transaction.State.PREPARE_ABORT, timeMicros)
                : fenced;
    }
}
