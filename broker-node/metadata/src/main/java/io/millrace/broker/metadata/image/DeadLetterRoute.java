package io.millrace.broker.metadata.image;

import org.jspecify.annotations.Nullable;

/**
 * Where the dead messages of an AMQP queue go.
 *
 * @param key null: they keep their own routing keys
 * @param keepsLetters a letter that no queue takes stays, and is tried again
 * @param isFormer a change of policies has removed the route, so it is only for messages that died before
 */
public record DeadLetterRoute(String exchange, @Nullable String key, boolean keepsLetters, boolean isFormer) {
    /** Returns the route in force, or else the former one; null: there is neither. */
    public static @Nullable DeadLetterRoute of(Topic topic, QueueEntry queue) {
        QueuePolicy policy = QueuePolicy.of(topic, queue);
        String exchange = policy.deadLetterExchange();
        if (exchange != null) {
            return new DeadLetterRoute(exchange, policy.deadLetterKey(), policy.isAtLeastOnce(), false);
        }
        String former = topic.queueConfig().formerExchange();
        return former == null || !queue.equals(QueuePolicy.declaredQueue(topic))
                ? null
                : new DeadLetterRoute(former, topic.queueConfig().formerKey(), true, true);
    }

    public static boolean hasFormer(Topic topic) {
        return topic.queueConfig().formerExchange() != null;
    }

    /** Returns a topic whose policies have changed, with the route that its queue has lost by that. */
    static Topic carriedOver(Topic before, Topic after, QueueEntry queue) {
        DeadLetterRoute earlier = of(before, queue);
        if (earlier == null) {
            return after;
        }
        boolean isLost = QueuePolicy.of(after, queue).deadLetterExchange() == null;
        return after.withQueueConfig(
                isLost
                        ? after.queueConfig().withFormerRoute(earlier.exchange, earlier.key)
                        : after.queueConfig().withFormerRoute(null, null));
    }
}
