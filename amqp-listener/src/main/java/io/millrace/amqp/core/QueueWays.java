package io.millrace.amqp.core;

import io.millrace.broker.access.Caller;
import io.millrace.broker.core.Core;
import io.millrace.broker.fetch.Fetches.StartPoint;
import io.millrace.broker.forward.RemoteQueues;
import io.millrace.broker.metadata.image.QueueEntry;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.routing.Numbers;
import io.millrace.broker.queue.QueueDispatch;
import io.millrace.broker.queue.admin.QueueAdmin;
import io.millrace.broker.queue.admin.QueueHistory;
import io.millrace.broker.queue.worker.Delivery;
import io.millrace.broker.queue.worker.QueueReason;
import io.millrace.broker.queue.worker.WorkerLine;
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
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reaches the leader of a queue, which is this broker or another one. Thread safe.
 *
 * @param others null: the broker is standalone
 * @param calls runs calls that block
 */
public record QueueWays(Core core, @Nullable RemoteQueues others, Executor calls, LongSupplier nanos) {
    private static final Logger LOG = LoggerFactory.getLogger(QueueWays.class);
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final Duration PAUSE = Duration.ofMillis(50);

    private int leader(Topic topic) {
        return others == null ? RemoteQueues.HERE : others.leader(topic);
    }

    /** Whether this broker leads a queue, or no leader is known. */
    boolean isLedHere(AmqpQueue queue) {
        return leader(queue.topic()) == RemoteQueues.HERE;
    }

    /** Appends a batch. The future fails with a {@link io.millrace.error.FaultException}. */
    CompletableFuture<?> append(Topic topic, ByteBuffer batch, long deadlineNanos) {
        int leader = leader(topic);
        return others == null || leader == RemoteQueues.HERE
                ? core.appends()
                        .append(
                                Caller.anonymous(""),
                                topic.id(),
                                topic.name(),
                                0,
                                batch,
                                NewBatch.ANY_END,
                                deadlineNanos)
                : others.append(leader, topic, batch, deadlineNanos);
    }

    /** Returns the way of a queue's workers. */
    LedSession.Way workers(AmqpQueue queue) {
        return new LedSession.Way() {
            @Override
            public int leader() {
                return QueueWays.this.leader(queue.topic());
            }

            @Override
            public boolean exists() {
                return QueueWays.this.exists(queue);
            }

            @Override
            public QueueDispatch.Session join(int leader, UUID worker, WorkerLine line) {
                return others == null || leader == RemoteQueues.HERE
                        ? core.queues().dispatch().join(Caller.anonymous(""), queue.name(), worker, line)
                        : others.join(leader, queue.name(), worker, line);
            }
        };
    }

    /** Lets the leader know that a client uses the queue. */
    void use(AmqpQueue queue) {
        try {
            workers(queue)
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
    private static final class Visitor implements WorkerLine {
        @Override
        public void deliver(long asOfPing, List<Delivery> deliveries) {}

        @Override
        public void drained() {}

        @Override
        public void moved() {}

        @Override
        public void end(Fault why) {}
    }

    /** Returns the state of a queue. Blocks. */
    RemoteQueues.Status status(AmqpQueue queue) {
        int leader = leader(queue.topic());
        if (others != null && leader != RemoteQueues.HERE) {
            return atLeader(queue, () -> others.status(leader(queue.topic()), queue.name(), deadline()));
        }
        QueueAdmin admin = core.queues().admin();
        QueueAdmin.Named named = new QueueAdmin.Named(queue.topic(), queue.entry());
        long pending = admin.standings(named).stream()
                .mapToLong(standing -> admin.pending(named, standing))
                .sum();
        QueueReason.Standing standing = explained(queue).join();
        return new RemoteQueues.Status(pending, standing.leased(), standing.reason());
    }

    private CompletableFuture<QueueReason.Standing> explained(AmqpQueue queue) {
        return core.queues()
                .dispatch()
                .explain(Caller.anonymous(""), queue.name(), Numbers.ALL)
                .thenApply(all -> all.get(0));
    }

    /** Returns why a queue delivers nothing at the moment. The future fails if the queue is being deleted. */
    CompletableFuture<QueueReason> reason(AmqpQueue queue) {
        if (leader(queue.topic()) != RemoteQueues.HERE) {
            return CompletableFuture.completedFuture(queue)
                    .thenApplyAsync(any -> status(queue).reason(), calls);
        }
        try {
            return explained(queue).thenApply(QueueReason.Standing::reason);
        } catch (FaultException e) {
            return CompletableFuture.failedFuture(Replies.noQueue(queue.name()));
        }
    }

    /** Drops the messages that wait, and returns their number. Blocks. */
    long purge(AmqpQueue queue) {
        int leader = leader(queue.topic());
        return others == null || leader == RemoteQueues.HERE
                ? new QueueHistory(core.queues().admin())
                        .purge(Caller.anonymous(""), queue.name(), -1, new StartPoint.AtEnd(), false, deadline())
                : atLeader(queue, () -> others.purge(leader(queue.topic()), queue.name(), deadline()));
    }

    boolean exists(AmqpQueue queue) {
        Topic topic = core.partitions().image().topic(queue.topic().id());
        QueueEntry entry = topic == null ? null : topic.queues().get(queue.name());
        return entry != null && entry.state() == QueueEntry.State.LIVE;
    }

    /** Repeats a call while the leader does not know the queue yet, or is being replaced. Blocks. */
    private <T> T atLeader(AmqpQueue queue, Supplier<T> call) {
        long deadline = nanos.getAsLong() + TIMEOUT.toNanos();
        while (true) {
            try {
                return call.get();
            } catch (FaultException e) {
                boolean isPassing = e.fault().code().retry() != ErrorCode.Retry.NEVER
                        || e.fault().code() == ErrorCode.UNKNOWN_QUEUE;
                if (!isPassing || !exists(queue) || deadline - nanos.getAsLong() < 0) {
                    throw e;
                }
                LockSupport.parkNanos(PAUSE.toNanos());
            }
        }
    }

    private long deadline() {
        return nanos.getAsLong() + TIMEOUT.toNanos();
    }
}
