package io.millrace.record;

import java.nio.ByteBuffer;

/** Encodes the control batches that end a transaction in a partition, in Kafka's format. */
public final class Markers {
    /** The value of the control record: its version and the coordinator epoch, which are both 0. */
    private static final int VALUE_BYTES = 6;

    private Markers() {}

    /** Returns a commit or abort marker. It has no sequence, so it does not change the state of its producer. */
    public static ByteBuffer of(long producerId, short epoch, boolean commits, long timestampMillis) {
        BatchBuilder builder = new BatchBuilder(2 * BatchHeader.SIZE);
        builder.append(0, new byte[] {0, 0, 0, (byte) (commits ? 1 : 0)}, new byte[VALUE_BYTES]);
        ByteBuffer batch = builder.build(Compression.NONE).slice();
        BatchLayout.putShort(batch, BatchLayout.ATTRIBUTES, (short) (BatchLayout.TRANSACTIONAL | BatchLayout.CONTROL));
        BatchLayout.putLong(batch, BatchLayout.PRODUCER_ID, producerId);
        BatchLayout.putShort(batch, BatchLayout.PRODUCER_EPOCH, epoch);
        BatchLayout.putLong(batch, BatchLayout.BASE_TIMESTAMP, timestampMillis);
        BatchHeader.writeMaxTimestamp(batch, 0, timestampMillis);
        return batch;
    }
}
