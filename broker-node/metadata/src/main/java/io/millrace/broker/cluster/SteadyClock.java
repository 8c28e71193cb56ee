package io.millrace.broker.cluster;

import com.google.common.hash.Hashing;
import io.millrace.time.Time;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A broker's measure of elapsed time, across restarts. Shard time follows it. It begins at the wall clock of the first
 * start, and does not move when the wall clock is set. Used by one thread at a time.
 *
 * <p>The length of an outage comes from the machine's uptime. After a reboot only the wall clock can tell it, and that
 * may be wrong at first. A short outage then counts at once. A long one counts when the machine has had a minute to
 * correct its clock, since expired records cannot be restored.
 */
public final class SteadyClock {
    private static final long SHORT_OUTAGE_MILLIS = Duration.ofMinutes(10).toMillis();
    private static final long CORRECTION_MILLIS = TimeUnit.NANOSECONDS.toMillis(WallClocks.STEADY_NANOS);

    /** Smaller differences between two clocks are errors of measurement. */
    private static final long TOLERANCE_MILLIS = 2_000;

    private static final long MAX_READING_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
    private static final int MAX_ATTEMPTS = 5;

    private final Time time;
    private final Supplier<@Nullable Uptime> uptime;
    private final @Nullable Mark stored;
    private final long lastRunMillis;

    /** The last reading; null: the length of the outage is not known yet. */
    private @Nullable Mark last;

    private long lastNanos;

    /** Whether the outage is counted in full: the wall clock has no influence any more. */
    private boolean isSettled;

    /**
     * Simultaneous readings of the steady clock, the wall clock and the uptime. The text is stored in the data
     * directory.
     */
    public record Mark(
            long steadyMillis, long wallMillis, @Nullable Uptime uptime) {
        public String text() {
            String values = steadyMillis + " " + wallMillis
                    + (uptime == null ? "" : " " + uptime.boot() + " " + uptime.millis());
            return checksum(values) + values;
        }

        /** A wrong digit could move shard time by years. */
        private static String checksum(String values) {
            return Hashing.crc32c().hashString(values, StandardCharsets.UTF_8) + " ";
        }

        /** Returns null for a damaged text. */
        public static @Nullable Mark parse(String text) {
            String values = text.substring(text.indexOf(' ') + 1).strip();
            if (!text.startsWith(checksum(values))) {
                return null;
            }
            List<String> words = List.of(values.split(" ", -1));
            try {
                return words.size() != 2 && words.size() != 4
                        ? null
                        : new Mark(
                                Long.parseLong(words.get(0)),
                                Long.parseLong(words.get(1)),
                                words.size() == 2 ? null : new Uptime(words.get(2), Long.parseLong(words.get(3))));
            } catch (NumberFormatException e) {
                return null;
            }
        }

        /**
         * Returns the time since this mark by the wall clock. A wall clock that was behind the steady clock may have
         * been corrected since. The outage is then the shorter of the two possible ones, so nothing expires early.
         */
        private long outageUntil(long wallNow) {
            return Math.max(0, wallNow - (wallNow >= steadyMillis ? Math.max(steadyMillis, wallMillis) : wallMillis));
        }

        /** Whether the wall clock was set, or the steady clock corrected, since an earlier mark. */
        public boolean isShiftedFrom(Mark earlier) {
            return Math.abs(wallMillis - steadyMillis - (earlier.wallMillis - earlier.steadyMillis)) > TOLERANCE_MILLIS;
        }
    }

    /**
     * @param stored the last {@link #mark} of an earlier run; null: there is none
     * @param lastEntryMillis the latest shard time in the data directory; 0: the directory is new
     */
    public SteadyClock(Time time, Supplier<@Nullable Uptime> uptime, @Nullable Mark stored, long lastEntryMillis) {
        this.time = time;
        this.uptime = uptime;
        this.stored = stored;
        this.lastRunMillis = stored == null ? lastEntryMillis : stored.steadyMillis();
    }

    /**
     * Returns the current time in milliseconds; empty: the length of the outage is not known yet.
     *
     * @param isWallSteady the wall clock has not jumped for a minute
     */
    public OptionalLong read(boolean isWallSteady) {
        long nanos;
        long wall;
        Uptime up;
        int attempts = 0;
        do { // a pause between the readings would count twice: once for each clock
            nanos = time.nanos();
            wall = time.millis();
            up = uptime.get();
        } while (time.nanos() - nanos > MAX_READING_NANOS && ++attempts < MAX_ATTEMPTS);
        long now = continued(nanos, up);
        if (!isSettled) {
            now = Math.max(now, afterOutage(wall, up, isWallSteady));
        }
        if (now == Long.MIN_VALUE) {
            return OptionalLong.empty();
        }
        // Carry the fraction of a millisecond over to the next reading.
        lastNanos = last == null ? nanos : nanos - (nanos - lastNanos) % 1_000_000;
        last = new Mark(now, wall, up);
        return OptionalLong.of(now);
    }

    private long continued(long nanos, @Nullable Uptime up) {
        if (last == null) {
            return Long.MIN_VALUE;
        }
        long running = TimeUnit.NANOSECONDS.toMillis(nanos - lastNanos);
        long withSuspension = up == null ? -1 : up.millisSince(last.uptime());
        return last.steadyMillis() + (withSuspension > running + TOLERANCE_MILLIS ? withSuspension : running);
    }

    /** Returns the time including the outage; {@link Long#MIN_VALUE}: it cannot be trusted yet. */
    private long afterOutage(long wall, @Nullable Uptime up, boolean isWallSteady) {
        long measured = stored == null || up == null ? -1 : up.millisSince(stored.uptime());
        if (measured >= 0) {
            isSettled = true;
            return lastRunMillis + measured;
        }
        long byWall = stored == null ? wall : lastRunMillis + stored.outageUntil(wall);
        isSettled = lastRunMillis == 0
                || isWallSteady
                || (stored != null && up != null && up.millis() >= CORRECTION_MILLIS);
        return isSettled || byWall - lastRunMillis <= SHORT_OUTAGE_MILLIS ? byWall : Long.MIN_VALUE;
    }

    /**
     * Adopts the time of the cluster if the last reading is far from it. Otherwise a wall clock that was wrong at the
     * first start would count against the majority for ever.
     *
     * @param isSource this clock is one of those that define the cluster's time. They tolerate more, because delayed
     * reports would make them set each other back. The others follow closely, so that all shards have the same time.
     */
    public void align(long agreedMillis, boolean isSource) {
        long tolerance = isSource ? CORRECTION_MILLIS : TOLERANCE_MILLIS;
        if (last != null && Math.abs(agreedMillis - last.steadyMillis()) > tolerance) {
            last = new Mark(agreedMillis, last.wallMillis(), last.uptime());
            isSettled = true;
        }
    }

    /** Returns what the next run needs to measure its outage; null: the stored mark is still the best one. */
    public @Nullable Mark mark() {
        return isSettled ? last : null;
    }
}
