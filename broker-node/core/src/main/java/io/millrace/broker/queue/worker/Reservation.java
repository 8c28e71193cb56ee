package io.millrace.broker.queue.worker;

/** The memory of one delivery, from before its record is loaded until the socket has taken it. Thread safe. */
public interface Reservation extends AutoCloseable {
    /** Holds no memory. */
    Reservation NONE = new Reservation() {
        @Override
        public void awaitClient() {}

        @Override
        public void close() {}
    };

    /** Declares that the delivery now waits for its client, which is disconnected if it takes too long. */
    void awaitClient();

    /** Releases the memory, or cancels the wait for it. Idempotent. */
    @Override
    void close();
}
