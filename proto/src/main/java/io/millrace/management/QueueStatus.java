package io.millrace.management;

import org.jspecify.annotations.Nullable;

/**
 * A queue with its current figures.
 *
 * @param statistics null if the queue's leader did not respond
 */
public record QueueStatus(QueueDefinition queue, @Nullable QueueStatistics statistics) {}
