package io.millrace.client;

import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * A key that a {@link Subscription} has suspended because one of its records failed permanently. The committed offset
 * does not advance past that record.
 *
 * @param offset the offset of the failed record, at which a {@link Consumer} can read it
 * @param key the key, or null for a single record without a key, or for a partition that is handled in order
 * @param attempts the number of attempts
 * @param error the last error
 * @param waiting the number of later records with this key that have been read
 */
public record ParkedKey(
        TopicPartition topicPartition,
        long offset,
        byte @Nullable [] key,
        int attempts,
        String error,
        Instant since,
        int waiting) {}
