package io.millrace.broker.queue.state;

import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A map in insertion order whose table shrinks after {@link #remove}. Otherwise each of thousands of feeds would keep the
 * table of its busiest moment. Views are valid until the next removal.
 */
public final class ShrinkingMap<V> {
    /** A table for fewer entries is kept. */
    private static final int SMALL = 24;

    private Map<Long, V> map = new LinkedHashMap<>();
    private int peak;

    public @Nullable V get(long key) {
        return map.get(key);
    }

    /** Returns the previous value, if there was one. */
    public @Nullable V put(long key, V value) {
        return map.put(key, value);
    }

    public V computeIfAbsent(long key, Function<Long, V> create) {
        return map.computeIfAbsent(key, create);
    }

    public @Nullable V remove(long key) {
        peak = Math.max(peak, map.size());
        V removed = map.remove(key);
        if (peak > SMALL && map.size() < peak / 16) {
            map = new LinkedHashMap<>(map);
            peak = map.size();
        }
        return removed;
    }

    public Set<Long> keySet() {
        return map.keySet();
    }

    public Collection<V> values() {
        return map.values();
    }

    public int size() {
        return map.size();
    }

    public boolean isEmpty() {
        return map.isEmpty();
    }
}
