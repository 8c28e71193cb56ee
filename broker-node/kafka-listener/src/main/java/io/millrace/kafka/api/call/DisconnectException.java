package io.millrace.kafka.api.call;

/** A request has failed that has no response. Only the end of the connection can notify its client. */
public final class DisconnectException extends RuntimeException {
    private static final long serialVersionUID = 1;

    public DisconnectException(String reason) {
        super(reason);
    }
}
