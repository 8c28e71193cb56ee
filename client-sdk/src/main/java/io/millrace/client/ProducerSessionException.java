package io.millrace.client;

import io.millrace.error.Fault;
import org.jspecify.annotations.Nullable;

/** The broker lost this producer's state or rejected its sequence number. The batch was not written. */
public final class ProducerSessionException extends MillraceException {
    private static final long serialVersionUID = 1L;

    ProducerSessionException(Fault fault, @Nullable Throwable cause) {
        super(fault, cause);
    }
}
