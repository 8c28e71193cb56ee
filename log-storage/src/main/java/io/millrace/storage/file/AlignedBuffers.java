package io.millrace.storage.file;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;

/**
 * A pool of buffers of one size for direct I/O. Thread safe. The pool reuses buffers because the first access to new
 * memory costs more than all other work on the buffer. It keeps at most {@code limit} free buffers; the garbage
 * collector frees the others.
 */
public final class AlignedBuffers {
    private final int bytes;
    private final Object lock = new Object();

    @GuardedBy("lock")
    private int limit;

    @GuardedBy("lock")
    private final ArrayDeque<ByteBuffer> free = new ArrayDeque<>();

    @GuardedBy("lock")
    private boolean isClosed;

    /** @param bytes size of each buffer, a multiple of {@link FileOps#ALIGNMENT} */
    public AlignedBuffers(int bytes, int limit) {
        this.bytes = bytes;
        this.limit = limit;
    }

    /** Returns a buffer, which may contain old bytes. */
    public ByteBuffer take() {
        synchronized (lock) {
            // The most recently used buffer is the most likely one to be in the processor's cache.
            ByteBuffer memory = free.pollLast();
            if (memory != null) {
                return memory;
            }
        }
        return FileOps.alignedBuffer(bytes);
    }

    public void give(ByteBuffer memory) {
        synchronized (lock) {
            if (!isClosed && free.size() < limit) {
                free.addLast(memory);
            }
        }
    }

    /** Discards the free buffers, and keeps at most this many from now on. */
    public void reset(int newLimit) {
        synchronized (lock) {
            limit = newLimit;
            free.clear();
        }
    }

    /** Discards the free buffers. The pool keeps no buffer from now on. */
    public void close() {
        synchronized (lock) {
            isClosed = true;
            free.clear();
        }
    }
}
