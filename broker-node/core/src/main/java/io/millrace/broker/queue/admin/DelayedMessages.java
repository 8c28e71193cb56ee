package io.millrace.broker.queue.admin;

import io.millrace.broker.access.Caller;
import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import io.millrace.broker.metadata.image.QueueEntry;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.queue.admin.QueueAdmin.Named;
import io.millrace.broker.queue.source.Loaded;
import io.millrace.broker.queue.source.MessageTerms;
import io.millrace.broker.queue.source.RecordLoader;
import io.millrace.broker.queue.source.RecordSource;
import io.millrace.error.FaultException;
import io.millrace.protocol.Faults;
import io.millrace.record.LogRecord;
import io.millrace.replication.shard.Shard;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.ShardCommand.OnQueue;
import io.millrace.replication.state.queue.QueueChange;
import io.millrace.replication.state.queue.QueueChange.Delayed;
import io.millrace.replication.state.queue.QueueResult;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;

/**
 * Reschedules or cancels delayed messages on request of an operator. Thread safe; calls block for up to their deadline.
 */
public record DelayedMessages(QueueAdmin admin, RecordLoader loader) {

    /** Delivers a message after a delay from now, in place of its time. Faults: INVALID_REQUEST if it is too late. */
    public void postpone(
            Caller caller, String queue, int partition, long offset, long delayMillis, long deadlineNanos) {
        caller.change(Operation.ALTER, Resource.queue(queue))
                .with("postpone " + partition + "/" + offset + " by " + delayMillis + " ms")
                .run(() -> change(caller, queue, partition, offset, delayMillis, false, deadlineNanos));
    }

    /** Cancels the delivery of a message. Faults: INVALID_REQUEST if it is too late. */
    public void cancel(Caller caller, String queue, int partition, long offset, long deadlineNanos) {
        caller.change(Operation.ALTER, Resource.queue(queue))
                .with("cancel " + partition + "/" + offset)
                .run(() -> change(caller, queue, partition, offset, 0, true, deadlineNanos));
    }

    private void change(
            Caller caller,
            String queue,
            int partition,
            long offset,
            long delayMillis,
            boolean isCancelled,
            long deadlineNanos) {
        Named known = admin.changeable(caller, queue);
        Shard shard = admin.replica(known, partition);
        PartitionId id = new PartitionId(known.topic().id(), partition);
        RecordSource source = new RecordSource(
                new Partitions.Place(known.topic(), id, shard), known.queue().id());
        MessageTerms terms;
        try (Loaded<RecordSource.Selected> loaded = loader.await(
                source.place().resource(),
                memory -> source.get(new TreeSet<>(Set.of(offset)), memory),
                deadlineNanos,
                admin.nanos())) {
            LogRecord record = loaded.value().records().get(offset);
            if (record == null) {
                throw refused(queue, "There is no message at offset " + offset + " of partition " + partition + ".");
            }
            terms = source.terms(List.of(record), known.policy().settings()).get(0);
        }
        if (terms.dueMicros() == 0) {
            throw refused(queue, "The message at offset " + offset + " was not published with a delay.");
        }
        long dueMicros = isCancelled
                ? 0
                : TimeUnit.MILLISECONDS.toMicros(shard.time().clockReading().nowMillis() + delayMillis);
        QueueChange.Postpone postpone =
                new QueueChange.Postpone(new Delayed(offset, dueMicros, terms.facts()), terms.dueMicros(), isCancelled);
        QueueResult result = admin.execute(
                new OnQueue(id, known.queue().id(), postpone), known.queue().resource(), deadlineNanos);
        if (result instanceof QueueResult.Postponed done && done.state() != null) {
            throw refused(
                    queue,
                    "The message at offset " + offset + " can no longer be postponed or cancelled: it is already "
                            + done.state() + ".");
        }
    }

    private static FaultException refused(String queue, String message) {
        return Faults.invalid(QueueEntry.resource(queue), message);
    }
}
