package io.millrace.kafka.api.message;

import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;

/**
 * The items of a request with one item for each key, so that repetition enlarges neither the work nor the response.
 * Keys are comparable, which keeps a hash table fast if their hash codes collide.
 */
public final class Distinct<T> {
    private final Function<T, String> key;
    private final Map<String, T> first = new LinkedHashMap<>();
    private final Set<String> repeated = new HashSet<>();

    public Distinct(Iterable<T> items, Function<T, String> key) {
        this.key = key;
        for (T item : items) {
            String name = key.apply(item);
            if (first.putIfAbsent(name, item) != null) {
                repeated.add(name);
            }
        }
    }

    /** Returns the first item of each key, in the order of the request. */
    public List<T> items() {
        return List.copyOf(first.values());
    }

    /** Whether the request has another item with the same key. */
    public boolean isRepeated(T item) {
        return repeated.contains(key.apply(item));
    }
}
