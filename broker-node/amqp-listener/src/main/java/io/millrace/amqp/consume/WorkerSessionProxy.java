package io.millrace.amqp.consume;

import io.millrace.amqp.queue.QueueLeader;
import io.millrace.broker.leader.Retry;
import io.millrace.broker.queue.QueueDispatch;
import io.millrace.broker.queue.worker.Delivery;
import io.millrace.broker.queue.worker.DeliveryWindow;
import io.millrace.broker.queue.worker.Settled;
import io.millrace.broker.queue.worker.Settling;
import io.millrace.broker.queue.worker.WorkerListener;
import io.millrace.broker.queue.worker.WorkerOptions;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A worker's session at the broker that leads the queue, whichever that is. After any failure it opens a new stream
 * under the same id, so the worker keeps its leases. Credit and unanswered calls end with their stream. The former
 * leader and this broker may learn of a new leader in either order, so the session reacts to both. Used on the
 * connection's event loop.
 */
final class WorkerSessionProxy {
    /** The maximum number of settlements in one call. */
    static final int MAX_SETTLEMENTS = 1_000;

    private final UUID id = UUID.randomUUID();
    private final QueueLeader queueLeader;
    private final Retry retry;
    private final ScheduledExecutorService loop;
    private final DeliveryWindow window;
    private final Receiver receiver;
    private final Runnable onLeaderChange = this::leadersChanged;

    // Null between two streams:
    private @Nullable Stream stream;
    private QueueDispatch.@Nullable Session session;

    private int leader;
    private boolean isOver;

    /** Receives what the queue sends, on the event loop. */
    interface Receiver {
        /** Returns the options for a new stream. */
        WorkerOptions options();

        /** A new stream takes calls. */
        void opened();

        /** The leader has admitted the stream. */
        void joined();

        /** The stream has ended. */
        void closed();

        void delivered(List<Delivery> deliveries);

        /** Takes deliveries of an earlier stream. They could overtake newer ones, and their credit is void. */
        void deliveredLate(List<Delivery> deliveries);

        void pulled(long ready);

        void available();

        void drained();

        /** The leader does not admit the worker as a consumer, because it or another one is exclusive. */
        void refused();

        /** The queue is gone. */
        void ended();
    }

    WorkerSessionProxy(
            QueueLeader queueLeader, ScheduledExecutorService loop, DeliveryWindow window, Receiver receiver) {
        this.queueLeader = queueLeader;
        this.retry = queueLeader.retry();
        this.loop = loop;
        this.window = window;
        this.receiver = receiver;
    }

    /** Opens the first stream. */
    void start() {
        queueLeader.listen(onLeaderChange);
        open();
    }

    /** Passes a task from any thread to the event loop. */
    void execute(Runnable task) {
        try {
            loop.execute(task);
        } catch (RejectedExecutionException e) {
            queueLeader.unlisten(onLeaderChange); // the broker stops
        }
    }

    private void open() {
        if (isOver) {
            return;
        }
        Stream next = new Stream();
        stream = next;
        leader = queueLeader.leader();
        try {
            session = queueLeader.join(leader, id, receiver.options(), next);
        } catch (FaultException e) {
            next.end(e.fault()); // a new leader may not know the queue yet
            return;
        }
        receiver.opened();
    }

    private void close() {
        call(QueueDispatch.Session::left);
        stream = null;
        session = null;
    }

    /** Replaces the current stream after a backoff. */
    void restart() {
        if (stream == null) {
            return;
        }
        close();
        receiver.closed();
        if (queueLeader.exists()) {
            retry.schedule(loop, this::open);
        } else {
            leave();
            receiver.ended();
        }
    }

    /** While no leader is known the session stays where it is, since that broker may still lead. */
    private void leadersChanged() {
        execute(() -> {
            if (queueLeader.hasLeader()) {
                followLeader();
            }
        });
    }

    private void followLeader() {
        if (stream != null && queueLeader.leader() != leader) {
            close();
            receiver.closed();
            open();
        }
    }

    /** Passes what comes on other threads to the event loop. Only the current one decides about the session. */
    private final class Stream implements WorkerListener {
        private void run(Runnable task) {
            execute(() -> {
                if (stream == this) {
                    task.run();
                }
            });
        }

        private boolean mayDeliver() {
            return stream == this;
        }

        @Override
        public DeliveryWindow window() {
            return window;
        }

        @Override
        public void joined() {
            run(receiver::joined);
        }

        @Override
        public void deliver(long asOfPing, List<Delivery> deliveries) {
            execute(() -> {
                if (mayDeliver()) {
                    retry.reset();
                    receiver.delivered(deliveries);
                } else {
                    receiver.deliveredLate(deliveries);
                }
            });
        }

        @Override
        public void pulled(long ready) {
            run(() -> receiver.pulled(ready));
        }

        @Override
        public void available() {
            run(receiver::available);
        }

        @Override
        public void drained() {
            run(receiver::drained);
        }

        @Override
        public void moved() {
            run(WorkerSessionProxy.this::followLeader);
        }

        @Override
        public void end(Fault why) {
            run(() -> failed(why));
        }
    }

    private void failed(Fault why) {
        restart();
        if (why.code() == ErrorCode.QUEUE_IN_EXCLUSIVE_USE) {
            receiver.refused();
        }
    }

    /** Whether there is a stream that takes calls. */
    boolean isOpen() {
        return session != null;
    }

    /** Makes a call on the current stream. Without one it does nothing. */
    void call(Consumer<QueueDispatch.Session> call) {
        if (session != null) {
            call.accept(session);
        }
    }

    /**
     * Settles messages on the current stream. A temporary failure ends that stream.
     *
     * @param answer gets final results on the event loop; not called if there is no stream, or it ends first
     */
    void settle(List<Settling> wanted, Credit credit, Consumer<List<Settled>> answer) {
        Stream sentOn = stream;
        if (session != null && sentOn != null) {
            session.settle(
                    wanted, credit.messages(), credit.bytes(), results -> sentOn.run(() -> answered(results, answer)));
        }
    }

    private void answered(List<Settled> results, Consumer<List<Settled>> answer) {
        for (Settled result : results) {
            Fault fault = result.fault();
            if (fault != null && isTemporary(fault.code())) {
                failed(fault);
                return;
            }
        }
        answer.accept(results);
    }

    /** Settlements also fail with the fault that ends their stream, such as that of a leader that lags behind. */
    private static boolean isTemporary(ErrorCode code) {
        return switch (code) {
            case UNKNOWN_QUEUE, QUEUE_IN_EXCLUSIVE_USE, CANCELLED -> true;
            default -> code.retry() != ErrorCode.Retry.NEVER;
        };
    }

    /** Whether the queue is gone, or the worker has left it. */
    boolean isOver() {
        return isOver;
    }

    void leave() {
        isOver = true;
        queueLeader.unlisten(onLeaderChange);
        close();
    }
}
