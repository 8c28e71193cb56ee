package io.millrace.schemas.state;

import java.time.Instant;

/**
 * Chooses where IDs continue after registrations may have been lost. Two restores of one backup have the same state, so
 * only the time can give them different IDs.
 */
final class SkippedIds {
    private static final long MINIMUM = 100_000;
    private static final long ORIGIN_MILLIS =
            Instant.parse("2025-01-01T00:00:00Z").toEpochMilli();

    /** The seconds wrap after 31 years, so that a wrong clock cannot use up the IDs. */
    private static final long PERIOD_SECONDS = 1_000_000_000;

    private SkippedIds() {}

    /** Returns the last ID to skip. It rises with the time even if the highest ID is ahead of the clock. */
    static long last(int highestId, long nowMillis) {
        long seconds = Math.max(0, nowMillis - ORIGIN_MILLIS) / 1_000 % PERIOD_SECONDS;
        return Math.max(seconds, highestId + MINIMUM + seconds % MINIMUM);
    }
}
