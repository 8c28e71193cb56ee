package io.millrace.amqp.consume;

import io.millrace.amqp.queue.QueueLeader;
import io.millrace.broker.leader.Retry;
import io.millrace.broker.queue.QueueDispatch;
import io.millrace.broker.queue.worker.Delivery;
import io.millrace.broker.queue.worker.DeliveryWindow;
import io.millrace.broker.queue.worker.Settled;
import io.millrace.broker.queue.worker.Settling;
import io.millrace.broker.queue.worker.WorkerListener;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import io.netty.channel.EventLoop;
import java.util.Collections;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A worker's session at the broker that leads the queue, whichever that is. After a change of leader the worker joins
 * the new one under the same id, so it keeps its leases. The former leader and this broker may learn of the change in
 * either order, so the session reacts to both. Used on the connection's event loop.
 */
final class WorkerSessionProxy {

    private final UUID id = UUID.randomUUID();
    private final QueueLeader queueLeader;
    private final Retry retry;
    private final EventLoop loop;
    private final Receiver receiver;
    private final Runnable onLeaderChange = this::leadersChanged;
    private @Nullable SessionListener listener;
    private QueueDispatch.@Nullable Session session;
    private int leader;

    /** The credit that the leader has from the client. */
    private long messages;

    private long bytes;
    private boolean isDraining;
    private boolean isOver;

    /** Receives what the queue sends, on the event loop. */
    interface Receiver {
        /** Returns the memory for deliveries. Called on any thread. */
        DeliveryWindow window();

        void delivered(List<Delivery> deliveries);

        void drained();

        /** The queue is gone. */
        void ended();
    }

    /** Joins the queue. @throws FaultException UNKNOWN_QUEUE, QUEUE_NOT_READY */
    WorkerSessionProxy(QueueLeader queueLeader, EventLoop loop, Receiver receiver) {
        this.queueLeader = queueLeader;
        this.retry = queueLeader.retry();
        this.loop = loop;
        this.receiver = receiver;
        join();
        queueLeader.listen(onLeaderChange);
        followLeader(); // it may have changed before the listener was added
    }

    private void leadersChanged() {
        execute(this::followLeader);
    }

    /** Passes a task from another thread to the event loop. */
    void execute(Runnable task) {
        try {
            loop.execute(task);
        } catch (RejectedExecutionException e) {
            queueLeader.unlisten(onLeaderChange); // the broker stops
        }
    }

    /** While no leader is known the session stays where it is, since that broker may still lead. */
    private void followLeader() {
        if (queueLeader.hasLeader()) {
            moved();
        }
    }

    private void end() {
        isOver = true;
        queueLeader.unlisten(onLeaderChange);
    }

    private void join() {
        SessionListener next = new SessionListener();
        listener = next;
        leader = queueLeader.leader();
        QueueDispatch.Session joined = queueLeader.join(leader, id, next);
        session = joined;
        if (isDraining) {
            joined.drain();
        } else if (messages > 0 || bytes > 0) {
            joined.credit((int) messages, bytes);
        }
    }

    private void joinAgain() {
        if (isOver || session != null) {
            return;
        }
        try {
            join();
        } catch (FaultException e) {
            broken(); // a new leader may not know the queue yet
        }
    }

    private void broken() {
        session = null;
        if (!queueLeader.exists()) {
            end();
            receiver.ended();
        } else {
            retry.schedule(loop, this::joinAgain);
        }
    }

    private void moved() {
        QueueDispatch.Session before = session;
        if (before != null && queueLeader.leader() != leader) {
            session = null;
            before.left();
            joinAgain();
        }
    }

    /** Passes what comes on other threads to the event loop. Only the newest one decides about the session. */
    private final class SessionListener implements WorkerListener {
        private void run(Runnable task) {
            execute(() -> {
                if (listener == this && !isOver) {
                    task.run();
                }
            });
        }

        @Override
        public DeliveryWindow window() {
            return receiver.window();
        }

        @Override
        public void deliver(long asOfPing, List<Delivery> deliveries) {
            execute(() -> {
                retry.reset();
                messages -= deliveries.size();
                for (Delivery delivery : deliveries) {
                    bytes -= Delivery.sizeOf(delivery.record());
                }
                receiver.delivered(deliveries);
            });
        }

        @Override
        public void drained() {
            run(() -> {
                isDraining = false;
                receiver.drained();
            });
        }

        @Override
        public void moved() {
            run(WorkerSessionProxy.this::moved);
        }

        @Override
        public void end(Fault why) {
            run(WorkerSessionProxy.this::broken);
        }
    }

    void credit(int moreMessages, long moreBytes) {
        messages += moreMessages;
        bytes += moreBytes;
        QueueDispatch.Session open = session;
        if (open != null) {
            open.credit(moreMessages, moreBytes);
        }
    }

    void drain() {
        messages = 0;
        bytes = 0;
        isDraining = true;
        QueueDispatch.Session open = session;
        if (open != null) {
            open.drain();
        }
    }

    /** @param answer called on any thread */
    /** @param received called on any thread, if another broker leads the queue and has the settlements */
    void settle(List<Settling> wanted, @Nullable Runnable received, Consumer<List<Settled>> answer) {
        QueueDispatch.Session open = session;
        if (open != null) {
            open.settle(wanted, open.isRemote() ? received : null, answer);
        } else {
            Fault fault = isOver
                    ? Fault.of(ErrorCode.UNKNOWN_QUEUE, "", "The queue was deleted, or the consumer was cancelled.")
                    : Fault.of(ErrorCode.SHARD_UNAVAILABLE, "", "The queue currently has no leader. Try again.");
            answer.accept(Collections.nCopies(wanted.size(), Settled.failed(fault)));
        }
    }

    /** Whether the queue is gone, or the worker has left it. */
    boolean isOver() {
        return isOver;
    }

    void left() {
        end();
        QueueDispatch.Session open = session;
        session = null;
        if (open != null) {
            open.left();
        }
    }
}
