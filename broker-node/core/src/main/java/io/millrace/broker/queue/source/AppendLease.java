package io.millrace.broker.queue.source;

import io.millrace.broker.metadata.routing.Partitions.Place;
import io.millrace.replication.state.ShardCommand;
import io.millrace.replication.state.queue.FirstLeases;
import io.millrace.replication.state.queue.OffsetRuns;
import io.millrace.replication.state.queue.QueueChange;
import io.millrace.replication.state.queue.QueueResult;
import io.millrace.replication.write.AttachedCommands.Attachment;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Leases records in the log entry that appends them, so that a waiting consumer gets them after one commit. Records that
 * are not dispatched at once stay ready, and get an ordinary lease later. Used on the queues' thread.
 */
public final class AppendLease {
    /** How long after its commit the lease may be used. It is running meanwhile. */
    private static final long FRESH_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private final Place place;
    private final UUID queue;
    private final long term;
    private final FeedLog log;
    private final LongSupplier nanos;
    private final LongConsumer onResult;
    private @Nullable Attachment attachment;
    private long from = -1;

    /** The end of the leased records; at most {@link #from}: there are none. */
    private long to = -1;

    private long committedNanos;
    private long purgedMicros;

    /** Whether the append at {@link #from} has come. */
    private boolean isUsedUp;

    /** Read on the shard writer's thread. */
    private volatile int credit;

    /** @param onResult called with the end of the leased records; 0: none were leased */
    public AppendLease(Place place, UUID queue, long term, FeedLog log, LongSupplier nanos, LongConsumer onResult) {
        this.place = place;
        this.queue = queue;
        this.term = term;
        this.log = log;
        this.nanos = nanos;
        this.onResult = onResult;
    }

    /**
     * Requests the lease of the next append, if that begins at an offset. No earlier record may be ready.
     *
     * @param messages the maximum number of records; positive
     * @param horizon the queue's horizon before the lease
     */
    public void request(long offset, int messages, long horizon) {
        credit = messages;
        if (offset != from) {
            withdraw();
        }
        if (attachment != null || (isUsedUp && offset < Math.max(from + 1, to))) {
            return;
        }
        from = offset;
        to = offset;
        isUsedUp = false;
        AtomicLong end = new AtomicLong();
        Attachment attached = place.shard().attachments().attach(place.id(), term, offset, appendEnd -> {
            end.set(Math.min(appendEnd, offset + credit));
            return command(offset, end.get(), horizon);
        });
        attachment = attached;
        if (attached != null) {
            log.await(attached.result(), result -> leased(end.get(), (QueueResult.Leased) result), fault -> ended(0));
        }
    }

    private ShardCommand<?> command(long offset, long end, long horizon) {
        OffsetRuns first = new OffsetRuns();
        first.add(offset, end);
        QueueChange lease =
                new QueueChange.Lease(end, List.of(), List.of(), List.of(), new FirstLeases(horizon, first));
        return new ShardCommand.OnQueue(place.id(), queue, lease);
    }

    private void leased(long end, QueueResult.Leased result) {
        to = end;
        committedNanos = nanos.getAsLong();
        purgedMicros = result.purgedMicros();
        ended(end);
    }

    private void ended(long end) {
        attachment = null;
        isUsedUp = true;
        onResult.accept(end);
    }

    /** Withdraws the request, unless its append has come. */
    public void withdraw() {
        if (attachment != null && attachment.withdraw()) {
            attachment = null;
        }
    }

    /** Whether a request has no result yet, although a scan has read its records. */
    public boolean isLate(long cursor) {
        return attachment != null && cursor > from;
    }

    /** Whether a scan at this offset has yet to read leased records. */
    public boolean isUnread(long cursor) {
        return cursor < to;
    }

    /** Whether records may be leased that a scan at this offset has not read. */
    public boolean isOpen(long cursor) {
        return attachment != null || isUnread(cursor);
    }

    /** Whether a record's first delivery needs no further write, given the last known purge. */
    public boolean covers(long offset, long knownPurgedMicros) {
        return offset >= from
                && offset < to
                && purgedMicros == knownPurgedMicros
                && nanos.getAsLong() - committedNanos <= FRESH_NANOS;
    }
}
