package io.millrace.management;

import io.millrace.protocol.Faults;

/**
 * A request for the first messages of a queue. It gets at most {@link #MAX_COUNT} messages and {@link #MAX_BYTES}.
 *
 * @param maxBodyBytes longer bodies are truncated in the result
 */
public record MessageRequest(String queue, int count, Settlement settlement, int maxBodyBytes) {
    public static final int MAX_COUNT = 1_000;
    public static final int MAX_BYTES = 3 << 20;

    public MessageRequest {
        if (count < 0 || maxBodyBytes < 0) {
            throw Faults.invalid("queue/" + queue, "The number of messages and the body size must not be negative.");
        }
        count = Math.min(count, MAX_COUNT);
    }

    /** What happens to the messages. */
    public enum Settlement {
        /** They return to their places in the queue. */
        REQUEUE,
        ACK,
        /** They go to the dead-letter exchange, if there is one. */
        REJECT
    }

    /**
     * @param bodyBytes the size of the body before it was truncated
     * @param remaining the number of ready messages behind this one
     */
    public record Result(ExchangeMessage message, int bodyBytes, boolean isRedelivered, long remaining) {}
}
