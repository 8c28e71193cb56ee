package io.millrace.amqp.core;

import io.millrace.broker.access.Caller;
import io.millrace.broker.cluster.LeaderTable;
import io.millrace.broker.core.Core;
import io.millrace.broker.fetch.Fetches.StartPoint;
import io.millrace.broker.forward.RemoteQueues;
import io.millrace.broker.metadata.image.QueueEntry;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.routing.Numbers;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.name.Namespace;
import io.millrace.broker.queue.QueueDispatch;
import io.millrace.broker.queue.admin.QueueAdmin;
import io.millrace.broker.queue.admin.QueueHistory;
import io.millrace.broker.queue.worker.Delivery;
import io.millrace.broker.queue.worker.QueueReason;
import io.millrace.broker.queue.worker.WorkerListener;
import io.millrace.broker.queue.worker.WorkerOptions;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import io.millrace.replication.state.NewBatch;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reaches the leader of a queue, which is this broker or another one. Thread safe.
 *
 * @param others null: the broker is standalone
 * @param calls runs calls that block
 */
public record QueueRouter(Core core, @Nullable RemoteQueues others, Executor calls, LongSupplier nanos) {
    private static final Logger LOG = LoggerFactory.getLogger(QueueRouter.class);
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final Duration PAUSE = Duration.ofMillis(50);

    private int leader(Topic topic) {
        return others == null ? RemoteQueues.HERE : others.leader(topic);
    }

    /** Returns the caller for the core. The listener has checked the client's rights. */
    static Caller caller(Namespace namespace) {
        return Caller.anonymous("").in(namespace);
    }

    /** Whether this broker leads a queue, or no leader is known. */
    boolean isLedHere(AmqpQueue queue) {
        return leader(queue.topic()) == RemoteQueues.HERE;
    }

    /** Whether this broker leads a queue and knows that. */
    boolean isSurelyLedHere(AmqpQueue queue) {
        return core.partitions().routes().elsewhere(Partitions.shardOf(queue.topic(), 0), "") == null;
    }

    /** Appends a batch. The future fails with a {@link io.millrace.error.FaultException}. */
    CompletableFuture<?> append(Topic topic, ByteBuffer batch, long deadlineNanos) {
        int leader = leader(topic);
        return others == null || leader == RemoteQueues.HERE
                ? core.appends()
                        .append(
                                caller(topic.namespace()),
                                topic.id(),
                                topic.name(),
                                0,
                                batch,
                                NewBatch.ANY_END,
                                deadlineNanos)
                : others.append(leader, topic, batch, deadlineNanos);
    }

