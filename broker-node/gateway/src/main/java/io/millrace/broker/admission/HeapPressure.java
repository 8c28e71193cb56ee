package io.millrace.broker.admission;

import java.time.Duration;
import java.util.function.DoubleSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Signals that the heap is nearly full after a collection. The limits of all features together exceed the heap, so
 * those that clients can fill then fall to a quarter. Thread safe.
 *
 * <p>The JVM may collect the old generation only when it is full, which is too late. So {@link #check} requests that
 * collection earlier. It does so only after clients have used more than a quarter of some limit on state, so that other
 * brokers have no additional pauses.
 */
public final class HeapPressure {
    /** While the pressure is high, a limit is divided by this. */
    static final int DIVISOR = 4;

    /** The checks for which a high pressure lasts before another collection confirms it. */
    static final long CONFIRM_CHECKS = Duration.ofMinutes(1).dividedBy(Admission.TICK);

    private static final Logger LOG = LoggerFactory.getLogger(HeapPressure.class);

    // These are fractions of the heap. The gaps between them limit the frequency of collections.
    private static final double COLLECT_AT = 0.8;
    private static final double HIGH_AT = 0.7;
    private static final double LOW_AT = 0.55;

    private volatile boolean hasMuchState;
    private volatile boolean isHigh;
    private long highChecks;

    public boolean isHigh() {
        return isHigh;
    }

    /** Returns the present limit of some state that clients keep, of which {@code used} is in use. */
    public long limit(long max, long used) {
        if (!hasMuchState && used > max / DIVISOR) {
            hasMuchState = true;
        }
        return isHigh ? max / DIVISOR : max;
    }

    /**
     * Updates the signal. One thread calls this with a delay of {@link Admission#TICK}.
     *
     * @param usage the fraction of the heap that the old generation occupies, including its garbage
     * @param collect returns when the old generation has been collected
     */
    public void check(DoubleSupplier usage, Runnable collect) {
        if (!hasMuchState) {
            return;
        }
        double used = usage.getAsDouble();
        boolean isDue = isHigh ? used < LOW_AT || ++highChecks >= CONFIRM_CHECKS : used >= COLLECT_AT;
        if (!isDue) {
            return;
        }
        if (used >= HIGH_AT) {
            collect.run();
            used = usage.getAsDouble();
        }
        boolean wasHigh = isHigh;
        isHigh = used >= HIGH_AT;
        highChecks = 0;
        if (isHigh && !wasHigh) {
            LOG.warn(
                    "The heap is {} % full after a collection, so the memory limits of requests, queues, groups and AMQP"
                            + " clients are lowered to a quarter. Raise MILLRACE_HEAP, or add brokers.",
                    Math.round(100 * used));
        } else if (wasHigh && !isHigh) {
            LOG.info("The heap has room again, so the memory limits are restored");
        }
    }
}
