package io.millrace.time;

import java.time.Duration;
import java.util.random.RandomGenerator;

/** Exponential backoff: a pause that doubles from a first value to a maximum. Immutable. */
public record Backoff(long firstNanos, long longestNanos) {

    public static Backoff of(Duration first, Duration longest) {
        return new Backoff(first.toNanos(), longest.toNanos());
    }

    /**
     * Returns whether the next attempt has at least as much time as the pause before it. A shorter attempt would fail
     * with a timeout, and hide the original failure.
     */
    public static boolean isWorthwhile(long pauseNanos, long leftNanos) {
        return 2 * pauseNanos < leftNanos;
    }

    /** Returns the pause after this number of consecutive failures (1 or more). */
    public long nanos(int failures) {
        int doublings = Math.max(failures, 1) - 1;
        return doublings < Long.numberOfLeadingZeros(firstNanos)
                ? Math.min(firstNanos << doublings, longestNanos)
                : longestNanos;
    }

    /** Returns the same pause, shortened at random by up to a half, so that many callers do not retry at the same time. */
    public long nanos(int failures, RandomGenerator jitter) {
        long pause = nanos(failures);
        return pause - (long) (pause * 0.5 * jitter.nextDouble());
    }

    /** Returns the pause that follows another one. The first pause follows 0. */
    public long after(long pauseNanos) {
        return pauseNanos > longestNanos / 2
                ? longestNanos
                : Math.min(Math.max(firstNanos, 2 * pauseNanos), longestNanos);
    }
}
