package io.millrace.amqp.consume;

import io.millrace.broker.queue.worker.Settling;
import io.millrace.replication.state.queue.QueueChange.Kind;

/**
 * A message that a client has, or is being sent.
 *
 * @param bytes its size, for which the worker has spent credit
 */
public record LeasedMessage(QueueWorker worker, int partition, long offset, int attempt, int bytes, long arrivedNanos) {
    Settling settling(Kind kind) {
        return Settling.of(kind, partition, offset, attempt, 0);
    }
}