    /**
     * Returns the way of a queue's workers.
     *
     * @param isPolling they do not count as consumers
     */
    WorkerSessionProxy.Way workers(AmqpQueue queue, boolean isPolling) {
        return new WorkerSessionProxy.Way() {
            @Override
            public int leader() {
                return QueueRouter.this.leader(queue.topic());
            }

            @Override
            public boolean hasLeader() {
                return core.partitions()
                                .leader(Partitions.shardOf(queue.topic(), 0))
                                .broker()
                        != LeaderTable.UNKNOWN;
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
            public boolean exists() {
                return QueueRouter.this.exists(queue);
            }

            @Override
            public QueueDispatch.Session join(int leader, UUID worker, WorkerListener line) {
                if (!exists()) { // another queue may have its name by now
                    throw Fault.of(ErrorCode.UNKNOWN_QUEUE, queue.entry().resource(), "The queue was deleted.")
                            .asException();
                }
                return others == null || leader == RemoteQueues.HERE
                        ? core.queues()
                                .dispatch()
                                .join(
                                        caller(queue.topic().namespace()),
                                        queue.name(),
                                        worker,
                                        WorkerOptions.polling(isPolling),
                                        line)
                        : others.join(leader, queue.qualifiedName(), worker, isPolling, line);
            }
        };
    }

    /** Lets the leader know that a client uses the queue. The leader then also looks for messages that expire. */
    void use(AmqpQueue queue) {
        try {
            workers(queue, true)
                    .join(leader(queue.topic()), UUID.randomUUID(), new Visitor())
                    .left();
        } catch (FaultException e) {
            LOG.debug(
                    "The leader of queue {} is being replaced. The next one measures the time from its start",
                    queue.name(),
                    e);
        }
    }

    /** A worker that takes no messages. */
    private static final class Visitor implements WorkerListener {
        @Override
        public void deliver(long asOfPing, List<Delivery> deliveries) {}

        @Override
        public void drained() {}

        @Override
        public void moved() {}

        @Override
        public void end(Fault why) {}
    }

    /** Returns the state of a queue at its leader. Blocks. */
    RemoteQueues.Status status(AmqpQueue queue) {
        return atLeader(queue, (leader, deadline) -> {
            RemoteQueues.Status status = others == null || leader == RemoteQueues.HERE
                    ? statusHere(queue)
                    : others.status(leader, queue.qualifiedName(), deadline);
            if (status.reason() == QueueReason.LED_ELSEWHERE) {
                throw Fault.of(
                                ErrorCode.SHARD_UNAVAILABLE,
                                queue.entry().resource(),
                                "The queue has no leader at the moment. Try again.")
                        .asException();
            }
            return status;
        });
    }

    private RemoteQueues.Status statusHere(AmqpQueue queue) {
        QueueAdmin admin = core.queues().admin();
        QueueAdmin.Named named = new QueueAdmin.Named(queue.topic(), queue.entry());
        long pending = admin.standings(named).stream()
                .mapToLong(standing -> admin.pending(named, standing))
                .sum();
        QueueReason.Standing standing = explained(queue).join();
        return new RemoteQueues.Status(pending, standing.leased(), standing.consumers(), standing.reason());
    }

    private CompletableFuture<QueueReason.Standing> explained(AmqpQueue queue) {
        return core.queues()
                .dispatch()
                .explain(caller(queue.topic().namespace()), queue.name(), Numbers.ALL)
                .thenApply(all -> all.get(0));
    }

    /** Returns why a queue delivers nothing at the moment. The future fails if the queue is being deleted. */
    CompletableFuture<QueueReason> reason(AmqpQueue queue) {
        if (leader(queue.topic()) != RemoteQueues.HERE) {
            return CompletableFuture.completedFuture(queue)
                    .thenApplyAsync(any -> status(queue).reason(), calls);
        }
        return standingHere(queue).thenApply(QueueReason.Standing::reason);
    }

    /** Returns what this broker knows of a queue's delivery. The future fails if the queue is being deleted. */
    CompletableFuture<QueueReason.Standing> standingHere(AmqpQueue queue) {
        try {
            return explained(queue);
        } catch (FaultException e) {
            return CompletableFuture.failedFuture(Replies.noQueue(queue.qualifiedName()));
        }
    }

    /** Drops the messages that wait, and returns their number. Blocks. */
    long purge(AmqpQueue queue) {
        return atLeader(
                queue,
                (leader, deadline) -> others == null || leader == RemoteQueues.HERE
                        ? new QueueHistory(core.queues().admin())
                                .purge(
                                        caller(queue.topic().namespace()),
                                        queue.name(),
                                        -1,
                                        new StartPoint.AtEnd(),
                                        false,
                                        deadline)
                        : others.purge(leader, queue.qualifiedName(), deadline));
    }

    boolean exists(AmqpQueue queue) {
        Topic topic = core.partitions().image().topic(queue.topic().id());
        QueueEntry entry = topic == null ? null : topic.queues().get(queue.name());
        return entry != null && entry.state() == QueueEntry.State.LIVE;
    }

    private interface LeaderCall<T> {
        /** @param leader another broker, or {@link RemoteQueues#HERE} */
        T at(int leader, long deadlineNanos);
    }

    /** Repeats a call while the leader has no queue or partition yet, or is being replaced. Blocks. */
    private <T> T atLeader(AmqpQueue queue, LeaderCall<T> call) {
        long deadline = nanos.getAsLong() + TIMEOUT.toNanos();
        while (true) {
            try {
                return call.at(leader(queue.topic()), deadline);
            } catch (FaultException e) {
                boolean isPassing = e.fault().code().retry() != ErrorCode.Retry.NEVER
                        || e.fault().code() == ErrorCode.UNKNOWN_QUEUE
                        || e.fault().code() == ErrorCode.UNKNOWN_PARTITION;
                if (!isPassing || !exists(queue) || deadline - nanos.getAsLong() < 0) {
                    throw e;
                }
                LockSupport.parkNanos(PAUSE.toNanos());
            }
        }
    }
}
