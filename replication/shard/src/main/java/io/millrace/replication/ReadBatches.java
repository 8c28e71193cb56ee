package io.millrace.replication;

import io.millrace.replication.state.transaction.AbortedRanges;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * Whole record batches in offset order, each verified, as the {@link Isolation} of the read defines them.
 *
 * @param batches from position to limit; the first may begin below the requested offset. Empty at the log end
 * @param nextOffset the offset at which the next read continues
 * @param withheldBytes the size of the first batch if it is not returned because it exceeds the read's limit; else 0
 * @param aborted for {@link Isolation#STORED_STABLE}: each aborted transaction from its first batch here, by offset
 */
public record ReadBatches(
        ByteBuffer batches,
        long nextOffset,
        PartitionStatus status,
        int withheldBytes,
        List<AbortedRanges.Range> aborted) {
    public ReadBatches(ByteBuffer batches, long nextOffset, PartitionStatus status) {
        this(batches, nextOffset, status, 0, List.of());
    }

    /** Returns the result of a read whose first batch has this size, which exceeds its limit. */
    public static ReadBatches withheld(long offset, PartitionStatus status, int bytes) {
        return new ReadBatches(ByteBuffer.allocate(0), offset, status, bytes, List.of());
    }
}
