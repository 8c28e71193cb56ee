package io.millrace.broker.queue.admin;

import io.millrace.broker.access.Caller;
import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.queue.admin.QueueAdmin.Named;
import io.millrace.broker.queue.source.Loaded;
import io.millrace.broker.queue.source.RecordLoader;
import io.millrace.broker.queue.source.RecordSource;
import io.millrace.record.LogRecord;
import io.millrace.replication.shard.Shard;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.queue.QueueRecord;
import java.util.List;
import java.util.OptionalLong;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Lists the messages that were returned to a queue or are dead, from this broker's replica. Thread safe. */
public record QueueBrowser(QueueAdmin admin, RecordLoader loader) {
    /** @param record null: it was not requested, or cannot be read */
    public record Browsed(
            int partition, QueueRecord state, @Nullable LogRecord record) {}

    /** @param next where the next page begins; empty: there is none */
    public record Page(List<Browsed> messages, OptionalLong next) {}

    /**
     * Reads messages in offset order. A page with records is also limited in bytes, but has at least one message.
     *
     * @param isDead true: dead messages; false: those that are still to be delivered or settled
     */
    public CompletableFuture<Loaded<Page>> browse(
            Caller caller,
            String name,
            int partition,
            boolean isDead,
            long fromOffset,
            int limit,
            boolean withRecords) {
        if (withRecords) {
            caller.require(Operation.READ, Resource.queue(name));
        }
        Named known = admin.get(caller, name);
        Shard shard = admin.replica(known, partition);
        PartitionId id = new PartitionId(known.topic().id(), partition);
        UUID queue = known.queue().id();
        RecordSource source = new RecordSource(new Partitions.Place(known.topic(), id, shard), queue);
        return loader.load(source.place().resource(), memory -> {
            List<QueueRecord> rows = isDead
                    ? shard.queues().dead(id, queue, fromOffset, limit)
                    : shard.queues().goingOn(id, queue, fromOffset, limit);
            TreeSet<Long> offsets = new TreeSet<>();
            if (withRecords) {
                rows.forEach(row -> offsets.add(row.offset()));
            }
            RecordSource.Selected found = source.get(offsets, memory);
            List<Browsed> page = rows.stream()
                    .filter(row -> row.offset() < found.end())
                    .map(row -> new Browsed(
                            partition,
                            row.dated(shard.time()::date),
                            found.records().get(row.offset())))
                    .toList();
            boolean isLast = page.size() == rows.size() && rows.size() < limit;
            return new Page(
                    page,
                    isLast
                            ? OptionalLong.empty()
                            : OptionalLong.of(page.get(page.size() - 1).state().offset() + 1));
        });
    }
}
