package io.millrace.broker.queue.source;

import io.millrace.broker.metadata.image.QueueEntry;
import io.millrace.broker.metadata.image.QueuePolicy;
import io.millrace.broker.metadata.image.Topic;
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

    /**
     * The rules of a queue.
     *
     * @param isStrict a delayed message enters the queue when it is due, and its time to live counts from then
     */
    record Rules(boolean keyed, long ttlMillis, int highestPriority, boolean isStrict) {
        static Rules of(Topic topic, QueueEntry.Settings settings) {
            boolean isExact = topic.queueConfig().isExact();
            long ttl = settings.limits().ttlMillis();
            return new Rules(
                    settings.keyed(),
                    // In the settings 0 means unlimited, so a time to live of 0 is stored as 1 ms.
                    ttl == 0 ? Long.MAX_VALUE : isExact && ttl == 1 ? 0 : ttl,
                    isExact ? QueuePolicy.HIGHEST_PRIORITY : ReservedHeaders.HIGHEST_PRIORITY,
                    StrictQueues.areOn(topic));
        }
    }

    /** @param publishMillis returns the shard time from which a record's deadlines count; called only if it has any */
    static MessageTerms of(LogRecord record, Rules rules, ToLongFunction<LogRecord> publishMillis) {
        Long key = rules.keyed() ? keyHash(record.key()) : null;
        if (record.headers().isEmpty() && rules.ttlMillis() == Long.MAX_VALUE) { // the common case
            return key == null ? NONE : new MessageTerms(new RecordFacts(key, 0, 0), 0);
        }
        long ttl = Math.min(ReservedHeaders.expiryMillis(0, record.headers()), rules.ttlMillis());
        boolean isDelayed = ReservedHeaders.dueMillis(1, record.headers()) > 0;
        long start = ttl == Long.MAX_VALUE && !isDelayed ? 0 : Math.min(LAST_MILLIS, publishMillis.applyAsLong(record));
        long due = ReservedHeaders.dueMillis(start, record.headers());
        long entered = rules.isStrict() ? Math.max(start, due) : start;
        long expiry = ttl == Long.MAX_VALUE ? 0 : TimeUnit.MILLISECONDS.toMicros(entered + ttl);
        return new MessageTerms(
                new RecordFacts(key, ReservedHeaders.priority(record.headers(), rules.highestPriority()), expiry),
                TimeUnit.MILLISECONDS.toMicros(due));
    }

    /**
     * Returns the hash of a key. Two keys with the same hash share a lane, which is harmless. Rows contain the hash, so
     * the function must never change.
     */
    static @Nullable public Long keyHash(byte @Nullable [] key) {
        return key == null ? null : ((long) KeyHash.murmur2(key) << 32) | (Arrays.hashCode(key) & 0xffff_ffffL);
    }
}
