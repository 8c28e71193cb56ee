package io.millrace.kafka.wire;

/** Thrown for bytes that are not a valid request of Kafka's protocol. The connection is closed. */
public final class BadFrameException extends Exception {
    private static final long serialVersionUID = 1;

    public BadFrameException(String message) {
        super(message);
    }
}
