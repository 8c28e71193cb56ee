package io.millrace.client;

import io.millrace.error.Fault;
import org.jspecify.annotations.Nullable;

/** An internal error in the client or broker, or an unknown error code. Report it with the broker's log. */
public final class InternalErrorException extends MillraceException {
    private static final long serialVersionUID = 1L;

    InternalErrorException(Fault fault, @Nullable Throwable cause) {
        super(fault, cause);
    }
}
