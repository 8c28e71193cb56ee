package io.millrace.amqp.topology;

import io.millrace.amqp.queue.AmqpQueue;
import io.millrace.amqp.queue.QueueOperations;
import io.millrace.broker.metadata.image.SelectedTopics;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.image.TopicChanges;
import io.millrace.broker.metadata.policy.QueueConfig;
import io.millrace.broker.metadata.replica.MetadataShard;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;

/**
 * Deletes auto-delete queues after their last consumer. The consumer's broker does that at once, before later declares
 * of the name. If that broker is lost, the queue's leader does: a mark in the metadata says that the queue has had a
 * consumer. Thread safe, but {@link #look} is called by one thread at a time.
 */
final class AutoDeletes {
    /** The mark, in the topic's stored settings. The name never changes. */
    private static final String CONSUMED = QueueConfig.CONSUMED;

    /** How long consumers have to join again, for example at a new leader. */
    private static final Duration PATIENCE = Duration.ofSeconds(30);

    private final MetadataShard metadata;
    private final AmqpQueues queues;
    private final QueueOperations operations;
    private final Consumers consumers;
    private final LongSupplier nanos;
    private final SelectedTopics marked =
            new SelectedTopics(topic -> topic.foreignConfig().containsKey(CONSUMED));

    /** When each marked queue that this broker leads was last seen with a consumer, by its id. */
    private final Map<UUID, Long> consumedNanos = new ConcurrentHashMap<>();

    AutoDeletes(
            MetadataShard metadata,
            AmqpQueues queues,
            QueueOperations operations,
            Consumers consumers,
            LongSupplier nanos) {
        this.metadata = metadata;
        this.queues = queues;
        this.operations = operations;
        this.consumers = consumers;
        this.nanos = nanos;
    }

    /** Notes a new consumer at this broker. */
    void joined(AmqpQueue queue) {
        if (queue.isAutoDelete() && !queue.declared().exclusive()) {
            queues.changeLater(queue, this::mark);
        }
    }

    /** Deletes a queue if the consumer that has ended at this broker was its last one. */
    CompletableFuture<?> left(AmqpQueue queue) {
        return queue.isAutoDelete() && !hasConsumersHere(queue)
                ? queues.deleteIf(queue, this::isSpent)
                : CompletableFuture.completedFuture(false);
    }

    /** Keeps a queue without consumers until it has had another one, since a client has declared it again. Blocks. */
    void renew(AmqpQueue queue) {
        if (isMarked(queue)) {
            alter(queue, Map.of(), Set.of(CONSUMED));
        }
    }

    private void mark(AmqpQueue queue) {
        if (lacksMark(queue)) {
            alter(queue, Map.of(CONSUMED, "true"), Set.of());
        }
    }

    private void alter(AmqpQueue queue, Map<String, String> set, Set<String> reset) {
        var _ = metadata.topics().alter(queue.topic().id(), new TopicChanges.Settings(Map.of(), Set.of(), set, reset));
    }

    private boolean isMarked(AmqpQueue queue) {
        Topic topic = metadata.image().topic(queue.topic().id());
        return topic != null && topic.foreignConfig().containsKey(CONSUMED);
    }

    /** An exclusive queue needs no mark, since it ends with its connection. */
    private boolean lacksMark(AmqpQueue queue) {
        return !queue.declared().exclusive() && !isMarked(queue);
    }

    private boolean hasConsumersHere(AmqpQueue queue) {
        return consumers.of(queue.entry().id()) > 0;
    }

    /** Blocks. The checks that need no call are last, so that they are the most recent. */
    private boolean isSpent(AmqpQueue queue) {
        return (queue.declared().exclusive()
                        || (!operations.isMoving(queue)
                                && operations.status(queue).consumers() == 0))
                && !hasConsumersHere(queue)
                && !lacksMark(queue);
    }

    /** Deletes the queues whose consumers are lost, and repeats marks that are missing. */
    void look() {
        for (AmqpQueue queue : consumers.queues()) {
            if (queue.isAutoDelete() && lacksMark(queue) && !queues.isChanging(queue)) {
                queues.changeLater(queue, now -> {
                    if (hasConsumersHere(now)) {
                        mark(now);
                    }
                });
            }
        }
        List<AmqpQueue> ledHere = AmqpQueue.of(marked.in(metadata.image().topics())).stream()
                .filter(queue -> operations.isKnownLeader(queue) && !hasConsumersHere(queue))
                .toList();
        consumedNanos
                .keySet()
                .retainAll(ledHere.stream().map(queue -> queue.entry().id()).collect(Collectors.toSet()));
        ledHere.forEach(this::look);
    }

    private void look(AmqpQueue queue) {
        UUID id = queue.entry().id();
        long since = consumedNanos.computeIfAbsent(id, any -> nanos.getAsLong());
        var _ = operations.localState(queue).thenAccept(standing -> {
            if (standing.consumers() > 0) {
                consumedNanos.replace(id, nanos.getAsLong());
            } else if (nanos.getAsLong() - since > PATIENCE.toNanos() && !queues.isChanging(queue)) {
                queues.deleteLater(queue, this::isSpent);
            }
        });
    }
}
