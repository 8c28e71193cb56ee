package io.millrace.record;

import java.nio.ByteBuffer;
import java.util.Iterator;
import java.util.NoSuchElementException;

/**
 * Iterates over the consecutive batches in the remaining bytes of a buffer. Each batch must be complete: the iterator
 * throws {@link InvalidBatchException} at one that is not. It does not check CRCs. The buffer's position does not
 * change.
 */
public final class Batches implements Iterable<Batches.Batch> {
    private final ByteBuffer buffer;

    public Batches(ByteBuffer buffer) {
        this.buffer = buffer;
    }

    /**
     * One of several batches.
     *
     * @param position of its first byte in the buffer
     */
    public record Batch(int position, BatchHeader header) {}

    @Override
    public Iterator<Batch> iterator() {
        return new Iterator<>() {
            private int position = buffer.position();

            @Override
            public boolean hasNext() {
                return position < buffer.limit();
            }

            @Override
            public Batch next() {
                if (!hasNext()) {
                    throw new NoSuchElementException();
                }
                Batch batch = new Batch(position, BatchHeader.read(buffer, position));
                position += batch.header().sizeInBytes();
                return batch;
            }
        };
    }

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
