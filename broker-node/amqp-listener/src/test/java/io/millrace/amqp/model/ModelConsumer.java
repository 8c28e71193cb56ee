package io.millrace.amqp.model;

/** A consumer, a native worker or a {@code basic.get}, as the reference knows it. */
interface ModelConsumer {
    /** Returns the maximum number of unsettled messages; 0: unlimited. */
    int prefetch();

    /** Whether a ready message would have to be delivered to it. */
    boolean hasRoom();

    default int priority() {
        return 0;
    }

    /** Whether it asks for each message, and so goes after the consumers with standing credit. */
    default boolean mayPull() {
        return false;
    }

    default boolean isGet() {
        return false;
    }
}
