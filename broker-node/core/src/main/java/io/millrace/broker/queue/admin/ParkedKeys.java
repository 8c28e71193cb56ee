package io.millrace.broker.queue.admin;

import com.google.protobuf.ByteString;
import io.millrace.broker.access.Caller;
import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import io.millrace.broker.metadata.image.QueueEntry;
import io.millrace.broker.queue.admin.QueueAdmin.Named;
import io.millrace.broker.queue.source.MessageTerms;
import io.millrace.error.FaultException;
import io.millrace.protocol.Faults;
import io.millrace.replication.shard.Shard;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.queue.ParkedKey;
import io.millrace.replication.state.queue.QueueChange;
import io.millrace.replication.state.queue.QueueResult;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Parks keys: the messages of a parked key are not delivered. All partitions store each parked key, since a producer
 * may have written the key to any of them. Thread safe; calls block for up to their deadline.
 */
public record ParkedKeys(QueueAdmin admin) {
    private static final int MOST = 1_000;
    private static final int LONGEST_KEY = 4_096;
    private static final int LONGEST_REASON = 1_000;

    /**
     * Returns the parked keys; none if this broker cannot read them. The status of the partitions then has the reason.
     */
    public List<ParkedKey> of(Named known) {
        PartitionId first = new PartitionId(known.topic().id(), 0);
        try {
            Shard shard = admin.replica(known, 0);
            return shard.queues().parked(first, known.queue().id()).values().stream()
                    .map(key ->
                            new ParkedKey(key.key(), key.reason(), shard.time().date(key.sinceMicros())))
                    .toList();
        } catch (FaultException e) {
            return List.of();
        }
    }

    /** Parks a key; false: it was parked before. */
    public boolean park(Caller caller, String queue, ByteString key, String reason, long deadlineNanos) {
        return caller.change(Operation.ALTER, Resource.queue(queue))
                .with("park a key")
                .get(() -> add(caller, queue, key, reason, deadlineNanos));
    }

    private boolean add(Caller caller, String queue, ByteString key, String reason, long deadlineNanos) {
        if (key.size() > LONGEST_KEY || reason.length() > LONGEST_REASON) {
            throw refused(queue, "The key must be at most 4,096 bytes, and the reason at most 1,000 characters.");
        }
        Named known = admin.changeable(caller, queue);
        if (of(known).size() >= MOST) {
            throw refused(queue, "A queue can have at most 1,000 parked keys. Pause the queue instead.");
        }
        return set(known, key, new ParkedKey(key, reason, 0), deadlineNanos);
    }

    /** Resumes the delivery of a key; false: it was not parked. */
    public boolean unpark(Caller caller, String queue, ByteString key, long deadlineNanos) {
        return caller.change(Operation.ALTER, Resource.queue(queue))
                .with("unpark a key")
                .get(() -> set(admin.changeable(caller, queue), key, null, deadlineNanos));
    }

    private boolean set(Named known, ByteString key, @Nullable ParkedKey parked, long deadlineNanos) {
        QueueEntry queue = known.queue();
        if (!queue.settings().keyed()) {
            throw refused(queue.name(), "Keys cannot be parked, because the queue is unordered and ignores keys.");
        }
        long hash = Objects.requireNonNull(MessageTerms.keyHash(key.toByteArray()));
        return admin.onShards(known.topic(), queue, new QueueChange.Park(hash, parked), deadlineNanos).stream()
                .anyMatch(result -> result instanceof QueueResult.Parked done && done.changed());
    }

    private static FaultException refused(String queue, String message) {
        return Faults.invalid(QueueEntry.resource(queue), message);
    }
}
