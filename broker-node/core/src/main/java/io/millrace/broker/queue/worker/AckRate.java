package io.millrace.broker.queue.worker;

import java.time.Duration;

/**
 * Measures how many messages a worker acks, and derives the size of its deliveries. A delivery costs about the same
 * whatever its size. So a fast worker gets fewer and larger ones than an even share would give it: as many messages as it
 * has recently acked in half a {@link #WINDOW}. Pure; used on the queues' thread.
 */
final class AckRate {
    static final Duration WINDOW = Duration.ofMillis(100);
    static final int MAX_DELIVERY = 64;

    private static final long WINDOW_NANOS = WINDOW.toNanos();

    private long window;
    private long acks;
    private long acksBefore;

    void acked(long count, long nowNanos) {
        advance(nowNanos);
        acks += count;
    }

    /** Returns the number of adjacent messages that the worker may get although other workers get none. */
    int deliverySize(long nowNanos) {
        advance(nowNanos);
        return (int) Math.min(MAX_DELIVERY, acksBefore / 2);
    }

    private void advance(long nowNanos) {
        long now = Math.floorDiv(nowNanos, WINDOW_NANOS);
        if (now != window) {
            acksBefore = now == window + 1 ? acks : 0;
            acks = 0;
            window = now;
        }
    }
}
