package io.millrace.amqp.topology;

import io.millrace.amqp.queue.AmqpQueue;
import io.millrace.amqp.queue.QueueOperations;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.SelectedTopics;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.queue.worker.QueueReason;
import io.millrace.broker.settings.DeletionPause;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;

/**
 * Deletes the queues that have an expiry and that no client uses. The leader of a queue measures the time, which begins
 * again with a new leader, with another expiry, and after a {@link DeletionPause}. {@link #look} is called by one thread
 * at a time.
 */
public final class UnusedQueues {
    private final Partitions partitions;
    private final AmqpQueues queues;
    private final QueueOperations operations;
    private final DeletionPause pause;
    private final LongSupplier nanos;

    /** When each queue was used last, by its id. */
    private final Map<UUID, Use> used = new ConcurrentHashMap<>();

    private final SelectedTopics expiring = new SelectedTopics(topic -> AmqpQueue.of(List.of(topic)).stream()
            .anyMatch(queue -> queue.policy().expiresMillis() > 0));

    private record Use(long nanos, long expiresMillis) {}

    public UnusedQueues(
            Partitions partitions,
            AmqpQueues queues,
            QueueOperations operations,
            DeletionPause pause,
            LongSupplier nanos) {
        this.partitions = partitions;
        this.queues = queues;
        this.operations = operations;
        this.pause = pause;
        this.nanos = nanos;
    }

    /** Notes that a client uses a queue. Any thread. */
    public void used(UUID queue) {
        used.computeIfPresent(queue, (id, before) -> new Use(nanos.getAsLong(), before.expiresMillis()));
    }

    /** Deletes the queues that are due. */
    public void look() {
        ClusterImage image = partitions.image();
        if (pause.appliesTo(image)) {
            used.clear();
            return;
        }
        List<AmqpQueue> ledHere = AmqpQueue.of(expiring.in(image.topics())).stream()
                .filter(queue -> queue.policy().expiresMillis() > 0 && operations.isLedHere(queue))
                .toList();
        used.keySet()
                .retainAll(ledHere.stream().map(queue -> queue.entry().id()).collect(Collectors.toSet()));
        ledHere.forEach(this::look);
    }

    private void look(AmqpQueue queue) {
        UUID id = queue.entry().id();
        long expiresMillis = queue.policy().expiresMillis();
        Use last = used.compute(
                id,
                (any, known) -> known != null && known.expiresMillis() == expiresMillis
                        ? known
                        : new Use(nanos.getAsLong(), expiresMillis));
        var _ = operations.localState(queue).thenAccept(state -> {
            if (state.reason() != QueueReason.NO_WORKERS) {
                used(id);
            } else if (nanos.getAsLong() - last.nanos() > TimeUnit.MILLISECONDS.toNanos(expiresMillis)
                    && !queues.isChanging(queue)) {
                queues.deleteLater(
                        queue,
                        now -> used.getOrDefault(id, last).equals(last)
                                && now.policy().expiresMillis() == expiresMillis);
            }
        });
    }
}
