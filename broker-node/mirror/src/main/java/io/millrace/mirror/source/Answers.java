package io.millrace.mirror.source;

import java.util.Map;

/**
 * The result of a request for several items. Each item is in one of the two maps.
 *
 * @param problems the reason for each item that failed
 */
public record Answers<K, V>(Map<K, V> values, Map<K, String> problems) {
    public Answers {
        values = Map.copyOf(values);
        problems = Map.copyOf(problems);
    }

    public static <K, V> Answers<K, V> none() {
        return new Answers<>(Map.of(), Map.of());
    }
}
