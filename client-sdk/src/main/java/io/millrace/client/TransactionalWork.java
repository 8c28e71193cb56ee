package io.millrace.client;

import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import io.millrace.time.Time;
import io.millrace.v1.TransactionAck;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;

/**
 * Runs each call of a queue handler in a transaction that acks its messages. Failures that the messages did not cause do
 * not count against them. Thread safe, for as many threads as it has producers.
 */
final class TransactionalWork implements QueueBatchHandler {
    private static final Duration PAUSE = Duration.ofMillis(100);

    private final TransactionAck queue;
    private final Queue<Transactions> idle;
    private final TransactionHandler<List<QueueMessage>, Exception> handler;
    private final Duration timeout;
    private final Time time;
    private final CompletableFuture<Fault> fatal = new CompletableFuture<>();

    /** @param queue has the name and the id of the queue */
    TransactionalWork(
            TransactionAck queue,
            List<Transactions> producers,
            TransactionHandler<List<QueueMessage>, Exception> handler,
            Duration timeout,
            Time time) {
        this.queue = queue;
        this.idle = new ConcurrentLinkedQueue<>(producers);
        this.handler = handler;
        this.timeout = timeout;
        this.time = time;
    }

    /** Completes when no message can succeed any more, so that the worker must stop. */
    CompletableFuture<Fault> fatal() {
        return fatal;
    }

    @Override
    public void handle(List<QueueMessage> messages) throws Exception {
        Transactions producer = idle.remove();
        long begun = time.nanos();
        try {
            producer.run(transaction -> {
                handler.handle(transaction, messages);
                messages.forEach(one -> transaction.ack(queue.toBuilder()
                        .setPartition(one.partition())
                        .setOffset(one.offset())
                        .setAttempt(one.attempt())
                        .build()));
            });
        } catch (Exception e) {
            Fault why = fatalFault(producer.session(), e);
            if (why != null) {
                fatal.complete(why);
            }
            if (why != null || isTemporary(producer.session(), e, time.nanos() - begun)) {
                throw RetryAfterException.notYet(String.valueOf(e.getMessage()), PAUSE);
            }
            throw e;
        } finally {
            idle.add(producer);
        }
    }

    private @Nullable Fault fatalFault(TransactionSession session, Exception failure) {
        if (!(failure instanceof MillraceException known) || session.fenced() != null) {
            return session.fenced();
        }
        boolean isOwn =
                known.resource().equals(session.resource()) || known.resource().equals("queue/" + queue.getQueue());
        boolean isFatal = known.code() == ErrorCode.UNAUTHENTICATED
                || (isOwn && (known.code() == ErrorCode.NOT_AUTHORIZED || known.code() == ErrorCode.UNKNOWN_QUEUE));
        return isFatal
                ? Fault.of(known.code(), known.resource(), "the worker cannot commit: " + known.getMessage())
                : null;
    }

    /** A handler that exceeds the timeout may do so at each attempt, so that counts as a failure. */
    private boolean isTemporary(TransactionSession session, Exception failure, long tookNanos) {
        return failure instanceof MillraceException known
                && switch (known.code()) {
                    case LEASE_EXPIRED -> true;
                    case UNKNOWN_OUTCOME -> known.resource().equals(session.resource());
                    case TRANSACTION_ABORTED -> tookNanos < timeout.toNanos() || !isAbortedByBroker(known);
                    default -> false;
                };
    }

    /** Returns false if the client gave up because the coordinator was unavailable. */
    private static boolean isAbortedByBroker(MillraceException aborted) {
        return aborted.getCause() instanceof FaultException cause
                && cause.fault().code() == ErrorCode.TRANSACTION_ABORTED;
    }
}
