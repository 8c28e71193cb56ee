package io.millrace.amqp.wire;

import io.millrace.fields.MalformedFieldException;

/** An error that the protocol has a reply for: it closes the channel or the connection. */
public final class AmqpException extends RuntimeException {
    private static final long serialVersionUID = 1;

    private final ReplyCode code;
    private final boolean closesConnection;

    public AmqpException(ReplyCode code, String sentence) {
        this(code, sentence, code.closesConnection());
    }

    private AmqpException(ReplyCode code, String sentence, boolean closesConnection) {
        // A client can cause any number of these: a stack trace would only cost time.
        super(sentence, null, false, false);
        this.code = code;
        this.closesConnection = closesConnection;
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
        return new AmqpException(ReplyCode.NOT_IMPLEMENTED, feature + " is not supported; " + workaround, false);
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
