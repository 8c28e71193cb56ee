package io.millrace.amqp.consume;

import io.millrace.amqp.queue.Message;
import io.millrace.broker.queue.worker.Reservation;

/**
 * A message that a queue has delivered.
 *
 * @param memory closed when the socket has taken the message, or it is not sent
 */
public record DeliveredMessage(LeasedMessage held, Message message, Reservation memory) {
    public boolean isRedelivered() {
        return held.attempt() > 1;
    }
}
