package io.millrace.client;

import java.time.Duration;

/** Thrown by a {@link QueueHandler} to retry a message after a delay. */
public final class RetryAfterException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final Duration delay;
    private final boolean isFailure;

    private RetryAfterException(String reason, Duration delay, boolean isFailure) {
        super(reason);
        if (delay.isNegative()) {
            throw new IllegalArgumentException("delay must not be negative: " + delay);
        }
        this.delay = delay;
        this.isFailure = isFailure;
    }

    /** Returns an exception that retries the message and counts a failure. */
    public static RetryAfterException failed(String reason, Duration delay) {
        return new RetryAfterException(reason, delay, true);
    }

    /** Returns an exception that postpones the message without counting a failure. */
    public static RetryAfterException notYet(String reason, Duration delay) {
        return new RetryAfterException(reason, delay, false);
    }

    public Duration delay() {
        return delay;
    }

    /** Returns whether it counts towards the queue's maximum number of failures. */
    public boolean isFailure() {
        return isFailure;
    }
}
