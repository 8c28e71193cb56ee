package io.millrace.amqp.topology;

import io.millrace.amqp.queue.AmqpQueue;
import io.millrace.amqp.queue.Replies;
import io.millrace.amqp.wire.AmqpException;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Counts the consumers of each queue at this broker. It also keeps them from a queue with an exclusive one during a
 * leader change, when no leader can. Thread safe.
 */
final class Consumers {
    private final Map<UUID, Count> counts = new ConcurrentHashMap<>();

    private record Count(AmqpQueue queue, int consumers, boolean exclusive) {}

    /** @throws AmqpException if the new consumer, or one that is there, is exclusive */
    void add(AmqpQueue queue, boolean exclusive) {
        counts.compute(queue.entry().id(), (id, count) -> {
            if (count != null && (exclusive || count.exclusive())) {
                throw Replies.inExclusiveUse(queue.qualifiedName());
            }
            return new Count(queue, count == null ? 1 : count.consumers() + 1, exclusive);
        });
    }

    void remove(AmqpQueue queue) {
        counts.computeIfPresent(
                queue.entry().id(),
                (id, count) -> count.consumers() == 1 ? null : new Count(queue, count.consumers() - 1, false));
    }

    /** Returns the queues that have consumers. */
    List<AmqpQueue> queues() {
        return counts.values().stream().map(Count::queue).toList();
    }

    int of(UUID queue) {
        Count count = counts.get(queue);
        return count == null ? 0 : count.consumers();
    }
}
