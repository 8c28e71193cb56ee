package io.millrace.client;

/**
 * A queue, its topic and its configuration.
 *
 * @param inTransition whether the queue is being created or deleted
 */
public record QueueSummary(String name, String topic, QueueSettings settings, boolean inTransition) {}
