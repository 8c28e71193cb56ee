package io.millrace.broker.metadata.topic;

import com.google.common.util.concurrent.Uninterruptibles;
import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.DeadLetterRoute;
import io.millrace.broker.metadata.image.QueueEntry;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.replica.MetadataShard;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.metadata.routing.Route;
import io.millrace.broker.metadata.routing.ShardCommands;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import io.millrace.protocol.Faults;
import io.millrace.replication.state.ShardCommand.OnQueue;
import io.millrace.replication.state.queue.QueueChange;
import io.millrace.replication.state.queue.QueueResult;
import io.millrace.time.Backoff;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The deletion of a queue that has a dead-letter target. The queue becomes DRAINING, which frees its name and ends its
 * deliveries, while its dead letters are still copied. Each shard removes the queue's state only if it has no dead letter
 * at that place in its log, so no race or crash loses one. The leader of the metadata completes what a request leaves.
 *
 * <p>Used by one thread at a time; methods block unless they return a future.
 */
public final class QueueDrain {
    /** How long a request waits if the drain can continue without it. */
    public static final Duration WAIT = Duration.ofSeconds(5);

    /** How long a request waits if it has to delete the topic afterwards. */
    public static final Duration TOPIC_WAIT = Duration.ofSeconds(10);

    private static final Logger LOG = LoggerFactory.getLogger(QueueDrain.class);
    private static final Backoff BACKOFF = Backoff.of(Duration.ofMillis(20), Duration.ofMillis(500));

    private final MetadataShard metadata;
    private final ShardCommands commands;
    private final LongSupplier nanos;
    private final Topic topic;
    private final long beginNanos;
    private QueueEntry queue;
    private long pauseNanos;

    /** Why the queue has not drained at the last attempt; null: it has. */
    private @Nullable Fault obstacle;

    public QueueDrain(
            MetadataShard metadata, ShardCommands commands, LongSupplier nanos, Topic topic, QueueEntry queue) {
        this.metadata = metadata;
        this.commands = commands;
        this.nanos = nanos;
        this.topic = topic;
        this.queue = queue;
        this.beginNanos = nanos.getAsLong();
    }

    /** Whether a queue may have dead letters to forward. It has none for a dead-letter topic that was deleted. */
    public static boolean isNeeded(ClusterImage image, Topic topic, QueueEntry queue) {
        String name = queue.settings().deadLetterTopic();
        Topic target = name.isEmpty() ? null : image.topic(topic.namespace().qualify(name));
        return topic.state() == Topic.State.LIVE
                && (queue.isActive() || queue.isDraining())
                && ((target != null && target.state() == Topic.State.LIVE) || DeadLetterRoute.of(topic, queue) != null);
    }

    /** @param keepsTopic false: the topic is deleted when the queue has drained */
    @CanIgnoreReturnValue
    public QueueDrain begin(boolean keepsTopic) {
        metadata.topics().drainQueue(topic.id(), queue.id(), keepsTopic);
        return this;
    }

    /** Waits until the queue has drained, for at most some time since the start, and most of the time to a deadline. */
    public void await(Duration patience, long deadlineNanos) {
        long endNanos = beginNanos + Math.min(patience.toNanos(), (deadlineNanos - beginNanos) / 4 * 3);
        do {
            Uninterruptibles.sleepUninterruptibly(Duration.ofNanos(pauseNanos));
        } while (continues(endNanos, deadlineNanos));
    }

    /** Waits for at most {@link #WAIT}. It holds no thread between its attempts, since the copies need the same threads. */
    public CompletableFuture<Boolean> awaitAsync(Executor calls) {
        long endNanos = beginNanos + WAIT.toNanos();
        return CompletableFuture.supplyAsync(
                        () -> continues(endNanos, nanos.getAsLong() + WAIT.toNanos()),
                        CompletableFuture.delayedExecutor(pauseNanos, TimeUnit.NANOSECONDS, calls))
                .thenCompose(continues -> continues ? awaitAsync(calls) : CompletableFuture.completedFuture(true));
    }

    private boolean continues(long endNanos, long deadlineNanos) {
        pauseNanos = BACKOFF.after(pauseNanos);
        try {
            long left = advance(deadlineNanos);
            obstacle = left == 0
                    ? null
                    : Fault.of(
                            ErrorCode.QUEUE_NOT_EMPTY,
                            queue.resource(),
                            "Its target has not taken " + left + " dead letter(s) yet.");
        } catch (FaultException e) {
            obstacle = e.fault();
        }
        if (obstacle != null && nanos.getAsLong() - endNanos >= 0) {
            LOG.warn(
                    "Queue {} is being deleted, and keeps its dead letters as queue {}. {}",
                    topic.namespace().qualify(queue.sourceName()),
                    queue.name(),
                    obstacle.message());
            return false;
        }
        return obstacle != null;
    }

    /** Fails if a wait has left the queue, whose topic therefore has to stay. */
    public void requireDrained() {
        if (obstacle != null) {
            throw Faults.failed(
                    obstacle.code(),
                    topic.resource(),
                    "The topic was not deleted, because its deleted queue " + queue.sourceName()
                            + " is still forwarding dead letters. " + obstacle.message()
                            + " Try again, or discard them with: millrace queue delete --force " + queue.name());
        }
    }

    /** Removes the queue if it has drained. Returns the number of its dead letters. */
    public long advance(long deadlineNanos) {
        Topic now = metadata.image().topic(topic.id());
        QueueEntry entry = now == null ? null : now.queueWithId(queue.id());
        if (now == null || entry == null || now.state() != Topic.State.LIVE) {
            return 0;
        }
        queue = entry;
        if (now.isGrowing() || !entry.isDeleted()) {
            throw Faults.failed(
                    ErrorCode.TOPIC_NOT_READY, topic.resource(), "Another change of the topic is in progress.");
        }
        long left = commands.router().run(deadlineNanos, image -> detach(image, deadlineNanos));
        if (left == 0) {
            metadata.topics().removeQueue(topic.id(), queue.id());
        }
        return left;
    }

    private long detach(ClusterImage image, long deadlineNanos) {
        OnQueue command = new OnQueue(topic.id(), OnQueue.ALL, queue.id(), new QueueChange.Detach(true));
        long left = 0;
        for (int shard : Partitions.asOf(image, topic).shards()) {
            QueueResult result = commands.execute(new Route(shard, image), command, queue.resource(), deadlineNanos)
                    .result();
            left += result instanceof QueueResult.DeadLeft dead ? dead.records() : 0;
        }
        return left;
    }
}
