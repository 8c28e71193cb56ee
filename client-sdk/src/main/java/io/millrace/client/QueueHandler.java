package io.millrace.client;

/**
 * Processes the messages of a queue. Called concurrently from all threads of the worker.
 *
 * <p>The worker renews a message's lease while the handler runs. An interrupt means that the lease was lost or the
 * worker is closing. The handler must then stop, because the message will be redelivered to another worker.
 */
@FunctionalInterface
public interface QueueHandler {
    /**
     * Handles a message. Returning normally acknowledges it.
     *
     * @throws RetryAfterException to retry the message after the given delay, with or without counting a failure
     * @throws PoisonException to dead-letter the message immediately
     * @throws Exception to count a failure; the message is retried after the queue's retry delay, up to the queue's
     *     maximum number of failures
     */
    void handle(QueueMessage message) throws Exception;
}
