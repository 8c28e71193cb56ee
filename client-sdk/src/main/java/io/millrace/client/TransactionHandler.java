package io.millrace.client;

/**
 * Processes input in a transaction, which also marks the input as processed.
 *
 * @param <T> the input
 * @param <E> the exception that aborts the transaction
 */
@FunctionalInterface
public interface TransactionHandler<T, E extends Exception> {
    void handle(Transaction transaction, T input) throws E;
}
