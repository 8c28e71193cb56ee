package io.millrace.replication;

import java.nio.ByteBuffer;

/**
 * Whole record batches in offset order, each verified, as they are stored.
 *
 * @param batches from position to limit; the first may begin below the requested offset. Empty at the log end
 * @param nextOffset the offset at which the next read continues
 * @param withheldBytes the size of the first batch if it is not returned because it exceeds the read's limit; else 0
 */
public record ReadBatches(ByteBuffer batches, long nextOffset, PartitionStatus status, int withheldBytes) {
    public ReadBatches(ByteBuffer batches, long nextOffset, PartitionStatus status) {
        this(batches, nextOffset, status, 0);
    }
}
