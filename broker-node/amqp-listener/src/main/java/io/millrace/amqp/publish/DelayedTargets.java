package io.millrace.amqp.publish;

import io.millrace.amqp.queue.AmqpQueue;
import io.millrace.broker.metadata.image.QueueEntry;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.replica.MetadataShard;
import io.millrace.broker.queue.source.StrictQueues;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Turns on the {@link StrictQueues#isIndexed index} of the queues that receive delayed messages. Without it, a leader
 * counts the messages that it has not read as ready. Thread safe.
 */
final class DelayedTargets {
    private static final Logger LOG = LoggerFactory.getLogger(DelayedTargets.class);

    private final MetadataShard metadata;
    private final Executor calls;
    private final Map<UUID, CompletableFuture<?>> changing = new ConcurrentHashMap<>();

    /** @param calls runs calls that block */
    DelayedTargets(MetadataShard metadata, Executor calls) {
        this.metadata = metadata;
        this.calls = calls;
    }

    /** Runs a task once a queue is indexed, or the attempt has failed. The next message repeats a failed attempt. */
    void afterIndexing(AmqpQueue queue, Runnable task) {
        if (!queue.isDeclared()
                || StrictQueues.isIndexed(queue.topic(), queue.entry().settings())) {
            task.run();
            return;
        }
        UUID id = queue.entry().id();
        CompletableFuture<?> change = changing.computeIfAbsent(
                id, any -> CompletableFuture.completedFuture(queue).thenAcceptAsync(this::index, calls));
        var unused = change.whenComplete((done, failure) -> {
            if (changing.remove(id, change) && failure != null) {
                LOG.warn(
                        "Failed to index queue {}, so its delayed messages may count as ready: {}",
                        queue.qualifiedName(),
                        failure.getMessage());
            }
            task.run();
        });
    }

    private void index(AmqpQueue queue) {
        Topic topic = metadata.image().topic(queue.topic().id());
        QueueEntry entry =
                topic == null ? null : topic.queueWithId(queue.entry().id());
        if (entry != null && entry.settings().lookAhead() < StrictQueues.FULL_LOOK_AHEAD) {
            metadata.topics()
                    .putQueue(
                            queue.topic().id(),
                            entry.withSettings(entry.settings().withLookAhead(StrictQueues.FULL_LOOK_AHEAD)));
        }
    }
}
