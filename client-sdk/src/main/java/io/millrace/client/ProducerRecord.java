package io.millrace.client;

import io.millrace.record.ReservedHeaders;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A record to send. The arrays are not copied here but by {@link Producer#send}; when it has returned, the caller may
 * reuse them.
 *
 * @param partition {@code null}: the hash of the key determines it, as the topic's placement says; without a key, the
 *     producer chooses one
 * @param timestampMillis milliseconds since the epoch; {@code null}: the time of the send
 */
public record ProducerRecord(
        String topic,
        @Nullable Integer partition,
        @Nullable Long timestampMillis,
        byte @Nullable [] key,
        byte @Nullable [] value,
        List<Header> headers) {

    public static ProducerRecord of(String topic, byte @Nullable [] value) {
        return new ProducerRecord(topic, null, null, null, value, List.of());
    }

    public static ProducerRecord of(String topic, byte @Nullable [] key, byte @Nullable [] value) {
        return new ProducerRecord(topic, null, null, key, value, List.of());
    }

    /** Returns a copy of this record for the given partition. */
    public ProducerRecord toPartition(int chosen) {
        return new ProducerRecord(topic, chosen, timestampMillis, key, value, headers);
    }

    /** Returns a copy of this record with the given timestamp, in milliseconds since the epoch. */
    public ProducerRecord atTime(long millis) {
        return new ProducerRecord(topic, partition, millis, key, value, headers);
    }

    /** Returns a copy of this record in which these headers replace the existing ones. */
    public ProducerRecord withHeaders(List<Header> others) {
        return new ProducerRecord(topic, partition, timestampMillis, key, value, others);
    }

    /**
     * Returns a copy of this record with a message id, for deduplication. The id is sent as a header. In a topic with
     * {@code message.id.window.millis}, only the first record with an id is stored during that window. Each later one
     * is acknowledged with the offset of the first. Records without a key that have the same id are sent to the same
     * partition.
     */
    public ProducerRecord withMessageId(String id) {
        List<Header> more = new ArrayList<>(headers);
        more.add(new Header(ReservedHeaders.MESSAGE_ID, id.getBytes(StandardCharsets.UTF_8)));
        return withHeaders(more);
    }

    /**
     * Returns a copy of this record that work queues deliver only after this delay. The delay counts from the append,
     * or from a later timestamp of the record, and is at most 366 days. Consumers of the topic receive the record
     * immediately.
     */
    public ProducerRecord deliveredAfter(Duration delay) {
        if (delay.isNegative() || delay.toDays() > 366) {
            throw new IllegalArgumentException("a delay of " + delay);
        }
        return with(ReservedHeaders.DELAY_MILLIS, delay.toMillis());
    }

    /**
     * Returns a copy of this record with a priority from 0 to 31. Of the messages that are ready, work queues deliver
     * those with the highest priority first. Records without a priority have priority 0.
     */
    public ProducerRecord withPriority(int priority) {
        if (priority < 0 || priority > ReservedHeaders.HIGHEST_PRIORITY) {
            throw new IllegalArgumentException("a priority of " + priority);
        }
        return with(ReservedHeaders.PRIORITY, priority);
    }

    /**
     * Returns a copy of this record that work queues do not deliver after this time to live. It counts from the
     * append, or from a later timestamp of the record, and is at most 365 days. The topic keeps the record.
     */
    public ProducerRecord expiresAfter(Duration timeToLive) {
        if (timeToLive.isNegative() || timeToLive.toDays() > 365) {
            throw new IllegalArgumentException("a time to live of " + timeToLive);
        }
        return with(ReservedHeaders.TTL_MILLIS, timeToLive.toMillis());
    }

    private ProducerRecord with(String header, long number) {
        List<Header> more = new ArrayList<>(headers);
        more.add(Header.of(header, Long.toString(number)));
        return withHeaders(more);
    }
}
