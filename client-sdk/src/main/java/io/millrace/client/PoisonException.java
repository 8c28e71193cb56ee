package io.millrace.client;

/** Thrown by a {@link RecordHandler} or {@link QueueHandler} to fail a record without its remaining attempts. */
public final class PoisonException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public PoisonException(String message) {
        super(message);
    }

    public PoisonException(String message, Throwable cause) {
        super(message, cause);
    }
}
