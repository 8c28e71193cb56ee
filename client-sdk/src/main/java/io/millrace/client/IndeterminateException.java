package io.millrace.client;

import io.millrace.error.Fault;
import org.jspecify.annotations.Nullable;

/** The outcome of the request is unknown. Retrying it may apply it twice. */
public final class IndeterminateException extends MillraceException {
    private static final long serialVersionUID = 1L;

    IndeterminateException(Fault fault, @Nullable Throwable cause) {
        super(fault, cause);
    }
}
