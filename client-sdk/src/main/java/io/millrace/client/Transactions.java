package io.millrace.client;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;

/**
 * Runs the transactions of one transactional ID, one at a time. Created by {@link MillraceClient#transactions}.
 *
 * <pre>{@code
 * client.transactions("transfers-1").run(tx -> {
 *     tx.send(debit);
 *     tx.send(credit);
 * });
 * }</pre>
 *
 * <p>After any exception except {@link IndeterminateException}, nothing was committed. The instance remains usable unless
 * the error code is {@code PRODUCER_FENCED}.
 */
public final class Transactions {
    static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(30);

    private final TransactionSession session;
    private final Interceptors interceptors;
    private final Positions positions;
    private final TransactionSize size;
    private final LongSupplier nanos = System::nanoTime;
    private final AtomicBoolean isRunning = new AtomicBoolean();

    /** The work of a transaction. */
    @FunctionalInterface
    public interface Body<E extends Exception> {
        void run(Transaction transaction) throws E;
    }

    Transactions(TransactionSession session, Interceptors interceptors, Positions positions) {
        this.session = session;
        this.interceptors = interceptors;
        this.positions = positions;
        this.size = new TransactionSize(session.timeout().toNanos());
    }

    /**
     * Runs a transaction. It commits if the body returns, and aborts if it throws.
     *
     * @throws TransactionAbortedException if it has timed out or a broker was unavailable; it is safe to run it again
     * @throws FencedException if a newer producer uses the transactional ID
     * @throws IndeterminateException if it is unknown whether it has committed
     * @throws IllegalStateException if another transaction of this instance is running
     */
    public <E extends Exception> void run(Body<E> body) throws E {
        if (!isRunning.compareAndSet(false, true)) {
            throw new IllegalStateException(
                    "a transactional ID runs one transaction at a time; give each thread its own ID");
        }
        try {
            session.reset();
            commitOrAbort(body);
        } finally {
            isRunning.set(false);
        }
    }

    private <E extends Exception> void commitOrAbort(Body<E> body) throws E {
        Transaction transaction = new Transaction(session, interceptors);
        try {
            runBody(body, transaction);
            transaction.commit();
        } finally {
            transaction.end();
        }
    }

    private <E extends Exception> void runBody(Body<E> body, Transaction transaction) throws E {
        try {
            body.run(transaction);
        } catch (Exception | Error e) {
            try {
                session.reset();
            } catch (MillraceException unfinished) {
                e.addSuppressed(unfinished);
            }
            throw e;
        }
    }

    /**
     * Polls a consumer, and processes its records in a transaction that also commits their offsets. Further polls in the
     * handler belong to the same transaction. After any exception it is safe to call this method again: the consumer
     * returns to the first record that was not committed, and the next transaction takes fewer records.
     *
     * @param consumer has joined a group or claimed partitions; do not call its {@code commit}, or poll it elsewhere
     * @param timeout of the poll
     * @return the number of records that were passed to the handler and committed
     */
    public <E extends Exception> int run(
            Consumer consumer, Duration timeout, TransactionHandler<List<ConsumerRecord>, E> handler) throws E {
        try (TransactionInput input = new TransactionInput(consumer, positions, nanos)) {
            boolean isCommitted = false;
            try {
                run(transaction -> {
                    if (input.poll(timeout, size.maxRecords())) {
                        handler.handle(transaction, input.records());
                        input.addOffsetsTo(transaction);
                    }
                });
                isCommitted = true;
            } catch (MillraceException e) {
                if (input.recover(e)) {
                    return 0;
                }
                throw e;
            } finally {
                size.ended(input.records().size(), input.ageNanos(), isCommitted);
            }
            input.committed();
            return input.records().size();
        }
    }

    TransactionSession session() {
        return session;
    }
}
