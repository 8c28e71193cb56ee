package io.millrace.amqp.queue;

import io.millrace.broker.leader.Retry;
import io.millrace.broker.queue.QueueDispatch;
import io.millrace.broker.queue.worker.WorkerListener;
import io.millrace.broker.queue.worker.WorkerOptions;
import java.util.UUID;

/** The leader of one queue, as its workers reach it. Thread safe. */
public interface QueueLeader {
    /** Returns the leader, or this broker if none is known. */
    int leader();

    /** Whether this broker knows the leader. */
    boolean hasLeader();

    /** Adds a listener, which any thread calls when this broker learns of another leader of any queue. */
    void listen(Runnable listener);

    void unlisten(Runnable listener);

    /** Returns the backoff of a new operation on the queue. */
    Retry retry();

    /** Whether the queue exists. The leader may learn of a new queue a moment later than this broker. */
    boolean exists();

    /** Returns the queue with its current rules, since a policy may change while a worker is connected. */
    default AmqpQueue current(AmqpQueue known) {
        return known;
    }

    /** @throws FaultException the worker tries again while the queue exists */
    QueueDispatch.Session join(int leader, UUID worker, WorkerOptions options, WorkerListener listener);
}
