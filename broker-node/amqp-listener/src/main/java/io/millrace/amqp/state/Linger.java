package io.millrace.amqp.state;

import java.time.Duration;

/**
 * Decides whether the next batch waits for more requests. Pure; used by one thread.
 *
 * <p>A client with a bounded number of requests in flight sends the next ones when it receives its responses. So after
 * many responses, a batch waits briefly for as many requests. Otherwise the first few requests would take a log entry of
 * their own, and the others would wait for a further one.
 *
 * <p>The wait starts with the first new request, because a client on a busy machine needs 10 to 20 ms to react. A
 * request that arrives much later is no reaction to the responses, and does not wait.
 */
public final class Linger {
    /** Requests are expected for this long after the last response. */
    public static final Duration EXPIRY = Duration.ofMillis(100);

    private final int minBurst;
    private final long maxWaitNanos;

    /** The number of responses that no new request has followed yet. */
    private int expected;

    private long respondedNanos;
    private boolean isWaiting;
    private long waitEndNanos;

    /** @param minBurst the minimum number of expected requests for which a batch waits */
    public Linger(int minBurst, Duration maxWait) {
        this.minBurst = minBurst;
        this.maxWaitNanos = maxWait.toNanos();
    }

    /** Records that a number of requests have received their responses. */
    public void responded(int requests, long nowNanos) {
        expected = expected(nowNanos) + requests;
        respondedNanos = nowNanos;
    }

    /** Records that a batch was built from a number of requests. */
    public void batched(int requests) {
        expected = Math.max(0, expected - requests);
        isWaiting = false;
    }

    /**
     * Returns how much longer a batch waits for more requests, or 0 if it is to be built now. The first positive result
     * starts the wait. Call it again when a request arrives, and when the time has passed.
     *
     * @param waiting the number of requests for the batch, at least 1
     */
    public long remainingNanos(int waiting, long nowNanos) {
        int wanted = expected(nowNanos);
        if (wanted < minBurst || waiting >= wanted) {
            return 0;
        }
        if (!isWaiting) {
            isWaiting = true;
            waitEndNanos = nowNanos + maxWaitNanos;
        }
        long remaining = waitEndNanos - nowNanos;
        if (remaining <= 0) {
            expected = 0;
        }
        return Math.max(0, remaining);
    }

    private int expected(long nowNanos) {
        return nowNanos - respondedNanos < EXPIRY.toNanos() ? expected : 0;
    }
}
