package io.millrace.amqp.consume;

/**
 * A message that a client has, or is being sent.
 *
 * @param bytes its size, for which the worker has spent credit
 */
public record LeasedMessage(QueueWorker worker, int partition, long offset, int attempt, int bytes) {}
