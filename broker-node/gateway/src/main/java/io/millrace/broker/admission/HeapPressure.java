package io.millrace.broker.admission;

import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Signals that the heap is nearly full after a collection. The limits of all features together exceed the heap, so
 * those that clients can fill then fall to a quarter. Thread safe.
 *
 * <p>The JVM may collect the old generation only when it is full, which is too late. So {@link #check} requests that
 * collection earlier. It does so only after clients have used more than a quarter of some limit on state, so that other
 * brokers have no additional pauses.
 *
 * <p>Garbage must not raise the signal, and a request alone does not remove it, because G1 then frees only the regions
 * without any live object. So the signal rises only when the JVM has counted the collections that remove the garbage.
 */
public final class HeapPressure {
    /** While the pressure is high, a limit is divided by this. */
    static final int DIVISOR = 4;

    /** The checks for which a high pressure lasts before another collection confirms it. */
    static final long CONFIRM_CHECKS = Duration.ofMinutes(1).dividedBy(Admission.TICK);

    /** After G1 has marked the garbage, one young collection selects the regions, and up to eight more empty them. */
    static final int PARTIAL_COLLECTIONS = 10;

    private static final Logger LOG = LoggerFactory.getLogger(HeapPressure.class);

    // These are fractions of the heap. The gaps between them limit the frequency of collections.
    private static final double COLLECT_AT = 0.8;
    private static final double HIGH_AT = 0.7;
    private static final double LOW_AT = 0.55;

    private volatile boolean hasMuchState;
    private volatile boolean isHigh;
    private long highChecks;

    /** Is set while the signal is low, and a requested collection has yet to remove the garbage. */
    private @Nullable Request request;

    /** The numbers of collections at the time of a request. */
    private record Request(long full, long partial) {
        boolean isComplete(OldGeneration old) {
            return old.fullCollections() > full || old.partialCollections() - partial >= PARTIAL_COLLECTIONS;
        }
    }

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

    /** Updates the signal. One thread calls this with a delay of {@link Admission#TICK}. */
    public void check(OldGeneration old) {
        if (isHigh) {
            checkForRoom(old);
        } else if (hasMuchState) {
            checkForShortage(old);
        }
    }

    private void checkForShortage(OldGeneration old) {
        if (request == null) {
            if (old.usage() < COLLECT_AT) {
                return;
            }
            long full = old.fullCollections();
            old.collect();
            request = new Request(full, old.partialCollections());
        } else if (!old.isIncremental() && !request.isComplete(old)) {
            // The JVM has ignored the request. With G1, another one would cancel the removal of the marked garbage.
            old.collect();
        }
        // The usage is read last, so that it is not older than the collections.
        boolean isComplete = request.isComplete(old);
        double used = old.usage();
        if (used < HIGH_AT) {
            request = null;
        } else if (isComplete) {
            request = null;
            highChecks = 0;
            isHigh = true;
            LOG.warn(
                    "The heap is {} % full after a collection, so the memory limits of requests, queues, groups and AMQP"
                            + " clients are lowered to a quarter. Raise MILLRACE_HEAP, or add brokers.",
                    Math.round(100 * used));
        }
    }

    private void checkForRoom(OldGeneration old) {
        if (old.usage() >= LOW_AT && ++highChecks < CONFIRM_CHECKS) {
            return;
        }
        highChecks = 0;
        if (old.usage() >= HIGH_AT) {
            old.collect();
        }
        if (old.usage() < HIGH_AT) {
            isHigh = false;
            LOG.info("The heap has room again, so the memory limits are restored");
        }
    }
}
