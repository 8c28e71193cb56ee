package io.millrace.amqp.server;

import io.millrace.amqp.consume.HeldMessages;
import io.millrace.amqp.wire.AmqpException;
import io.millrace.amqp.wire.AmqpFrame;
import io.millrace.amqp.wire.ClientMethod;
import io.millrace.amqp.wire.ServerMethod;
import java.util.concurrent.CompletableFuture;

/**
 * The transactions of a channel: what the client publishes and settles has no effect before its commit. A commit stores
 * the messages first, and then the settlements. If the broker ends in between, the client gets messages again, and loses
 * none.
 */
record Transactions(AmqpConnection connection, int channel, Publishes publishes, HeldMessages messages) {
    /** Returns whether the method belongs here. */
    boolean receive(AmqpFrame.OfMethod called) {
        switch (called.method()) {
            case ClientMethod.TxSelect _ -> {
                publishes.selectTransactions();
                messages.selectTransactions();
                connection.send(channel, ServerMethod.txSelectOk());
            }
            case ClientMethod.TxCommit _ -> {
                check();
                CompletableFuture<Void> committed = publishes.commit().thenCompose(stored -> {
                    messages.commit();
                    return messages.settled();
                });
                connection.await(
                        channel,
                        called.id(),
                        "",
                        committed,
                        done -> connection.send(channel, ServerMethod.txCommitOk()));
            }
            case ClientMethod.TxRollback _ -> {
                check();
                publishes.rollback();
                messages.rollback();
                connection.send(channel, ServerMethod.txRollbackOk());
            }
            default -> {
                return false;
            }
        }
        return true;
    }

    private void check() {
        if (!publishes.isTransactional()) {
            throw AmqpException.preconditionFailed("channel is not transactional");
        }
    }
}
