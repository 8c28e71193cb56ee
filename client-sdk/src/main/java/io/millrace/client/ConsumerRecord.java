package io.millrace.client;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A record returned by a consumer. The caller owns the arrays.
 *
 * @param timestampMillis milliseconds since the epoch
 * @param leaderEpoch the epoch of the leader that appended the record
 */
public record ConsumerRecord(
        String topic,
        int partition,
        long offset,
        long timestampMillis,
        byte @Nullable [] key,
        byte @Nullable [] value,
        List<Header> headers,
        int leaderEpoch) {

    public TopicPartition topicPartition() {
        return new TopicPartition(topic, partition);
    }
}
