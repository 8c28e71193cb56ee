package io.millrace.client;

import java.util.List;

/** A {@link QueueHandler} for batches of messages, for work that benefits from batching, such as database writes. */
@FunctionalInterface
public interface QueueBatchHandler {
    /**
     * Handles a batch. Returning normally acknowledges all its messages.
     *
     * @param messages one or more messages from any partitions; in a keyed queue their keys are distinct
     * @throws Exception applies to every message of the batch, as described for {@link QueueHandler#handle}
     */
    void handle(List<QueueMessage> messages) throws Exception;
}
