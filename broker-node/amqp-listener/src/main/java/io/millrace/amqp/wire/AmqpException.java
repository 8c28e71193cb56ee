package io.millrace.amqp.wire;

import io.millrace.error.ErrorCode;
import io.millrace.fields.MalformedFieldException;

/** An error that the protocol has a reply for: it closes the channel or the connection. */
public final class AmqpException extends RuntimeException {
    private static final long serialVersionUID = 1;

    private final ReplyCode code;
    private final ErrorCode errorCode;
    private final boolean closesConnection;

    public AmqpException(ReplyCode code, String sentence) {
        this(code, usualErrorCode(code), sentence);
    }

    public AmqpException(ReplyCode code, ErrorCode errorCode, String sentence) {
        this(code, errorCode, sentence, code.closesConnection());
    }

    private AmqpException(ReplyCode code, ErrorCode errorCode, String sentence, boolean closesConnection) {
        // A client can cause any number of these: a stack trace would only cost time.
        super(sentence, null, false, false);
        this.code = code;
        this.errorCode = errorCode;
        this.closesConnection = closesConnection;
    }

    private static ErrorCode usualErrorCode(ReplyCode code) {
        return switch (code) {
            case ACCESS_REFUSED -> ErrorCode.NOT_AUTHORIZED;
            case NOT_FOUND -> ErrorCode.UNKNOWN_QUEUE;
            case NOT_IMPLEMENTED, COMMAND_INVALID -> ErrorCode.INVALID_CONFIG;
            case INTERNAL_ERROR, CONNECTION_FORCED -> ErrorCode.UNKNOWN_OUTCOME;
            default -> ErrorCode.INVALID_REQUEST;
        };
    }

    /** Returns the error for a request that conflicts with a limit or with the present state. It closes the channel. */
    public static AmqpException preconditionFailed(String sentence) {
        return new AmqpException(ReplyCode.PRECONDITION_FAILED, sentence);
    }

    static AmqpException syntaxError(MalformedFieldException cause) {
        return new AmqpException(ReplyCode.SYNTAX_ERROR, String.valueOf(cause.getMessage()));
    }

    /** Returns the error for a feature of RabbitMQ that Millrace lacks. The client's other channels stay open. */
    public static AmqpException unsupported(String feature, String workaround) {
        return new AmqpException(
                ReplyCode.NOT_IMPLEMENTED,
                ErrorCode.INVALID_CONFIG,
                feature + " is not supported; " + workaround,
                false);
    }

    /** Returns the code of this error for gRPC and HTTP clients. */
    public ErrorCode errorCode() {
        return errorCode;
    }

    /** Whether the error closes the connection, and not only the channel. */
    public boolean closesConnection() {
        return closesConnection;
    }

    public ReplyCode code() {
        return code;
    }

    /** Returns the text of the reply. */
    public String text() {
        return code.text(String.valueOf(getMessage()));
    }
}
