package io.millrace.schemas.decode;

import java.util.concurrent.CompletableFuture;

/** The thread has to leave a record for now, and process it again when a future has completed. */
public final class DecodingPausedException extends RuntimeException {
    private static final long serialVersionUID = 1;
    private final transient CompletableFuture<?> end;

    public DecodingPausedException(CompletableFuture<?> end) {
        super(null, null, false, false);
        this.end = end;
    }

    public CompletableFuture<?> end() {
        return end;
    }
}
