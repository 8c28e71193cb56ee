package io.millrace.client;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A message delivered to a worker. The caller owns the arrays.
 *
 * @param attempt the number of deliveries, including this one
 * @param failures the number of failures and expired leases
 * @param timestampMillis milliseconds since the epoch
 * @param lastReason the reason given when it was last requeued, or empty
 */
public record QueueMessage(
        String topic,
        int partition,
        long offset,
        int attempt,
        int failures,
        long timestampMillis,
        byte @Nullable [] key,
        byte @Nullable [] value,
        List<Header> headers,
        String lastReason) {

    public TopicPartition topicPartition() {
        return new TopicPartition(topic, partition);
    }
}
