package io.millrace.amqp.consume;

import io.millrace.amqp.queue.AmqpQueue;
import java.util.List;

/**
 * A snapshot of the consuming side of a channel.
 *
 * @param prefetch the limit of each new consumer; 0: none
 * @param globalPrefetch the limit of all consumers together; 0: none
 * @param uncommittedAcks the messages that the open transaction settles
 */
public record ChannelStatus(
        int prefetch, int globalPrefetch, int unacked, int uncommittedAcks, List<Consumer> consumers) {
    /** One consumer of the channel. */
    public record Consumer(
            String tag, AmqpQueue queue, boolean isAcked, int prefetch, int priority, boolean isExclusive) {}
}
