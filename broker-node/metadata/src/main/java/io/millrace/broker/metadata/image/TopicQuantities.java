package io.millrace.broker.metadata.image;

import io.millrace.text.Durations;
import io.millrace.text.Sizes;
import java.time.temporal.ChronoUnit;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;

/**
 * Parses the sizes and durations in the settings of a topic. The last word of a key is the unit of its value. Users may
 * write values with other units. The metadata contains plain numbers, which every release reads. Pure.
 */
public final class TopicQuantities {
    private static final Pattern NUMBER = Pattern.compile("-?\\d+");

    private TopicQuantities() {}

    /**
     * Returns the same settings with plain numbers: {@code retention.millis=7d} becomes 604800000. Invalid values stay
     * unchanged.
     */
    public static Map<String, String> plain(Map<String, String> set) {
        Map<String, String> plain = new TreeMap<>();
        set.forEach((key, value) -> {
            try {
                plain.put(key, plain(key, value.strip()));
            } catch (IllegalArgumentException e) {
                plain.put(key, value);
            }
        });
        return plain;
    }

    /** Returns why a value is invalid. */
    static String problem(String key, String value) {
        try {
            return "'" + plain(key, value) + "' is not allowed";
        } catch (IllegalArgumentException e) {
            return String.valueOf(e.getMessage());
        }
    }

    private static String plain(String key, String value) {
        if (NUMBER.matcher(value).matches()) {
            return value;
        }
        if (key.endsWith(".bytes")) {
            return Long.toString(Sizes.parse(value));
        }
        return key.endsWith(".millis")
                ? Long.toString(Durations.parse(value, ChronoUnit.MILLIS).toMillis())
                : value;
    }
}
