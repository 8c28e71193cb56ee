package io.millrace.amqp.server;

import io.millrace.amqp.state.Quota;
import io.millrace.amqp.wire.AmqpException;
import io.millrace.amqp.wire.ReplyCode;
import io.millrace.broker.admission.Admission;
import io.millrace.broker.admission.HeapPressure;
import io.millrace.broker.config.MemoryBudget;

/**
 * The limits on what AMQP clients make the broker hold, beside the messages that {@link Admission} grants.
 *
 * @param sessions channels and consumers
 * @param unacked the tags and leases of delivered messages
 * @param transactions published messages, until their commit is stored
 * @param replies frames other than deliveries that wait for their socket
 */
record StateLimits(Quota sessions, Quota unacked, Quota transactions, Quota replies) {
    /** An estimate for a channel, or for a consumer with its session at the queue. */
    static final int SESSION_BYTES = 3 << 10;

    /** An estimate for an unacked message, here and at the queue. */
    static final int UNACKED_BYTES = 384;

    static StateLimits of(Admission admission) {
        MemoryBudget.Lanes sizes = admission.sizes();
        HeapPressure pressure = admission.pressure();
        return new StateLimits(
                new Quota(sizes.amqpSessionBytes(), pressure),
                new Quota(sizes.amqpUnackedBytes(), pressure),
                new Quota(sizes.amqpTransactionBytes(), pressure),
                new Quota(sizes.amqpReplyBytes(), pressure));
    }

    long usedBytes() {
        return sessions.usedBytes() + unacked.usedBytes() + transactions.usedBytes() + replies.usedBytes();
    }

    Shares newShares() {
        return new Shares(sessions.newShare(), unacked.newShare(), transactions.newShare(), replies.newShare());
    }

    /** The parts of one connection. */
    record Shares(Quota.Share sessions, Quota.Share unacked, Quota.Share transactions, Quota.Share replies) {
        /** @throws AmqpException RESOURCE_ERROR if there is no room for another channel or consumer */
        void checkSession() {
            if (!sessions.hasRoom()) {
                throw new AmqpException(
                        ReplyCode.RESOURCE_ERROR,
                        "not enough memory for more channels or consumers on this connection; close unused ones, or"
                                + " increase limits.bytes-in-flight");
            }
        }

        void changeSessions(int more) {
            sessions.change((long) more * SESSION_BYTES);
        }
    }
}
