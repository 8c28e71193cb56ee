package io.millrace.replication.ratis;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;

/**
 * Limits the unacknowledged requests with entries to one follower. The heartbeats and votes of all shards share the
 * connection, and must not wait long behind attached payloads. The limit is therefore what the follower acknowledges in
 * {@link #TARGET_NANOS}: it grows on a fast link with a long round trip, but not on a slow link. Thread safe.
 */
final class AppendWindow {
    static final int MAX_REQUESTS = 8;

    /** The smallest limit, and the limit for the attached payloads of one request. */
    static final int MIN_BYTES = 512 << 10;

    /** A quarter of the shortest election timeout. */
    private static final long TARGET_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    private final LongSupplier memoryBytes;
    private final AtomicInteger requests = new AtomicInteger();
    private final AtomicInteger bytes = new AtomicInteger();
    private volatile long limitBytes = MIN_BYTES;

    /** @param inFlightBytes of this request, and of the earlier ones that were unacknowledged */
    record Sent(int bytes, int inFlightBytes, long atNanos) {}

    /** @param memoryBytes returns the size up to which the window may grow */
    AppendWindow(LongSupplier memoryBytes) {
        this.memoryBytes = memoryBytes;
    }

    boolean isEmpty() {
        return requests.get() == 0;
    }

    boolean isFull() {
        return requests.get() >= MAX_REQUESTS || roomBytes() <= 0;
    }

    /** Returns the size at which the next request ends. */
    long roomBytes() {
        return Math.min(MIN_BYTES, limitBytes - bytes.get());
    }

    Sent add(int requestBytes, long nowNanos) {
        requests.incrementAndGet();
        return new Sent(requestBytes, bytes.addAndGet(requestBytes), nowNanos);
    }

    /** Replies arrive in order, so all bytes that were in flight with this request were delivered in its time. */
    void remove(Sent request, long nowNanos) {
        long delivered = request.inFlightBytes() * TARGET_NANOS / Math.max(1, nowNanos - request.atNanos());
        limitBytes = Math.max(MIN_BYTES, Math.min(memoryBytes.getAsLong(), delivered));
        bytes.addAndGet(-request.bytes());
        requests.decrementAndGet();
    }
}
