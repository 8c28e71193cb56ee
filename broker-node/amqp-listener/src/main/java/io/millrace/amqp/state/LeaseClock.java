package io.millrace.amqp.state;

import java.time.Duration;

/**
 * Decides when the leases of one session have to be extended, and when they are about to end. A lease counts from the
 * request that extended it, so it ends here before it ends at the leader. The clock is read 15 times in a lease.
 */
public final class LeaseClock {
    /** Longer leases count as this long, since they end early when the stream to the leader breaks. */
    private static final Duration LONGEST = Duration.ofSeconds(15);

    private static final int STEPS = 15;
    private static final int STEPS_UNTIL_DUE = 5;
    private static final int STEPS_UNTIL_ENDING = 13;

    /** The time after which an extension without an answer is repeated: the leader may have been replaced. */
    private static final int STEPS_FOR_AN_ANSWER = 3;

    private final long stepNanos;

    /** No lease of the session began, or was last extended, before this time. */
    private long renewedNanos;

    private long requestedNanos;
    private boolean isUnanswered;

    public LeaseClock(Duration lease, long nowNanos) {
        this.stepNanos = Math.min(lease.toNanos(), LONGEST.toNanos()) / STEPS;
        this.renewedNanos = nowNanos;
    }

    /** Returns the time between two readings of the clock. */
    public long stepNanos() {
        return stepNanos;
    }

    /** Notes that the session has no leases. */
    public void idle(long nowNanos) {
        renewedNanos = nowNanos;
        isUnanswered = false;
    }

    public boolean isDue(long nowNanos) {
        return hasPassed(STEPS_UNTIL_DUE, renewedNanos, nowNanos)
                && (!isUnanswered || hasPassed(STEPS_FOR_AN_ANSWER, requestedNanos, nowNanos));
    }

    /** Notes a request to extend all leases. */
    public void requested(long nowNanos) {
        isUnanswered = true;
        requestedNanos = nowNanos;
    }

    /** Notes the answer to the request that was made at {@code ofNanos}. */
    public void answered(long ofNanos, boolean isExtended) {
        if (ofNanos == requestedNanos) {
            isUnanswered = false;
        }
        if (isExtended && ofNanos - renewedNanos > 0) {
            renewedNanos = ofNanos;
        }
    }

    /** Whether the client has to lose its messages now, before the leader delivers them to another one. */
    public boolean isEnding(long nowNanos) {
        return hasPassed(STEPS_UNTIL_ENDING, renewedNanos, nowNanos);
    }

    /** Rounds to whole steps, since timers are not exact. */
    private boolean hasPassed(int steps, long sinceNanos, long nowNanos) {
        return nowNanos - sinceNanos + stepNanos / 2 >= steps * stepNanos;
    }
}
