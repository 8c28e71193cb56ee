package io.millrace.amqp.publish;

import io.millrace.amqp.queue.AmqpQueue;
import io.millrace.broker.metadata.image.QueueEntry;
import io.millrace.broker.metadata.image.QueuePolicy;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.replica.MetadataShard;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Turns on the {@link QueuePolicy#isIndexed index} of a queue at its first delayed or urgent message. Without it, a leader
 * takes the messages that it has not read as ready and of normal priority. Thread safe.
 */
final class LazyIndexes {
    private static final Logger LOG = LoggerFactory.getLogger(LazyIndexes.class);

    private final MetadataShard metadata;
    private final Executor calls;
    private final Map<UUID, CompletableFuture<?>> changing = new ConcurrentHashMap<>();

    /** @param calls runs calls that block */
    LazyIndexes(MetadataShard metadata, Executor calls) {
        this.metadata = metadata;
        this.calls = calls;
    }

    /** Runs a task once a queue is indexed, or the attempt has failed. The next message repeats a failed attempt. */
    void afterIndexing(AmqpQueue queue, Runnable task) {
        if (!queue.isDeclared() || queue.policy().isIndexed()) {
            task.run();
            return;
        }
        UUID id = queue.entry().id();
        CompletableFuture<?> change = changing.computeIfAbsent(
                id, any -> CompletableFuture.completedFuture(queue).thenAcceptAsync(this::index, calls));
        var _ = change.whenComplete((done, failure) -> {
            if (changing.remove(id, change) && failure != null) {
                LOG.warn(
                        "Failed to index queue {}, so delayed messages may count as ready, and urgent ones may wait: {}",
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
        if (entry != null && !entry.settings().equals(QueuePolicy.indexed(entry.settings()))) {
            metadata.topics().putQueue(queue.topic().id(), entry.withSettings(QueuePolicy.indexed(entry.settings())));
        }
    }
}
