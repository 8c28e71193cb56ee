package io.millrace.amqp.state;

import java.time.Duration;

/**
 * Decides when a connection must let others use the event loop. Single overruns are forgiven, because a pause of the
 * process looks the same, and a light client would then wait behind all busy ones.
 */
public final class TimeSlice {
    private static final long SLICE_NANOS = Duration.ofMillis(1).toNanos();

    /** This many slices that end in time make up for one overrun. */
    private static final int OVERRUN_DEBT = 4;

    private static final int FORGIVEN_DEBT = 2 * OVERRUN_DEBT;

    private long spentNanos;
    private int debt;

    /** Adds the time of a frame. Returns whether the connection must wait for its turn. */
    public boolean spend(long nanos) {
        spentNanos += nanos;
        if (spentNanos <= SLICE_NANOS) {
            return false;
        }
        spentNanos = 0;
        debt = Math.min(debt, FORGIVEN_DEBT) + OVERRUN_DEBT;
        return debt > FORGIVEN_DEBT;
    }

    /** Ends the slice, since the connection has nothing to do for now. */
    public void end() {
        if (spentNanos > 0) {
            spentNanos = 0;
            debt = Math.max(0, debt - 1);
        }
    }
}
