package io.millrace.broker.metadata.image;

import io.millrace.broker.metadata.policy.PolicyKey;
import org.jspecify.annotations.Nullable;

/**
 * Limits for the messages of a queue that wait for their first worker.
 *
 * @param ttlMillis maximum time after its timestamp at which a message is delivered; 0: unlimited
 * @param maxMessages maximum number of waiting messages of a partition; 0: unlimited
 * @param maxBytes approximate maximum size of the waiting messages of a partition; 0: unlimited
 * @param discard messages beyond the limits are discarded; else they are kept with the dead messages
 */
public record QueueLimits(long ttlMillis, long maxMessages, long maxBytes, boolean discard) {
    public static final QueueLimits NONE = new QueueLimits(0, 0, 0, false);

    /** The maximum time to live: 10 years. */
    public static final long LONGEST_MILLIS = PolicyKey.LONGEST_MILLIS;

    /** Whether any limit is set. */
    public boolean areSet() {
        return ttlMillis > 0 || isLengthSet();
    }

    public boolean isLengthSet() {
        return maxMessages > 0 || maxBytes > 0;
    }

    /**
     * Returns the maximum number of waiting messages of a partition.
     *
     * @param records that the partition stores, in {@code bytes}: their mean is taken as the size of each message
     */
    public long length(long records, long bytes) {
        long most = maxMessages == 0 ? Long.MAX_VALUE : maxMessages;
        return maxBytes == 0 || records == 0 ? most : Math.min(most, maxBytes / Math.max(1, bytes / records));
    }

    /** Returns why the limits are invalid, as a sentence; null: they are valid. */
    public @Nullable String problem() {
        if (ttlMillis < 0 || ttlMillis > LONGEST_MILLIS) {
            return "ttl_millis must be between 0 (no expiry) and 3,650 days.";
        }
        return maxMessages < 0 || maxBytes < 0
                ? "max_messages and max_bytes must not be negative; 0 means unlimited."
                : null;
    }
}
