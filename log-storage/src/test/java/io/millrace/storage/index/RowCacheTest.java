package io.millrace.storage.index;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.storage.Family;
import io.millrace.storage.Rows.Row;
import java.nio.ByteBuffer;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** The limits of the cache. {@link PartitionIndexContract} compares its answers with a model. */
class RowCacheTest {
    private final MemoryRows stored = new MemoryRows();
    private final RowCache cache = new RowCache();
    private int reads;

    private final RowSource rows = cache.over(new RowSource() {
        @Override
        public byte @Nullable [] get(Family family, byte[] key) {
            reads++;
            return stored.get(family, key);
        }

        @Override
        public @Nullable Row below(Family family, byte[] lowest, byte[] key, boolean inclusive) {
            throw new AssertionError("not a read of one row");
        }

        @Override
        public void scan(Family family, byte[] from, byte[] to, BiPredicate<byte[], byte[]> visitor) {
            throw new AssertionError("not a read of one row");
        }
    });

    @Test
    void readsARowOnceAndFollowsItsChanges() {
        assertThat(rows.get(Family.QUEUE, key(1))).isNull();
        commit(1, new byte[0]);
        assertThat(rows.get(Family.QUEUE, key(1))).isEmpty();
        commit(1, new byte[] {5});
        assertThat(rows.get(Family.QUEUE, key(1))).containsExactly(5);
        assertThat(reads).isEqualTo(1);
    }

    @Test
    void evictsTheRowThatWasUsedLongestAgo() {
        for (int i = 0; i < RowCache.MAX_ROWS; i++) {
            rows.get(Family.QUEUE, key(i));
        }
        rows.get(Family.QUEUE, key(0));
        rows.get(Family.QUEUE, key(RowCache.MAX_ROWS));
        reads = 0;

        rows.get(Family.QUEUE, key(0));
        assertThat(reads).isZero();
        rows.get(Family.QUEUE, key(1));
        assertThat(reads).isEqualTo(1);
    }

    @Test
    void dropsARowThatBecomesLarge() {
        commit(1, new byte[] {5});
        rows.get(Family.QUEUE, key(1));
        commit(1, new byte[RowCache.MAX_ROW_BYTES]);

        assertThat(rows.get(Family.QUEUE, key(1))).hasSize(RowCache.MAX_ROW_BYTES);
        assertThat(rows.get(Family.QUEUE, key(1))).hasSize(RowCache.MAX_ROW_BYTES);
        assertThat(reads).isEqualTo(3);
    }

    private void commit(int number, byte[] value) {
        stored.put(Family.QUEUE, key(number), value);
        cache.put(Family.QUEUE, key(number), value);
    }

    private static byte[] key(int number) {
        return ByteBuffer.allocate(4).putInt(number).array();
    }
}
