package io.millrace.broker.metadata.snapshot;

import io.millrace.storage.Family;
import io.millrace.storage.Rows;
import java.util.Arrays;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/** Rows in memory. It ignores families, since the metadata has only one. Not thread safe. */
final class SortedRows implements Rows {
    private final NavigableMap<byte[], byte[]> rows = new TreeMap<>(Arrays::compareUnsigned);

    void forEach(BiConsumer<byte[], byte[]> visitor) {
        rows.forEach(visitor);
    }

    @Override
    public byte @Nullable [] get(Family family, byte[] key) {
        return rows.get(key);
    }

    @Override
    public void put(Family family, byte[] key, byte[] value) {
        rows.put(key, value);
    }

    @Override
    public void delete(Family family, byte[] key) {
        rows.remove(key);
    }

    @Override
    public void deleteRange(Family family, byte[] from, byte[] to) {
        rows.subMap(from, to).clear();
    }

    @Override
    public @Nullable Row floor(Family family, byte[] lowest, byte[] key) {
        Map.Entry<byte[], byte[]> found = rows.tailMap(lowest, true).floorEntry(key);
        return found == null ? null : new Row(found.getKey(), found.getValue());
    }

    @Override
    public void scan(Family family, byte[] from, byte[] to, BiPredicate<byte[], byte[]> visitor) {
        for (Map.Entry<byte[], byte[]> row : rows.subMap(from, to).entrySet()) {
            if (!visitor.test(row.getKey(), row.getValue())) {
                return;
            }
        }
    }
}
