package io.millrace.amqp.queue;

import io.millrace.broker.access.Caller;
import io.millrace.broker.cluster.LeaderTable;
import io.millrace.broker.core.Core;
import io.millrace.broker.forward.Forwarding;
import io.millrace.broker.frontend.FrontEndContext;
import io.millrace.broker.leader.Retry;
import io.millrace.broker.metadata.image.QueueEntry;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.routing.CallPolicy;
import io.millrace.broker.metadata.routing.CallTarget;
import io.millrace.broker.metadata.routing.Numbers;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.metadata.routing.Router;
import io.millrace.broker.metadata.routing.Waiting;
import io.millrace.broker.name.Namespace;
import io.millrace.broker.queue.QueueDispatch;
import io.millrace.broker.queue.worker.Delivery;
import io.millrace.broker.queue.worker.QueueReason;
import io.millrace.broker.queue.worker.QueueStats;
import io.millrace.broker.queue.worker.WorkerListener;
import io.millrace.broker.queue.worker.WorkerOptions;
import io.millrace.common.Faults;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import io.millrace.replication.state.NewBatch;
import io.millrace.replication.state.PartitionId;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.LongFunction;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs operations at the leader of a queue, which is this broker or another one. Thread safe. */
public final class QueueRouter {
    private static final Logger LOG = LoggerFactory.getLogger(QueueRouter.class);
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private final Core core;
    private final Router router;
    private final LongSupplier nanos;

    /** Null: the broker is standalone. */
    private final @Nullable RemoteQueues others;

    public QueueRouter(Core core, FrontEndContext context) {
        Forwarding forwarding = context.forwarding();
        this.core = core;
        this.router = context.router();
        this.nanos = context.nanos();
        this.others = forwarding == null ? null : new RemoteQueues(forwarding, core.partitions(), core.logins());
    }

    /** Returns the backoff of a new operation on the topic of a queue. */
    public Retry retry(Topic topic) {
        return router.retry(() -> shard(topic));
    }

    /** Returns the current shard of a queue's topic. */
    private int shard(Topic topic) {
        return Partitions.shardOf(Partitions.asOf(core.partitions().image(), topic), 0);
    }

    /** Whether a queue is being reassigned. Its leader may then lack consumers that are about to join again. */
    public boolean isMoving(AmqpQueue queue) {
        return core.partitions()
                .image()
                .layout()
                .isReassigning(new PartitionId(queue.topic().id(), 0));
    }

    private int leader(Topic topic) {
        return others == null ? Forwarding.HERE : others.leader(topic);
    }

    /** Returns the caller for the core. The listener has checked the client's rights. */
    public static Caller caller(Namespace namespace) {
        return Caller.anonymous("").in(namespace);
    }

    /** Whether this broker leads a queue, or no leader is known. */
    public boolean isLedHere(AmqpQueue queue) {
        return leader(queue.topic()) == Forwarding.HERE;
    }

    /** Whether this broker leads a queue and knows that. */
    public boolean isKnownLeader(AmqpQueue queue) {
        return core.partitions().routes().elsewhere(shard(queue.topic()), "") == null;
    }

    /** Appends a batch. The future fails with a {@link io.millrace.error.FaultException}. */
    public CompletableFuture<?> append(Topic topic, ByteBuffer batch, long deadlineNanos) {
        int leader = leader(topic);
        return leader == Forwarding.HERE
                ? core.appends()
                        .append(
                                caller(topic.namespace()),
                                topic.id(),
                                topic.name(),
                                0,
                                batch,
                                NewBatch.ANY_END,
                                deadlineNanos)
                : others().append(leader, topic, batch, deadlineNanos);
    }

