package io.millrace.storage.index;

import io.millrace.storage.Family;
import io.millrace.storage.Rows.Row;
import java.util.Arrays;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/**
 * The committed rows that transactions have read last. Each entry of a busy shard reads the same few rows, and a read
 * from RocksDB costs more than the rest of a small command. The index passes each commit to the cache. Owned by the
 * writing thread.
 */
final class RowCache implements Overlay.Changes {
    static final int MAX_ROWS = 256;

    /** The maximum size of a cached row, with its key. */
    static final int MAX_ROW_BYTES = 2 << 10;

    /** The value of a key without a row. It is compared by identity, because an empty array is a valid value. */
    private static final byte[] ABSENT = new byte[0];

    /** In the order of their last use. */
    private final Map<Key, byte[]> rows = new LinkedHashMap<>(2 * MAX_ROWS, 0.75f, true);

    private record Key(Family family, byte[] bytes) {
        @Override
        public boolean equals(@Nullable Object other) {
            return other instanceof Key key && family == key.family && Arrays.equals(bytes, key.bytes);
        }

        @Override
        public int hashCode() {
            return Arrays.hashCode(bytes);
        }
    }

    /** Returns a source that answers reads of single rows from this cache, and all others from the store. */
    RowSource over(RowSource store) {
        return new RowSource() {
            @Override
            public byte @Nullable [] get(Family family, byte[] key) {
                byte[] cached = rows.get(new Key(family, key));
                if (cached != null) {
                    return cached == ABSENT ? null : cached.clone();
                }
                byte[] stored = store.get(family, key);
                add(new Key(family, key.clone()), stored == null ? ABSENT : stored.clone());
                return stored;
            }

            @Override
            public @Nullable Row below(Family family, byte[] lowest, byte[] key, boolean inclusive) {
                return store.below(family, lowest, key, inclusive);
            }

            @Override
            public void scan(Family family, byte[] from, byte[] to, BiPredicate<byte[], byte[]> visitor) {
                store.scan(family, from, to, visitor);
            }
        };
    }

    private void add(Key key, byte[] value) {
        if (!fits(key, value)) {
            return;
        }
        rows.put(key, value);
        if (rows.size() > MAX_ROWS) {
            Iterator<Key> oldest = rows.keySet().iterator();
            oldest.next();
            oldest.remove();
        }
    }

    private static boolean fits(Key key, byte[] value) {
        return key.bytes().length + value.length <= MAX_ROW_BYTES;
    }

    @Override
    public void put(Family family, byte[] key, byte[] value) {
        Key row = new Key(family, key);
        rows.computeIfPresent(row, (any, before) -> fits(row, value) ? value.clone() : null);
    }

    @Override
    public void delete(Family family, byte[] key) {
        rows.remove(new Key(family, key));
    }

    @Override
    public void deleteRange(Family family, byte[] from, byte[] to) {
        rows.keySet().removeIf(key -> key.family() == family);
    }
}
