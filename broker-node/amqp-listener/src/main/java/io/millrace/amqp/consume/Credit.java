package io.millrace.amqp.consume;

/** What a queue may deliver. Any positive remainder of the bytes admits a message of any size. */
public record Credit(int messages, long bytes) {
    static final Credit NONE = new Credit(0, 0);
    static final Credit ONE_MESSAGE = new Credit(1, 1);
}
