package io.millrace.amqp.queue;

import io.millrace.broker.core.Core;
import io.millrace.broker.forward.Forwarding;
import io.millrace.broker.forward.queue.ListenerQueues;
import io.millrace.broker.forward.queue.QueueRouter;
import io.millrace.broker.frontend.FrontEndContext;
import io.millrace.broker.leader.Retry;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.routing.Numbers;
import io.millrace.broker.metadata.routing.Router;
import io.millrace.broker.queue.QueueDispatch;
import io.millrace.broker.queue.worker.Delivery;
import io.millrace.broker.queue.worker.QueueReason;
import io.millrace.broker.queue.worker.QueueStats;
import io.millrace.broker.queue.worker.WorkerListener;
import io.millrace.broker.queue.worker.WorkerOptions;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import io.millrace.replication.state.PartitionId;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The operations of this listener on a queue. The core routes them to its leader. Thread safe. */
public final class QueueOperations {
    private static final Logger LOG = LoggerFactory.getLogger(QueueOperations.class);
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private final Core core;
    private final Router router;
    private final QueueRouter routes;
    private final ListenerQueues queues;

    public QueueOperations(Core core, FrontEndContext context) {
        this.core = core;
        this.router = context.router();
        this.routes = QueueRouter.of(core.queues(), context.forwarding());
        this.queues = new ListenerQueues(routes, core.appends(), core.queues().dispatch(), core.logins());
    }

    /** Returns the backoff of a new operation on the topic of a queue. */
    public Retry retry(Topic topic) {
        return router.retry(() -> routes.shard(topic, 0));
    }

    /** Whether a queue is being reassigned. Its leader may then lack consumers that are about to join again. */
    public boolean isMoving(AmqpQueue queue) {
        return core.partitions()
                .image()
                .layout()
                .isReassigning(new PartitionId(queue.topic().id(), 0));
    }

    /** Whether this broker leads a queue, or no leader is known. */
    public boolean isLedHere(AmqpQueue queue) {
        return routes.leader(queue.topic(), 0) == Forwarding.HERE;
    }

    /** Whether one of these shards stores a queue. */
    public boolean isInAny(AmqpQueue queue, Set<Integer> shards) {
        return shards.contains(routes.shard(queue.topic(), 0));
    }

    /** Whether this broker leads a queue and knows that. */
    public boolean isKnownLeader(AmqpQueue queue) {
        return core.partitions().routes().elsewhere(routes.shard(queue.topic(), 0), "") == null;
    }

    /** Appends a batch. The future fails with a {@link io.millrace.error.FaultException}. */
    public CompletableFuture<?> append(Topic topic, ByteBuffer batch, long deadlineNanos) {
        return queues.append(topic, batch, deadlineNanos);
    }

    /** Returns the leader of a queue, for its workers. */
    public QueueLeader workers(AmqpQueue queue) {
        return new QueueLeader() {
            @Override
            public int leader() {
                return routes.leader(queue.topic(), 0);
            }

            @Override
            public boolean hasLeader() {
                return routes.hasLeader(queue.topic(), 0);
            }

            @Override
            public void listen(Runnable listener) {
                core.partitions().listen(listener);
            }

            @Override
            public void unlisten(Runnable listener) {
                core.partitions().unlisten(listener);
            }

            @Override
            public Retry retry() {
                return QueueOperations.this.retry(queue.topic());
            }

            @Override
            public AmqpQueue current(AmqpQueue known) {
                return known.asOf(core.partitions().image());
            }

            @Override
            public boolean exists() {
                return QueueOperations.this.exists(queue);
            }

            @Override
            public QueueDispatch.Session join(int leader, UUID worker, WorkerOptions options, WorkerListener listener) {
                return queues.join(leader, queue.topic(), queue.name(), worker, options, listener);
            }
        };
    }

    /** Reports to the leader that a client uses the queue. The leader then also checks for expired messages. */
    public void use(AmqpQueue queue) {
        try {
            workers(queue)
                    .join(
                            routes.leader(queue.topic(), 0),
                            UUID.randomUUID(),
                            WorkerOptions.POLLING_LISTENER,
                            new IdleListener())
                    .left();
        } catch (FaultException e) {
            LOG.debug(
                    "Failed to refresh the idle timer of queue {} during a leader change; the new leader will restart the timer",
                    queue.name(),
                    e);
        }
    }

    /** A worker that takes no messages. */
    private static final class IdleListener implements WorkerListener {
        @Override
        public void deliver(long asOfPing, List<Delivery> deliveries) {}

        @Override
        public void drained() {}

        @Override
        public void moved() {}

        @Override
        public void end(Fault why) {}
    }

    /** Returns the counts of a queue at its leader. Blocks. */
    public QueueStats status(AmqpQueue queue) {
        return router.await(router.deadline(TIMEOUT), scope -> queues.status(scope, queue.topic(), queue.name()));
    }

    /** As {@link #status(AmqpQueue)}, but no thread waits for the leader. */
    public CompletableFuture<QueueStats> status(AmqpQueue queue, Executor steps) {
        return queues.status(router.scope(steps, TIMEOUT), queue.topic(), queue.name());
    }

    private CompletableFuture<QueueReason.Standing> explained(AmqpQueue queue) {
        return core.queues()
                .dispatch()
                .explain(ListenerQueues.caller(queue.topic().namespace()), queue.name(), Numbers.ALL)
                .thenApply(all -> all.get(0));
    }

    /** Returns what this broker knows of a queue's delivery. The future fails if the queue is being deleted. */
    public CompletableFuture<QueueReason.Standing> localState(AmqpQueue queue) {
        try {
            return explained(queue);
        } catch (FaultException e) {
            return CompletableFuture.failedFuture(Replies.noQueue(queue.qualifiedName()));
        }
    }

    /** Drops the messages that wait, and returns their number. Blocks. */
    public long purge(AmqpQueue queue) {
        return router.await(router.deadline(TIMEOUT), scope -> queues.purge(scope, queue.topic(), queue.name()));
    }

    public boolean exists(AmqpQueue queue) {
        return queues.exists(queue.topic(), queue.name());
    }

    /** Ends all calls to other brokers. */
    public void close() {
        queues.close();
    }
}
