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
}
