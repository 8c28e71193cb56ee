package io.millrace.tiered.backup;

import io.millrace.broker.metadata.routing.ItemResult;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;

/**
 * A reading of another broker's monotonic clock. It was taken between two readings of the coordinator's clock, which
 * bounds the offset between the two. All values are nanoseconds, and may overflow. Pure.
 */
public record ClockReading(long sentNanos, long receivedNanos, long brokerNanos) {
    private static final long MIN_DRIFT_NANOS = 1_000_000;

    /** Two clocks are assumed to differ in rate by at most one part in this many. */
    private static final long DRIFT = 1_000;

    private static final long SLOW_NANOS = 50_000_000;
    private static final int MAX_READINGS = 4;

    /**
     * Returns the reading with the shortest round trip for each broker. Slow readings are repeated, because a snapshot
     * delays writes by the round trip, and misses its instant if that is too long. A failed call is not repeated.
     */
    static Map<Integer, ItemResult<ClockReading>> fastest(
            Collection<Integer> brokers, Function<Collection<Integer>, Map<Integer, ItemResult<ClockReading>>> read) {
        Map<Integer, ItemResult<ClockReading>> fastest = new TreeMap<>();
        Collection<Integer> remaining = brokers;
        for (int i = 0; i < MAX_READINGS && !remaining.isEmpty(); i++) {
            List<Integer> slow = new ArrayList<>();
            read.apply(remaining).forEach((broker, result) -> {
                fastest.merge(broker, result, ClockReading::faster);
                if (result.fault() == null && result.get().roundTripNanos() > SLOW_NANOS) {
                    slow.add(broker);
                }
            });
            remaining = slow;
        }
        return fastest;
    }

    private static ItemResult<ClockReading> faster(ItemResult<ClockReading> known, ItemResult<ClockReading> next) {
        return next.fault() == null && next.get().roundTripNanos() < known.get().roundTripNanos() ? next : known;
    }

    private long roundTripNanos() {
        return receivedNanos - sentNanos;
    }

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
