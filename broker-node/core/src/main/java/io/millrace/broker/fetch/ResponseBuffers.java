package io.millrace.broker.fetch;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * Owns the pooled buffers of one response. Close it when the response has been written, or never will be: the buffers
 * then get the records of other clients. Thread safe.
 */
public final class ResponseBuffers implements AutoCloseable {
    @GuardedBy("this")
    private final List<BufferPool.Lease> leases = new ArrayList<>();

    @GuardedBy("this")
    private boolean isClosed;

    /** Returns an owner for a caller that keeps records for an unknown time. It copies them to the heap. */
    public static ResponseBuffers onHeap() {
        ResponseBuffers closed = new ResponseBuffers();
        closed.close();
        return closed;
    }

    /** Takes over a lease, and returns the batches that were read into it, or a copy. */
    ByteBuffer keep(BufferPool.Lease lease, ByteBuffer batches) {
        ByteBuffer kept = trimmed(batches);
        if (kept.isDirect() && add(lease)) {
            return kept;
        }
        try (lease) {
            return kept.isDirect() ? copy(kept) : kept;
        }
    }

    private synchronized boolean add(BufferPool.Lease lease) {
        return !isClosed && leases.add(lease);
    }

    /** Copies batches that fill less than half of their buffer, because only their own size is charged. */
    static ByteBuffer trimmed(ByteBuffer batches) {
        return batches.remaining() >= batches.capacity() / 2 ? batches : copy(batches);
    }

    private static ByteBuffer copy(ByteBuffer batches) {
        return ByteBuffer.allocate(batches.remaining()).put(batches.duplicate()).flip();
    }

    @Override
    public synchronized void close() {
        isClosed = true;
        leases.forEach(BufferPool.Lease::close);
        leases.clear();
    }
}
