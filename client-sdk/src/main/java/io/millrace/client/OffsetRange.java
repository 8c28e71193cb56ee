package io.millrace.client;

import io.millrace.v1.PartitionRange;

/**
 * Consecutive offsets of a partition.
 *
 * @param from inclusive
 * @param to exclusive, or {@link #END}
 */
public record OffsetRange(int partition, long from, long to) {
    /** The range extends to the log end. */
    public static final long END = Long.MAX_VALUE;

    /** Returns the range of a single record. */
    public static OffsetRange of(int partition, long offset) {
        return new OffsetRange(partition, offset, offset + 1);
    }

    static OffsetRange fromWire(PartitionRange wire) {
        return new OffsetRange(wire.getPartition(), wire.getFrom(), wire.hasTo() ? wire.getTo() : END);
    }

    PartitionRange toWire() {
        PartitionRange.Builder wire =
                PartitionRange.newBuilder().setPartition(partition).setFrom(from);
        return (to == END ? wire : wire.setTo(to)).build();
    }
}
