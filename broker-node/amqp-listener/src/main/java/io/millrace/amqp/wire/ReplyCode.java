package io.millrace.amqp.wire;

/** The reply codes of AMQP 0-9-1. Their numbers and names are part of the protocol. */
public enum ReplyCode {
    REPLY_SUCCESS(200),
    NO_ROUTE(312),
    CONNECTION_FORCED(320),
    ACCESS_REFUSED(403),
    NOT_FOUND(404),
    RESOURCE_LOCKED(405),
    PRECONDITION_FAILED(406),
    FRAME_ERROR(501),
    SYNTAX_ERROR(502),
    COMMAND_INVALID(503),
    CHANNEL_ERROR(504),
    UNEXPECTED_FRAME(505),
    RESOURCE_ERROR(506),
    NOT_ALLOWED(530),
    NOT_IMPLEMENTED(540),
    INTERNAL_ERROR(541);

    private final int number;

    ReplyCode(int number) {
        this.number = number;
    }

    public int number() {
        return number;
    }

    /** Whether an error with this code closes the connection; the others close only the channel. */
    boolean closesConnection() {
        return this == CONNECTION_FORCED || number >= 500;
    }

    /** Returns the reply text in RabbitMQ's form, which some clients parse. */
    public String text(String sentence) {
        return name() + " - " + sentence;
    }
}
