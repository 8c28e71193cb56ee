package io.millrace.storage.log;

import io.millrace.storage.file.AlignedBuffers;
import java.nio.ByteBuffer;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * A range of bytes of one segment file, in memory. Reference counted. The tail holds one reference while the chunk is
 * resident. A flush and each reader hold one while they use it. The release of the last reference returns the memory to
 * the pool, and the chunk is never used again.
 *
 * <p>{@code filled}, {@code handed}, {@code flushed}, {@code complete} and {@code endsFile} belong to the tail; its
 * lock guards them. Bytes below {@code filled} do not change any more.
 */
final class Chunk {
    final int file;
    final int base;

    /** Bytes in use. */
    int filled;
    /** Bytes that a flush has written or is writing. */
    int handed;
    /** Bytes that are durable. */
    int flushed;
    /** Whether no more bytes will be added. */
    boolean complete;
    /** Whether the file ends with the last byte of this chunk. */
    boolean endsFile;

    private final ByteBuffer memory;
    private final AlignedBuffers pool;
    private final AtomicInteger references = new AtomicInteger(1);

    Chunk(int file, int base, AlignedBuffers pool) {
        this.file = file;
        this.base = base;
        this.pool = pool;
        this.memory = pool.take();
    }

    int capacity() {
        return memory.capacity();
    }

    /** Returns the memory of the chunk, indexed by the offset in the chunk. Use absolute access only. */
    ByteBuffer memory() {
        return memory;
    }

    /** Returns a view of some bytes, with its own position. */
    ByteBuffer view(int from, int to) {
        return memory.duplicate().limit(to).position(from);
    }

    boolean covers(int soughtFile, int position) {
        return soughtFile == file && position >= base && position - base < memory.capacity();
    }

    /** Acquires a reference. Returns false if the chunk was already released. */
    boolean retain() {
        int count = references.get();
        while (count > 0) {
            if (references.compareAndSet(count, count + 1)) {
                return true;
            }
            count = references.get();
        }
        return false;
    }

    void release() {
        int left = references.decrementAndGet();
        if (left == 0) {
            pool.give(memory);
        } else if (left < 0) {
            throw new IllegalStateException(
                    "log write buffer was released more often than it was retained: " + file + ":" + base);
        }
    }
}
