package io.millrace.tiered.backup;

/**
 * A reading of another broker's monotonic clock. It was taken between two readings of the coordinator's clock, which
 * bounds the offset between the two. All values are nanoseconds, and may overflow. Pure.
 */
public record ClockReading(long sentNanos, long receivedNanos, long brokerNanos) {
    private static final long MIN_DRIFT_NANOS = 1_000_000;

    /** Two clocks are assumed to differ in rate by at most one part in this many. */
    private static final long DRIFT = 1_000;

    /** Returns a time that the broker's clock has reached at an instant of the coordinator's clock. */
    public long earliest(long instantNanos) {
        return brokerNanos + (instantNanos - receivedNanos) - drift(instantNanos);
    }

    /** Returns a time that the broker's clock has not passed at an instant of the coordinator's clock. */
    public long latest(long instantNanos) {
        return brokerNanos + (instantNanos - sentNanos) + drift(instantNanos);
    }

    private long drift(long instantNanos) {
        return Math.max(MIN_DRIFT_NANOS, (instantNanos - sentNanos) / DRIFT);
    }

    /** Whether a later reading fits this one. It does not if one of the machines was suspended in between. */
    public boolean agreesWith(ClockReading later) {
        return later.brokerNanos - earliest(later.sentNanos) >= 0
                && latest(later.receivedNanos) - later.brokerNanos >= 0;
    }
}
