package io.millrace.broker.metadata.image;

import io.millrace.replication.state.Retention;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The settings of a topic for the retention of its records. Pure. */
public final class TopicRetention {
    /** Age since the append after which a record can no longer be read. */
    public static final String MILLIS = "retention.millis";
    /** Maximum size of a partition. */
    public static final String BYTES = "retention.bytes";
    /** Maximum age up to which a record is kept that a group has not read yet. */
    public static final String UNCONSUMED_MILLIS = "retain.unconsumed.millis";
    /** Maximum size of the partition up to which such records are kept. */
    public static final String UNCONSUMED_BYTES = "retain.unconsumed.bytes";

    static final List<String> KEYS = List.of(UNCONSUMED_BYTES, UNCONSUMED_MILLIS, BYTES, MILLIS);

    private static final String UNLIMITED = "-1";
    private static final String OFF = "0";
    public static final long MIN_MILLIS = 1_000;
    public static final long MAX_MILLIS = Duration.ofDays(36_500).toMillis();
    public static final long MIN_BYTES = 1_024;
    public static final long MAX_BYTES = 1L << 50;

    private TopicRetention() {}

    /**
     * Returns the retention of topics without settings.
     *
     * @param time zero: unlimited
     * @param bytes 0: unlimited
     */
    public static Retention defaults(Duration time, long bytes) {
        return new Retention(
                time.isZero() ? Retention.UNLIMITED : time.toMillis(), bytes == 0 ? Retention.UNLIMITED : bytes, 0, 0);
    }

    /** Returns the effective retention. It has no limit unless the cleanup policy deletes. */
    static Retention effective(Map<String, String> set, Retention defaults) {
        if (!CleanupConfig.effective(set).deletes()) {
            return Retention.FOREVER;
        }
        return new Retention(
                limit(set.get(MILLIS), defaults.millis()),
                limit(set.get(BYTES), defaults.bytes()),
                limit(set.get(UNCONSUMED_MILLIS), defaults.unconsumedMillis()),
                limit(set.get(UNCONSUMED_BYTES), defaults.unconsumedBytes()));
    }

    private static long limit(@Nullable String text, long standard) {
        return text == null ? standard : text.equals(UNLIMITED) ? Retention.UNLIMITED : Long.parseLong(text);
    }

    static Map<String, String> asMap(Retention retention) {
        return Map.of(
                MILLIS, text(retention.millis()),
                BYTES, text(retention.bytes()),
                UNCONSUMED_MILLIS, text(retention.unconsumedMillis()),
                UNCONSUMED_BYTES, text(retention.unconsumedBytes()));
    }

    private static String text(long limit) {
        return limit == Retention.UNLIMITED ? UNLIMITED : Long.toString(limit);
    }

    /** Returns what would be valid instead of an invalid value; null: the value is valid. */
    static @Nullable String expected(String key, String value) {
        boolean isTime = key.equals(MILLIS) || key.equals(UNCONSUMED_MILLIS);
        long least = isTime ? MIN_MILLIS : MIN_BYTES;
        long most = isTime ? MAX_MILLIS : MAX_BYTES;
        boolean isPolicy = key.equals(UNCONSUMED_MILLIS) || key.equals(UNCONSUMED_BYTES);
        if (value.equals(isPolicy ? OFF : UNLIMITED) || TopicConfig.isWithin(value, least, most)) {
            return null;
        }
        return (isPolicy ? OFF + " (no such bound)" : UNLIMITED + " (without a limit)") + ", or " + least + " to "
                + most + (isTime ? " milliseconds" : " bytes for each partition");
    }
}
