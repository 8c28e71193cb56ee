package io.millrace.storage.index;

import io.millrace.storage.Family;
import io.millrace.storage.Rows;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.EnumMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Uncommitted changes on top of committed rows, which do not change while the overlay exists. Not thread safe. Reads
 * see both; the underlying rows are never written. There are few changes (those of one apply), so they are kept in
 * sorted maps on the heap. So a row that an apply accesses twenty times costs one read from the store.
 */
final class Overlay implements Rows, RowSource {
    /**
     * Marks a deleted row. It is compared by identity and never leaves this class, because an empty array is a valid
     * value.
     */
    private static final byte[] DELETED = new byte[0];

    private static final NavigableMap<byte[], byte[]> NONE =
            Collections.unmodifiableNavigableMap(new TreeMap<>(Arrays::compareUnsigned));

    private final RowSource base;
    private final Map<Family, NavigableMap<byte[], byte[]>> changes = new EnumMap<>(Family.class);

    /** The deleted ranges of the underlying rows. Few families have any. */
    private final Map<Family, List<Range>> ranges = new EnumMap<>(Family.class);

    private record Range(byte[] from, byte[] to) {
        boolean holds(byte[] key) {
            return Arrays.compareUnsigned(from, key) <= 0 && Arrays.compareUnsigned(key, to) < 0;
        }
    }

    Overlay(RowSource base) {
        this.base = base;
    }

    /** Receives each change. */
    interface Changes {
        void put(Family family, byte[] key, byte[] value);

        void delete(Family family, byte[] key);

        /** Called before all other changes. */
        void deleteRange(Family family, byte[] from, byte[] to);
    }

    /** Visits every change, ordered by family and key. */
    @SuppressWarnings("ReferenceEquality") // DELETED is a marker
    void forEach(Changes visitor) {
        ranges.forEach((family, all) -> all.forEach(range -> visitor.deleteRange(family, range.from(), range.to())));
        for (Map.Entry<Family, NavigableMap<byte[], byte[]>> family : changes.entrySet()) {
            for (Map.Entry<byte[], byte[]> row : family.getValue().entrySet()) {
                if (row.getValue() == DELETED) {
                    visitor.delete(family.getKey(), row.getKey());
                } else {
                    visitor.put(family.getKey(), row.getKey(), row.getValue());
                }
            }
        }
    }

    /** Returns whether this overlay changes the row. */
    boolean covers(Family family, byte[] key) {
        return changed(family).containsKey(key);
    }

    @Override
    @SuppressWarnings("ReferenceEquality") // DELETED is a marker
    public byte @Nullable [] get(Family family, byte[] key) {
        byte[] changed = changed(family).get(key);
        if (changed == null) {
            return range(family, key) == null ? base.get(family, key) : null;
        }
        return changed == DELETED ? null : changed;
    }

    @Override
    public void put(Family family, byte[] key, byte[] value) {
        // An empty array of the caller is never mistaken for a deletion, because DELETED never leaves this class.
        changing(family).put(key, value);
    }

    @Override
    public void delete(Family family, byte[] key) {
        changing(family).put(key, DELETED);
    }

    @Override
    public void deleteRange(Family family, byte[] from, byte[] to) {
        if (Arrays.compareUnsigned(from, to) < 0) {
            changing(family).subMap(from, true, to, false).clear();
            ranges.computeIfAbsent(family, any -> new ArrayList<>()).add(new Range(from, to));
        }
    }

    private @Nullable Range range(Family family, byte[] key) {
        for (Range range : ranges.getOrDefault(family, List.of())) {
            if (range.holds(key)) {
                return range;
            }
        }
        return null;
    }

    @Override
    public @Nullable Row floor(Family family, byte[] lowest, byte[] key) {
        return below(family, lowest, key, true);
    }

    @Override
    @SuppressWarnings("ReferenceEquality") // DELETED is a marker
    public @Nullable Row below(Family family, byte[] lowest, byte[] key, boolean inclusive) {
        NavigableMap<byte[], byte[]> changed = changed(family);
        Map.Entry<byte[], byte[]> own = inclusive ? changed.floorEntry(key) : changed.lowerEntry(key);
        while (own != null && own.getValue() == DELETED && Arrays.compareUnsigned(own.getKey(), lowest) >= 0) {
            own = changed.lowerEntry(own.getKey());
        }
        Row row = base.below(family, lowest, key, inclusive);
        while (row != null) {
            Range range = range(family, row.key());
            if (range == null && !changed.containsKey(row.key())) {
                break;
            }
            row = base.below(family, lowest, range == null ? row.key() : range.from(), false);
        }
        if (own == null || Arrays.compareUnsigned(own.getKey(), lowest) < 0) {
            return row;
        }
        return row != null && Arrays.compareUnsigned(row.key(), own.getKey()) > 0
                ? row
                : new Row(own.getKey(), own.getValue());
    }

    @Override
    public void scan(Family family, byte[] from, byte[] to, BiPredicate<byte[], byte[]> visitor) {
        if (Arrays.compareUnsigned(from, to) >= 0) {
            return;
        }
        NavigableMap<byte[], byte[]> changed = changed(family);
        if (changed.isEmpty() && !ranges.containsKey(family)) {
            base.scan(family, from, to, visitor);
            return;
        }
        Merge merge = new Merge(changed.subMap(from, true, to, false), visitor);
        base.scan(family, from, to, (key, value) -> range(family, key) != null || merge.test(key, value));
        merge.finish();
    }

    private NavigableMap<byte[], byte[]> changed(Family family) {
        return changes.getOrDefault(family, NONE);
    }

    private NavigableMap<byte[], byte[]> changing(Family family) {
        return changes.computeIfAbsent(family, any -> new TreeMap<>(Arrays::compareUnsigned));
    }

    /** Merges the underlying rows and the changes, and passes them to a visitor in key order. */
    private static final class Merge implements BiPredicate<byte[], byte[]> {
        private final Iterator<Map.Entry<byte[], byte[]>> changes;
        private final BiPredicate<byte[], byte[]> visitor;
        private Map.@Nullable Entry<byte[], byte[]> next;
        private boolean stopped;

        Merge(NavigableMap<byte[], byte[]> changes, BiPredicate<byte[], byte[]> visitor) {
            this.changes = changes.entrySet().iterator();
            this.visitor = visitor;
            advance();
        }

        @Override
        public boolean test(byte[] key, byte[] value) {
            int order = -1;
            while (!stopped && next != null && (order = Arrays.compareUnsigned(next.getKey(), key)) < 0) {
                visitNext();
            }
            if (stopped) {
                return false;
            }
            if (next != null && order == 0) {
                visitNext();
            } else {
                stopped = !visitor.test(key, value);
            }
            return !stopped;
        }

        void finish() {
            while (!stopped && next != null) {
                visitNext();
            }
        }

        @SuppressWarnings("ReferenceEquality") // DELETED is a marker
        private void visitNext() {
            Map.Entry<byte[], byte[]> change = next;
            if (change == null) {
                throw new IllegalStateException("the index transaction has no more changes to iterate over");
            }
            advance();
            if (change.getValue() != DELETED) {
                stopped = !visitor.test(change.getKey(), change.getValue());
            }
        }

        private void advance() {
            next = changes.hasNext() ? changes.next() : null;
        }
    }
}
