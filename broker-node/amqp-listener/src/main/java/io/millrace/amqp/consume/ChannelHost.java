package io.millrace.amqp.consume;

import io.millrace.amqp.queue.AmqpQueue;
import io.millrace.amqp.wire.AmqpException;
import io.millrace.broker.queue.worker.WorkerOptions;
import java.util.concurrent.CompletableFuture;

/** What the deliveries of a channel need from their connection and broker. Called on the {@link #loop}. */
public interface ChannelHost extends WorkerHost {
    // ---- queues

    /** Registers a consumer at this broker, or throws an {@link AmqpException} to refuse it. */
    void addConsumer(AmqpQueue queue, WorkerOptions options);

    /** Ends the registration. Completes as {@link #deleteIfUnused} does. */
    CompletableFuture<?> removeConsumer(AmqpQueue queue);

    /** Deletes an auto-delete queue that has no consumers. Completes on any thread, and does not fail. */
    CompletableFuture<?> deleteIfUnused(AmqpQueue queue);

    /** Counts the ready messages, if a stream has ended before it reported them. Completes on any thread. */
    CompletableFuture<Long> count(AmqpQueue queue);

    // ---- memory

    /** Whether consumers have to wait for {@link ChannelDeliveries#resume}. */
    boolean isPaused();

    /** Throws an {@link AmqpException} if there is no memory for another session. */
    void checkSession();

    void changeSessions(int more);

    void changeUnacked(int more);

    // ---- client

    /** Returns the id by which operators know the connection. */
    String connectionId();

    /** Receives the end of a write, in a later task of the loop. */
    interface WriteListener {
        /** @param isWritten false: the connection has closed first */
        void done(boolean isWritten);
    }

    /** Sends {@code basic.deliver}. */
    void deliver(String consumerTag, long deliveryTag, DeliveredMessage message, WriteListener listener);

    /** Sends {@code basic.get-ok}. */
    void answerGet(long deliveryTag, DeliveredMessage message, long ready, WriteListener listener);

    /** Notifies the client that the broker has cancelled a consumer. */
    void cancelled(String consumerTag);
}
