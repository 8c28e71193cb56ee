package io.millrace.amqp.queue;

import io.millrace.amqp.wire.AmqpException;
import io.millrace.amqp.wire.ReplyCode;
import io.millrace.broker.metadata.routing.Waiting;
import io.millrace.broker.name.QualifiedName;
import io.millrace.common.Futures;
import io.millrace.error.Fault;

/** The replies to faults of the core. */
public final class Replies {
    private Replies() {}

    public static AmqpException noQueue(QualifiedName queue) {
        return new AmqpException(ReplyCode.NOT_FOUND, "no " + Vhosts.queue(queue));
    }

    public static AmqpException inExclusiveUse(QualifiedName queue) {
        return new AmqpException(ReplyCode.ACCESS_REFUSED, Vhosts.queue(queue) + " in exclusive use");
    }

    public static AmqpException noAnswer(QualifiedName queue) {
        return new AmqpException(
                ReplyCode.INTERNAL_ERROR,
                "timed out waiting for the leader of " + Vhosts.queue(queue) + "; reconnect and try again");
    }

    /** Returns the reply to a failure of an operation on a queue. */
    public static AmqpException of(Throwable failure, QualifiedName queue) {
        Throwable cause = Futures.unwrap(failure);
        return cause instanceof AmqpException known ? known : of(Waiting.faultOf(cause, queue.name()), queue);
    }

    public static AmqpException of(Fault fault, QualifiedName queue) {
        return switch (fault.code()) {
            case UNKNOWN_QUEUE, UNKNOWN_TOPIC -> noQueue(queue);
            case INVALID_QUEUE_NAME, INVALID_CONFIG, INVALID_REQUEST, QUOTA_EXCEEDED, READ_ONLY_TOPIC ->
                AmqpException.preconditionFailed(fault.message());
            case UNKNOWN_NAMESPACE ->
                new AmqpException(ReplyCode.CONNECTION_FORCED, "vhost '" + queue.namespace() + "' is deleted");
            case UNSUPPORTED_VERSION -> new AmqpException(ReplyCode.NOT_IMPLEMENTED, fault.code(), fault.message());
            default -> new AmqpException(ReplyCode.INTERNAL_ERROR, fault.code() + ": " + fault.message());
        };
    }
}
