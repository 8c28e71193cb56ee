package io.millrace.client;

import io.millrace.error.Fault;
import org.jspecify.annotations.Nullable;

/** The cluster is temporarily unavailable, and nothing was written. The call can be retried after a backoff. */
public final class RetriableException extends MillraceException {
    private static final long serialVersionUID = 1L;

    RetriableException(Fault fault, @Nullable Throwable cause) {
        super(fault, cause);
    }
}
