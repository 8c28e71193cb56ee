package io.millrace.broker.metadata.image;

import com.google.common.base.Ascii;
import io.millrace.broker.config.Spelling;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.replication.state.Retention;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The settings of a topic: their keys, permitted values and effective values. Pure. A key that has no effect yet is not
 * accepted.
 *
 * @param maxBatchBytes largest record batch, header included
 * @param idWindowMillis time for which a message id is stored; 0: message ids are ignored
 * @param retention how long records are kept: {@link TopicRetention}
 */
public record TopicConfig(
        int maxBatchBytes, Timestamps timestamps, long idWindowMillis, CleanupConfig cleanup, Retention retention) {
    public static final String MAX_BATCH_BYTES = "max.batch.bytes";
    public static final String TIMESTAMP_TYPE = "timestamp.type";
    public static final String ID_WINDOW = "message.id.window.millis";

    public static final int MIN_BATCH_BYTES = 1024;
    private static final int DEFAULT_BATCH_BYTES = 4 << 20;

    /** Longer than every key. */
    private static final int MAX_SHOWN_KEY = 100;

    private static final long MIN_ID_WINDOW = 1_000;
    private static final long MAX_ID_WINDOW = 7 * 24 * 3_600_000L;
    private static final List<String> KEYS = Stream.concat(
                    Stream.of(MAX_BATCH_BYTES, ID_WINDOW, TIMESTAMP_TYPE),
                    Stream.concat(CleanupConfig.KEYS.stream(), TopicRetention.KEYS.stream()))
            .sorted()
            .toList();

    /** The clock that sets a record's timestamp. */
    public enum Timestamps {
        CREATE_TIME("CreateTime"),
        LOG_APPEND_TIME("LogAppendTime");

        private final String text;

        Timestamps(String text) {
            this.text = text;
        }

        @Override
        public String toString() {
            return text;
        }

        static @Nullable Timestamps of(String text) {
            for (Timestamps value : values()) {
                if (value.text.toLowerCase(Locale.ROOT).equals(text.toLowerCase(Locale.ROOT))) {
                    return value;
                }
            }
            return null;
        }
    }

    /**
     * Returns the effective values where {@code set} was set, on a broker that permits batches of {@code limitBytes}.
     * The values must have been checked.
     *
     * @param retention where none was set
     */
    public static TopicConfig effective(Map<String, String> set, int limitBytes, Retention retention) {
        String bytes = set.get(MAX_BATCH_BYTES);
        return new TopicConfig(
                Math.min(limitBytes, bytes == null ? DEFAULT_BATCH_BYTES : Integer.parseInt(bytes)),
                timestamps(set),
                Long.parseLong(set.getOrDefault(ID_WINDOW, "0")),
                CleanupConfig.effective(set),
                TopicRetention.effective(set, retention));
    }

    /** Returns the effective clock of timestamps where {@code set} was set. */
    public static Timestamps timestamps(Map<String, String> set) {
        String type = set.get(TIMESTAMP_TYPE);
        Timestamps timestamps = type == null ? null : Timestamps.of(type);
        return timestamps == null ? Timestamps.CREATE_TIME : timestamps;
    }

    /** Returns all keys with their values, as text. */
    public SortedMap<String, String> asMap() {
        SortedMap<String, String> all = new TreeMap<>(cleanup.asMap());
        all.put(MAX_BATCH_BYTES, Integer.toString(maxBatchBytes));
        all.put(ID_WINDOW, Long.toString(idWindowMillis));
        all.put(TIMESTAMP_TYPE, timestamps.toString());
        all.putAll(TopicRetention.asMap(retention));
        return all;
    }

    /** Returns the fault of the first invalid setting; null: all are valid. */
    public static @Nullable Fault fault(String resource, Map<String, String> set, int limitBytes) {
        Fault unknown = unknownKey(resource, set.keySet());
        if (unknown != null) {
            return unknown;
        }
        String bytes = set.get(MAX_BATCH_BYTES);
        if (bytes != null && !isWithin(bytes, MIN_BATCH_BYTES, limitBytes)) {
            return invalid(
                    resource,
                    MAX_BATCH_BYTES,
                    bytes,
                    MIN_BATCH_BYTES + " to " + limitBytes + " bytes (the broker's limits.max-batch-bytes)");
        }
        String window = set.get(ID_WINDOW);
        if (window != null && !window.equals("0") && !isWithin(window, MIN_ID_WINDOW, MAX_ID_WINDOW)) {
            return invalid(
                    resource,
                    ID_WINDOW,
                    window,
                    "0 (ids are not looked at), or " + MIN_ID_WINDOW + " to " + MAX_ID_WINDOW + " milliseconds");
        }
        String type = set.get(TIMESTAMP_TYPE);
        if (type != null && Timestamps.of(type) == null) {
            return invalid(resource, TIMESTAMP_TYPE, type, "CreateTime or LogAppendTime");
        }
        CleanupConfig.Wrong wrong = CleanupConfig.wrong(set);
        if (wrong != null) {
            return invalid(resource, wrong.key(), wrong.value(), wrong.allowed());
        }
        for (String key : TopicRetention.KEYS) {
            String value = set.get(key);
            String expected = value == null ? null : TopicRetention.expected(key, value);
            if (value != null && expected != null) {
                return invalid(resource, key, value, expected);
            }
        }
        return null;
    }

    public static boolean isKey(String name) {
        return KEYS.contains(name);
    }

    public static @Nullable Fault unknownKey(String resource, Collection<String> keys) {
        for (String name : keys) {
            if (!isKey(name)) {
                String key = Ascii.truncate(name, MAX_SHOWN_KEY, "…");
                String suggestion = Spelling.closest(key, KEYS)
                        .map(known -> " Did you mean '" + known + "'?")
                        .orElse("");
                return Fault.of(
                        ErrorCode.UNKNOWN_CONFIG,
                        resource,
                        "There is no topic setting '" + key + "'." + suggestion + " Known: " + String.join(", ", KEYS)
                                + ".");
            }
        }
        return null;
    }

    static boolean isWithin(String text, long least, long most) {
        try {
            long value = Long.parseLong(text);
            return least <= value && value <= most;
        } catch (NumberFormatException e) {
            return false;
        }
    }

    private static Fault invalid(String resource, String key, String value, String allowed) {
        return Fault.of(
                ErrorCode.INVALID_CONFIG,
                resource,
                key + ": " + TopicQuantities.problem(key, value) + "; allowed: " + allowed + ".");
    }
}
