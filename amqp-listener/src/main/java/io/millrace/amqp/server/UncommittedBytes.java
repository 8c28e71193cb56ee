package io.millrace.amqp.server;

import io.millrace.amqp.wire.AmqpException;
import io.millrace.amqp.wire.ReplyCode;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Limits the messages that wait for the commit of their transactions, at all connections together. They use memory that
 * other messages wait for. So a message beyond the limit is refused: if it waited, transactions could wait for each
 * other. Thread safe.
 */
public final class UncommittedBytes {

    private final AtomicLong used = new AtomicLong();
    private final long most;

    public UncommittedBytes(long most) {
        this.most = most;
    }

    /** @throws AmqpException if there is no room for a message. One that is alone has room. */
    void add(long bytes) {
        long all = used.addAndGet(bytes);
        if (all > most && all > bytes) {
            remove(bytes);
            throw new AmqpException(
                    ReplyCode.PRECONDITION_FAILED,
                    "the messages of all transactions that are not committed exceed " + most
                            + " bytes; commit more often");
        }
    }

    void remove(long bytes) {
        used.addAndGet(-bytes);
    }
}
