package io.millrace.client;

import io.millrace.record.ReservedHeaders;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A record to send. {@link Producer#send} copies the arrays, so they can be reused once it returns.
 *
 * @param partition the partition; if null, it is determined by the key and the topic's placement, or chosen by the
 *     producer if there is no key
 * @param timestampMillis milliseconds since the epoch; if null, the time of the send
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

    /**
     * Returns a copy of this record with its headers replaced. Its message id, delay, priority and time to live stay,
     * unless the new headers have their own.
     */
    public ProducerRecord withHeaders(List<Header> others) {
        List<Header> all = new ArrayList<>(others);
        for (Header own : headers) {
            if (ReservedHeaders.NAMES.contains(own.key())
                    && others.stream().noneMatch(other -> other.key().equals(own.key()))) {
                all.add(own);
            }
        }
        return new ProducerRecord(topic, partition, timestampMillis, key, value, all);
    }

    /**
     * Returns a copy of this record with a message id header, for deduplication. A topic with
     * {@code message.id.window.millis} stores only the first record with each id within that window, and acknowledges
     * duplicates with the first record's offset. Other topics refuse the record. Records with the same id and no key go to
     * the same partition.
     */
    public ProducerRecord withMessageId(String id) {
        return with(ReservedHeaders.MESSAGE_ID, id);
    }

    /**
     * Returns a copy of this record with a delivery delay for work queues, of at most 366 days. It counts from the
     * append time or the record timestamp, whichever is later. Consumers of the topic are not delayed.
     */
    public ProducerRecord deliveredAfter(Duration delay) {
        if (delay.isNegative() || delay.toDays() > 366) {
            throw new IllegalArgumentException("delay must be between 0 and 366 days, not " + delay);
        }
        return with(ReservedHeaders.DELAY_MILLIS, Long.toString(delay.toMillis()));
    }

    /**
     * Returns a copy of this record with a priority from 0 (the default) to 31. Work queues deliver ready messages with
     * the highest priority first.
     */
    public ProducerRecord withPriority(int priority) {
        if (priority < 0 || priority > ReservedHeaders.HIGHEST_PRIORITY) {
            throw new IllegalArgumentException("priority must be between 0 and 31, not " + priority);
        }
        return with(ReservedHeaders.PRIORITY, Integer.toString(priority));
    }

    /**
     * Returns a copy of this record with a time to live for work queues, of at most 365 days. It counts from the append
     * time or the record timestamp, whichever is later. An expired record stays in the topic.
     */
    public ProducerRecord expiresAfter(Duration timeToLive) {
        if (timeToLive.isNegative() || timeToLive.toDays() > 365) {
            throw new IllegalArgumentException("time to live must be between 0 and 365 days, not " + timeToLive);
        }
        return with(ReservedHeaders.TTL_MILLIS, Long.toString(timeToLive.toMillis()));
    }

    /** Replaces a header, because the broker reads only the first one with a name. */
    private ProducerRecord with(String header, String value) {
        List<Header> more = new ArrayList<>(headers);
        more.removeIf(each -> each.key().equals(header));
        more.add(Header.of(header, value));
        return withHeaders(more);
    }
}
