package io.millrace.broker.queue.admin;

import com.google.common.primitives.ImmutableLongArray;
import io.millrace.broker.access.Caller;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.queue.admin.QueueAdmin.Named;
import io.millrace.broker.queue.source.Loaded;
import io.millrace.broker.queue.source.RecordSource;
import io.millrace.replication.shard.Shard;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.ShardCommand.OnQueue;
import io.millrace.replication.state.queue.QueueChange;
import io.millrace.replication.state.queue.QueueRecord;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.OptionalLong;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongUnaryOperator;

/** The dead messages of a queue with one partition, in this broker's replica. Thread safe; faults: SHARD_UNAVAILABLE. */
public record PendingLetters(QueueCore core, Named queue) {
    /** Maximum number of dead messages that are sorted together. */
    private static final int MAX_SORTED = 20_000;

    private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(30);

    /**
     * The dead messages of a range of offsets.
     *
     * @param offsets in the order in which the messages died
     * @param next where the next range begins; empty: this is the last one
     */
    public record Window(ImmutableLongArray offsets, OptionalLong next) {
        /** Precedes the first range. */
        public static final Window START = new Window(ImmutableLongArray.of(), OptionalLong.of(0));

        public Window without(int first) {
            return new Window(offsets.subArray(first, offsets.length()), next);
        }
    }

    private PartitionId partition() {
        return Partitions.idOf(queue.topic(), 0);
    }

    private Shard replica() {
        return core.admin().replica(queue, 0);
    }

    private List<QueueRecord> dead(long from, int limit) {
        return replica().queues().dead(partition(), queue.queue().id(), from, limit);
    }

    public Window window(long from) {
        List<QueueRecord> rows = dead(from, MAX_SORTED);
        return new Window(
                ImmutableLongArray.copyOf(
                        rows.stream().sorted(QueueRecord.DEATH_ORDER).mapToLong(QueueRecord::offset)),
                rows.size() < MAX_SORTED
                        ? OptionalLong.empty()
                        : OptionalLong.of(rows.get(MAX_SORTED - 1).offset() + 1));
    }

    /** Returns the messages that are still dead, by their offsets. Their times are dates. */
    public Map<Long, QueueRecord> rows(ImmutableLongArray offsets) {
        Map<Long, QueueRecord> rows = new HashMap<>();
        NavigableSet<Long> wanted = new TreeSet<>(offsets.asList());
        LongUnaryOperator dates = replica().time()::date;
        while (!wanted.isEmpty()) {
            List<QueueRecord> found = dead(wanted.first(), wanted.size());
            found.stream()
                    .filter(row -> wanted.contains(row.offset()))
                    .forEach(row -> rows.put(row.offset(), row.dated(dates)));
            wanted.headSet(
                            found.isEmpty()
                                    ? Long.MAX_VALUE
                                    : found.get(found.size() - 1).offset(),
                            true)
                    .clear();
        }
        return rows;
    }

    /** Loads the records with the lowest offsets, as far as the memory of one read allows. */
    public CompletableFuture<Loaded<RecordSource.Selected>> records(Collection<QueueRecord> rows) {
        return MessageScan.ofRows(core, queue, 0, true, deadline())
                .recordsAsync(Caller.BROKER.in(queue.topic().namespace()), List.copyOf(rows));
    }

    /** Removes messages from the queue. Blocks. */
    public void forget(List<Long> offsets) {
        QueueChange change = new QueueChange.Forget(offsets.stream().sorted().toList());
        var _ = core.admin()
                .execute(
                        new OnQueue(partition(), queue.queue().id(), change),
                        queue.queue().resource(),
                        deadline());
    }

    private long deadline() {
        return core.admin().nanos().getAsLong() + TIMEOUT_NANOS;
    }
}
