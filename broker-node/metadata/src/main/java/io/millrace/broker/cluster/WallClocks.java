package io.millrace.broker.cluster;

import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/**
 * Compares the clocks of the brokers, which each broker sends to the others every second: its wall clock and its
 * {@link SteadyClock}. One wrong clock has no effect: only a time that a majority has reached counts. Thread safe.
 */
public final class WallClocks {
    /** The steady clock of a broker that does not know the length of its outage yet. */
    public static final long NOT_KNOWN = -1;

    static final long STEADY_NANOS = TimeUnit.MINUTES.toNanos(1);

    /** After this time without a report, a clock counts as new. */
    private static final long SILENCE_NANOS = TimeUnit.SECONDS.toNanos(30);

    private static final long JUMP_MILLIS = 1_000;

    private final LongSupplier nanos;
    private final Map<Integer, Reading> readings = new ConcurrentHashMap<>();

    /**
     * The last report of a clock.
     *
     * @param aheadMillis difference to the monotonic clock of this broker
     * @param steadyMillis the steady clock, as it was reported
     * @param sinceNanos when the clock last jumped, or was first reported
     */
    private record Reading(long aheadMillis, long steadyMillis, long sinceNanos, long heardNanos) {
        boolean isSteady(long now) {
            return now - sinceNanos >= STEADY_NANOS;
        }

        /** Whether the report has a time that shards may follow. */
        boolean counts(long now) {
            return now - heardNanos < SILENCE_NANOS && steadyMillis != NOT_KNOWN;
        }

        /** Returns the difference between that time and the monotonic clock of this broker. */
        long steadyAheadMillis() {
            return steadyMillis - TimeUnit.NANOSECONDS.toMillis(heardNanos);
        }

        boolean goesOn(long aheadNow, long now) {
            return Math.abs(aheadNow - aheadMillis) < JUMP_MILLIS && now - heardNanos < SILENCE_NANOS;
        }
    }

    /** @param nanos a monotonic clock */
    public WallClocks(LongSupplier nanos) {
        this.nanos = nanos;
    }

    /** Records the current time of a broker's clocks; this broker's own clocks are reported here too. */
    public void heard(int broker, long wallMillis, long steadyMillis) {
        long now = nanos.getAsLong();
        long ahead = wallMillis - TimeUnit.NANOSECONDS.toMillis(now);
        readings.compute(
                broker,
                (any, last) -> new Reading(
                        ahead, steadyMillis, last != null && last.goesOn(ahead, now) ? last.sinceNanos() : now, now));
    }

    /**
     * Returns the latest time that a majority of these brokers has reached, in milliseconds since the epoch. Empty: not
     * known yet.
     */
    public OptionalLong reached(Collection<Integer> brokers) {
        long now = nanos.getAsLong();
        return majority(brokers, reading -> reading.counts(now), Reading::steadyAheadMillis, now);
    }

    /** Returns the median time of three or more brokers, if all of them report one. */
    public OptionalLong agreed(Collection<Integer> brokers) {
        long now = nanos.getAsLong();
        boolean areAllKnown = brokers.stream().map(readings::get).allMatch(one -> one != null && one.counts(now));
        return brokers.size() >= 3 && areAllKnown ? reached(brokers) : OptionalLong.empty();
    }

    /** Whether a broker's wall clock has not jumped for a minute, up to and including this reading. */
    public boolean isSteady(int broker, long wallMillis) {
        long now = nanos.getAsLong();
        Reading last = readings.get(broker);
        return last != null && last.isSteady(now) && last.goesOn(wallMillis - TimeUnit.NANOSECONDS.toMillis(now), now);
    }

    /**
     * Returns how far a broker's clock is ahead of what a majority of these brokers has reached now. Negative: the
     * clock is behind. 0 also where the difference is not known.
     */
    public long aheadMillis(int broker, Collection<Integer> brokers) {
        long now = nanos.getAsLong();
        Reading own = readings.get(broker);
        OptionalLong others =
                majority(brokers, reading -> now - reading.heardNanos() < SILENCE_NANOS, Reading::aheadMillis, now);
        return own == null || others.isEmpty()
                ? 0
                : own.aheadMillis() + TimeUnit.NANOSECONDS.toMillis(now) - others.getAsLong();
    }

    private OptionalLong majority(
            Collection<Integer> brokers, Predicate<Reading> counts, Function<Reading, Long> aheadMillis, long now) {
        List<Long> ahead = brokers.stream()
                .map(readings::get)
                .filter(Objects::nonNull)
                .filter(counts)
                .map(aheadMillis)
                .sorted(Comparator.reverseOrder())
                .toList();
        int majority = brokers.size() / 2 + 1;
        return ahead.size() < majority
                ? OptionalLong.empty()
                : OptionalLong.of(ahead.get(majority - 1) + TimeUnit.NANOSECONDS.toMillis(now));
    }
}
