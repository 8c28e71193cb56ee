package io.millrace.broker.queue.source;

import io.millrace.broker.metadata.image.QueueEntry;
import io.millrace.record.KeyHash;
import io.millrace.record.LogRecord;
import io.millrace.record.ReservedHeaders;
import io.millrace.replication.state.queue.RecordFacts;
import java.util.Arrays;
import java.util.concurrent.TimeUnit;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * The conditions for delivering a record, from its key, its headers and the queue's settings.
 *
 * @param dueMicros the earliest delivery, in shard time; 0: at once
 */
public record MessageTerms(RecordFacts facts, long dueMicros) {
    /** The conditions of a record that cannot be read. */
    public static final MessageTerms NONE = new MessageTerms(RecordFacts.NONE, 0);

    /** The year 2200. Later timestamps would overflow in nanoseconds. */
    private static final long LAST_MILLIS = 7_258_118_400_000L;

    /** @param publishMillis returns the shard time from which a record's deadlines count; called only if it has any */
    static MessageTerms of(LogRecord record, QueueEntry.Settings settings, ToLongFunction<LogRecord> publishMillis) {
        Long key = settings.keyed() ? keyHash(record.key()) : null;
        long queueTtl = settings.limits().ttlMillis();
        if (record.headers().isEmpty() && queueTtl == 0) { // the common case
            return key == null ? NONE : new MessageTerms(new RecordFacts(key, 0, 0), 0);
        }
        long ttl =
                Math.min(ReservedHeaders.expiryMillis(0, record.headers()), queueTtl == 0 ? Long.MAX_VALUE : queueTtl);
        boolean isDelayed = ReservedHeaders.dueMillis(1, record.headers()) > 0;
        long start = ttl == Long.MAX_VALUE && !isDelayed ? 0 : Math.min(LAST_MILLIS, publishMillis.applyAsLong(record));
        long expiry = ttl == Long.MAX_VALUE ? 0 : TimeUnit.MILLISECONDS.toMicros(start + ttl);
        return new MessageTerms(
                new RecordFacts(key, ReservedHeaders.priority(record.headers()), expiry),
                TimeUnit.MILLISECONDS.toMicros(ReservedHeaders.dueMillis(start, record.headers())));
    }

    /**
     * Returns the hash of a key. Two keys with the same hash share a lane, which is harmless. Rows contain the hash, so
     * the function must never change.
     */
    static @Nullable public Long keyHash(byte @Nullable [] key) {
        return key == null ? null : ((long) KeyHash.murmur2(key) << 32) | (Arrays.hashCode(key) & 0xffff_ffffL);
    }
}
