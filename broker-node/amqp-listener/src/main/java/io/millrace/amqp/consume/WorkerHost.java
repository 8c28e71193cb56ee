package io.millrace.amqp.consume;

import io.millrace.amqp.queue.AmqpQueue;
import io.millrace.amqp.queue.QueueLeader;
import io.millrace.amqp.wire.AmqpException;
import io.millrace.broker.queue.worker.DeliveryWindow;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;

/** What a {@link QueueWorker} needs from its connection and broker. Called on the {@link #loop}. */
public interface WorkerHost {
    /** Notes settlements that may cause dead letters, so that their queue is not deleted before they are stored. */
    default void rejecting(AmqpQueue queue, CompletableFuture<?> stored) {}

    /** Returns the connection's only thread. */
    ScheduledExecutorService loop();

    long nanos();

    QueueLeader leader(AmqpQueue queue);

    /** @param isPolling the window is for {@code basic.get}, which is never paused */
    DeliveryWindow window(boolean isPolling);

    /** Closes the connection, which cancels its workers and requeues their messages. */
    void fail(AmqpException why);

    /** Counts an ack that had no effect, since the lease of its message had ended. */
    void ackedLate();
}
