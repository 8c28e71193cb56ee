package io.millrace.client;

import io.millrace.error.Fault;
import org.jspecify.annotations.Nullable;

/**
 * The transaction was aborted by its timeout, by an operator, or because a broker was unavailable. Nothing of it was
 * committed, so it is safe to run it again.
 */
public final class TransactionAbortedException extends MillraceException {
    private static final long serialVersionUID = 1L;

    TransactionAbortedException(Fault fault, @Nullable Throwable cause) {
        super(fault, cause);
    }
}