    /** Returns the leader of a queue, for its workers. */
    public QueueLeader workers(AmqpQueue queue) {
        return new QueueLeader() {
            @Override
            public int leader() {
                return QueueRouter.this.leader(queue.topic());
            }

            @Override
            public boolean hasLeader() {
                return core.partitions().leader(shard(queue.topic())).broker() != LeaderTable.UNKNOWN;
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
                return QueueRouter.this.retry(queue.topic());
            }

            @Override
            public AmqpQueue current(AmqpQueue known) {
                return known.asOf(core.partitions().image());
            }

            @Override
            public boolean exists() {
                return QueueRouter.this.exists(queue);
            }

            @Override
            public QueueDispatch.Session join(int leader, UUID worker, WorkerOptions options, WorkerListener listener) {
                if (!exists()) { // another queue may have its name by now
                    throw deleted(queue);
                }
                return leader == Forwarding.HERE
                        ? core.queues()
                                .dispatch()
                                .join(caller(queue.topic().namespace()), queue.name(), worker, options, listener)
                        : others().join(leader, queue.qualifiedName(), worker, options, listener);
            }
        };
    }

    /** Reports to the leader that a client uses the queue. The leader then also checks for expired messages. */
    public void use(AmqpQueue queue) {
        try {
            workers(queue)
                    .join(leader(queue.topic()), UUID.randomUUID(), WorkerOptions.POLLING_LISTENER, new IdleListener())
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
        return atLeader(
                queue,
                deadline -> await(queue, core.queues().dispatch()::count, deadline),
                (broker, deadline) -> others().status(broker, queue.qualifiedName(), deadline));
    }

    private <T> T await(AmqpQueue queue, BiFunction<Caller, String, CompletableFuture<T>> call, long deadlineNanos) {
        return Waiting.await(
                call.apply(caller(queue.topic().namespace()), queue.name()),
                queue.entry().resource(),
                deadlineNanos,
                nanos);
    }

    private CompletableFuture<QueueReason.Standing> explained(AmqpQueue queue) {
        return core.queues()
                .dispatch()
                .explain(caller(queue.topic().namespace()), queue.name(), Numbers.ALL)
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
        return atLeader(
                queue,
                deadline -> await(queue, core.queues().dispatch()::purge, deadline),
                (broker, deadline) -> others().purge(broker, queue.qualifiedName(), deadline));
    }

    public boolean exists(AmqpQueue queue) {
        Topic topic = core.partitions().image().topic(queue.topic().id());
        QueueEntry entry = topic == null ? null : topic.queues().get(queue.name());
        return entry != null && entry.state() == QueueEntry.State.LIVE;
    }

    /** Retries a call while the leader changes, or has not created the queue or its partition yet. Blocks. */
    private <T> T atLeader(AmqpQueue queue, LongFunction<T> local, BiFunction<Integer, Long, T> remote) {
        long deadline = nanos.getAsLong() + TIMEOUT.toNanos();
        CallPolicy policy = CallPolicy.retrying(fault -> isTransient(fault.code()) && exists(queue));
        try {
            return router.await(
                    deadline,
                    scope -> router.atLeader(
                            scope,
                            CallTarget.partition(queue.topic(), 0),
                            policy,
                            leader -> scope.supply(() -> leader.isLocal()
                                    ? local.apply(deadline)
                                    : remote.apply(leader.broker(), deadline))));
        } catch (FaultException e) {
            throw exists(queue) ? e : deleted(queue);
        }
    }

    private static boolean isTransient(ErrorCode code) {
        return code.retry() != ErrorCode.Retry.NEVER
                || code == ErrorCode.UNKNOWN_QUEUE
                || code == ErrorCode.UNKNOWN_PARTITION;
    }

    private static FaultException deleted(AmqpQueue queue) {
        return Faults.failed(ErrorCode.UNKNOWN_QUEUE, queue.entry().resource(), "The queue was deleted.");
    }

    /** Ends all calls to other brokers. */
    public void close() {
        if (others != null) {
            others.close();
        }
    }

    private RemoteQueues others() {
        return Objects.requireNonNull(others, "a standalone broker cannot forward queue requests");
    }
}
