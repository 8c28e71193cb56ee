package io.millrace.replication.state.row;

import io.millrace.storage.Family;
import io.millrace.storage.Rows;
import java.nio.charset.StandardCharsets;

/**
 * Rows of META for the shard's state, version 1: {@code state.time} → T i64; {@code state.next-partition} → handle u32.
 */
public final class ShardRow {
    private static final byte[] TIME = "state.time".getBytes(StandardCharsets.US_ASCII);
    private static final byte[] NEXT_PARTITION = "state.next-partition".getBytes(StandardCharsets.US_ASCII);

    private ShardRow() {}

    /** Returns T of the last entry; {@link Long#MIN_VALUE}: there is none yet. */
    public static long timeMicros(Rows rows) {
        byte[] value = rows.get(Family.META, TIME);
        return value == null
                ? Long.MIN_VALUE
                : RowBytes.open("shard time", value, 8).getLong();
    }

    public static void putTimeMicros(Rows rows, long timeMicros) {
        rows.put(Family.META, TIME, RowBytes.value(8).putLong(timeMicros).array());
    }

    /** Returns a handle that was never used before. 0 is not a valid handle. */
    public static int takeHandle(Rows rows) {
        byte[] value = rows.get(Family.META, NEXT_PARTITION);
        int handle =
                value == null ? 1 : RowBytes.open("partition counter", value, 4).getInt();
        if (handle == 0) {
            throw new IllegalStateException("the shard has run out of internal partition numbers");
        }
        rows.put(
                Family.META,
                NEXT_PARTITION,
                RowBytes.value(4).putInt(handle + 1).array());
        return handle;
    }
}
