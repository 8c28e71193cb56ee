package io.millrace.amqp.core;

/**
 * A message that a client has, or is being sent.
 *
 * @param bytes its size, for which the worker has spent credit
 */
public record Held(QueueWorker worker, int partition, long offset, int attempt, int bytes) {}
