package io.millrace.client;

import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Messages of a queue, by partition and offset.
 *
 * @param next where the next page starts; null at the end
 */
public record MessagePage(List<Entry> messages, @Nullable Position next) {
    public MessagePage {
        messages = List.copyOf(messages);
    }

    /** A place in a queue. */
    public record Position(int partition, long offset) {
        public static final Position START = new Position(0, 0);
    }

    /**
     * One message.
     *
     * @param deaths the history of a dead letter, the latest first
     * @param holder the client that has an unacked message, if known
     * @param unackedMillis the time since an unacked message was delivered
     */
    public record Entry(
            BrowsedMessage browsed, List<Death> deaths, QueueConsumers.@Nullable Client holder, long unackedMillis) {
        public Entry {
            deaths = List.copyOf(deaths);
        }

        static Entry of(String topic, io.millrace.v1.BrowsedMessage wire) {
            return new Entry(
                    Queues.browsed(topic, wire),
                    wire.getDeathsList().stream()
                            .map(one -> new Death(
                                    one.getQueue(),
                                    one.getReason(),
                                    one.getCount(),
                                    Instant.ofEpochMilli(one.getTimeMillis())))
                            .toList(),
                    wire.hasHolder() ? QueueConsumers.Client.of(wire.getHolder()) : null,
                    wire.getUnackedMillis());
        }
    }

    /** Where, why and how often a message was dead-lettered. */
    public record Death(String queue, String reason, long count, Instant time) {}
}
