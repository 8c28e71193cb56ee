package io.millrace.client;

import io.millrace.error.Fault;
import org.jspecify.annotations.Nullable;

/** The request is invalid and must not be retried, for example for an unknown topic or an oversized record. */
public final class InvalidRequestException extends MillraceException {
    private static final long serialVersionUID = 1L;

    InvalidRequestException(Fault fault, @Nullable Throwable cause) {
        super(fault, cause);
    }
}
