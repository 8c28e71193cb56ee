package io.millrace.record;

import java.nio.ByteBuffer;

/** Builds the batches that a broker writes for transactions. */
public final class TransactionBatches {
    private TransactionBatches() {}

    /** Returns Kafka's control batch that ends a transaction. It has no sequence, so its producer's state stays. */
    public static ByteBuffer marker(long producerId, short epoch, boolean commits, long timestampMillis) {
        BatchBuilder builder = new BatchBuilder(2 * BatchHeader.SIZE);
        // The value has a version and the coordinator epoch, which are both 0.
        builder.append(0, new byte[] {0, 0, 0, (byte) (commits ? 1 : 0)}, new byte[Short.BYTES + Integer.BYTES]);
        ByteBuffer batch = builder.build(Compression.NONE).slice();
        BatchLayout.putShort(batch, BatchLayout.ATTRIBUTES, (short) (BatchLayout.TRANSACTIONAL | BatchLayout.CONTROL));
        BatchLayout.putLong(batch, BatchLayout.PRODUCER_ID, producerId);
        BatchLayout.putShort(batch, BatchLayout.PRODUCER_EPOCH, epoch);
        BatchLayout.putLong(batch, BatchLayout.BASE_TIMESTAMP, timestampMillis);
        BatchHeader.writeMaxTimestamp(batch, 0, timestampMillis);
        return batch;
    }

    /** Returns a copy of a batch without a producer as part of a transaction. It has no sequence. */
    public static ByteBuffer inTransaction(ByteBuffer plain, long producerId, short epoch) {
        ByteBuffer batch =
                ByteBuffer.allocate(plain.remaining()).put(plain.duplicate()).flip();
        BatchHeader header = BatchHeader.read(batch, 0);
        BatchLayout.putShort(batch, BatchLayout.ATTRIBUTES, (short) (header.attributes() | BatchLayout.TRANSACTIONAL));
        BatchLayout.putLong(batch, BatchLayout.PRODUCER_ID, producerId);
        BatchLayout.putShort(batch, BatchLayout.PRODUCER_EPOCH, epoch);
        BatchHeader.writeMaxTimestamp(batch, 0, header.maxTimestamp()); // also writes the CRC
        return batch;
    }
}
