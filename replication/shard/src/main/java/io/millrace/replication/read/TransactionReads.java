package io.millrace.replication.read;

import io.millrace.replication.state.Partition;
import io.millrace.replication.state.Producer;
import io.millrace.replication.state.ShardCommand.ProducerKey;
import io.millrace.replication.state.reassignment.Fences;
import io.millrace.replication.state.row.OpenRows;
import io.millrace.replication.state.row.PartitionRow;
import io.millrace.replication.state.row.ProducerRow;
import io.millrace.replication.state.row.TransactionRows;
import io.millrace.replication.state.transaction.Participant;
import io.millrace.replication.state.transaction.Participation;
import io.millrace.replication.state.transaction.Transaction;
import io.millrace.storage.Rows;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Reads the state of transactions in a shard, as of the last applied entry. Thread safe. Faults: SHARD_UNAVAILABLE. */
public record TransactionReads(GroupReads.Source source) {
    /** A transactional ID, and the participants of its active transaction. */
    public record Described(Transaction transaction, List<Participant> participants) {}

    /**
     * A producer that has written to a partition.
     *
     * @param lastSequence -1: it has no sequences, as in a native transaction
     * @param firstOffset of the producer's open transaction; -1: none
     */
    public record ActiveProducer(long producerId, short epoch, int lastSequence, long timeMicros, long firstOffset) {}

    /** Returns null if the shard has no such id. */
    public @Nullable Described describe(String id) {
        return source.read(rows -> {
            if (new Fences(rows).slot(id)) {
                throw Fences.REFUSAL.fault("").asException();
            }
            Transaction found = TransactionRows.get(rows, id);
            return found == null ? null : new Described(found, TransactionRows.participants(rows, found));
        });
    }

    public List<Transaction> active() {
        return read(TransactionRows::active);
    }

    /** As {@link TransactionRows#page}. */
    public List<Transaction> ids(@Nullable String after, int limit) {
        return read(rows -> TransactionRows.page(rows, after, limit));
    }

    public Participation participation(int partition, long producerId) {
        return read(rows -> OpenRows.get(rows, partition, producerId));
    }

    /** As {@link OpenRows#page}. */
    public List<OpenRows.Keyed> participations(@Nullable ProducerKey after, int limit) {
        return read(rows -> OpenRows.page(rows, after, limit));
    }

    /** Returns the partition with a handle; null: it was deleted. */
    public @Nullable Partition partition(int handle) {
        return source.read(rows -> PartitionRow.get(rows, handle));
    }

    /** Returns at most {@code limit} producers of a partition. Those with open records come first. */
    public List<ActiveProducer> producers(int partition, int limit) {
        return read(rows -> {
            Map<Long, ActiveProducer> found = new LinkedHashMap<>();
            for (OpenRows.Keyed row : OpenRows.open(rows, partition)) {
                long id = row.key().producerId();
                Participation open = row.state();
                if (open.hasRecords() && found.size() < limit) {
                    Producer state = ProducerRow.get(rows, partition, id);
                    found.put(
                            id,
                            state != null && state.epoch() == open.epoch()
                                    ? producer(id, state, open.firstOffset())
                                    : new ActiveProducer(
                                            id, open.epoch(), -1, open.changedMicros(), open.firstOffset()));
                }
            }
            ProducerRow.scanPartition(rows, partition, (id, state) -> {
                if (found.size() < limit) {
                    found.putIfAbsent(id, producer(id, state, -1));
                }
                return found.size() < limit;
            });
            return List.copyOf(found.values());
        });
    }

    private static ActiveProducer producer(long id, Producer state, long firstOffset) {
        Producer.Batch last = state.batches().get(state.batches().size() - 1);
        return new ActiveProducer(id, state.epoch(), last.lastSequence(), last.timeMicros(), firstOffset);
    }

    /** Returns whether the last stable offset of a partition differs from what its open transactions imply. */
    public boolean hasWrongStableOffset(int handle) {
        return read(rows -> {
            Partition partition = PartitionRow.get(rows, handle);
            return partition != null && partition.lastStableOffset() != OpenRows.lowestFirstOffset(rows, partition, 0);
        });
    }

    private <T> T read(Function<Rows, T> query) {
        return Objects.requireNonNull(source.<T>read(query));
    }
}
