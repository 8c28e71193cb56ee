package io.millrace.client.produce;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import io.millrace.protocol.Faults;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;

/**
 * Limits the memory of unfinished records. It is reserved for parts of batches, not for single records. Thread safe.
 */
final class BufferBudget {
    private final long capacity;
    private final AtomicLong available;
    private final LongSupplier nanos;
    private final ReentrantLock lock = new ReentrantLock();
    private final Condition freed = lock.newCondition();
    private final AtomicInteger waiting = new AtomicInteger();

    @GuardedBy("lock")
    private boolean closed;

    BufferBudget(long capacity, LongSupplier nanos) {
        this.capacity = capacity;
        this.available = new AtomicLong(capacity);
        this.nanos = nanos;
    }

    long usedBytes() {
        return capacity - available.get();
    }

    boolean tryTake(long bytes) {
        long present = available.get();
        while (present >= bytes) {
            if (available.compareAndSet(present, present - bytes)) {
                return true;
            }
            present = available.get();
        }
        return false;
    }

    /**
     * Reserves memory, and waits until enough is available.
     *
     * @throws FaultException OVERLOADED on a timeout; CANCELLED if the thread is interrupted or the producer is closed
     */
    void take(long bytes, long timeoutNanos) {
        if (bytes > capacity) {
            throw full("the record needs " + bytes + " bytes, which exceeds the buffer size", bytes);
        }
        long deadline = nanos.getAsLong() + timeoutNanos;
        lock.lock();
        try {
            waiting.incrementAndGet();
            while (!tryTake(bytes)) {
                if (closed) {
                    throw Faults.failed(
                            ErrorCode.CANCELLED, "producer", "the producer was closed while waiting for buffer space");
                }
                long left = deadline - nanos.getAsLong();
                if (left <= 0) {
                    throw full(
                            "no space became available within " + timeoutNanos / 1_000_000
                                    + " ms; records are being sent faster than the brokers acknowledge them, or no broker is"
                                    + " reachable",
                            capacity - available.get() + bytes);
                }
                freed.awaitNanos(left);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw Faults.failed(ErrorCode.CANCELLED, "producer", "interrupted while waiting for buffer space", e);
        } finally {
            waiting.decrementAndGet();
            lock.unlock();
        }
    }

    private FaultException full(String message, long wanted) {
        return Faults.failed(
                ErrorCode.OVERLOADED,
                "producer",
                "the producer's buffer is full: " + message,
                new Fault.LimitHit("buffer.bytes", capacity, wanted));
    }

    /** Reserves memory even beyond the limit. Threads that wait for memory then wait until this is released. */
    void overdraw(long bytes) {
        available.addAndGet(-bytes);
    }

    void give(long bytes) {
        available.addAndGet(bytes);
        if (waiting.get() > 0) {
            lock.lock();
            try {
                freed.signalAll();
            } finally {
                lock.unlock();
            }
        }
    }

    /** Makes all waiting threads fail. */
    void close() {
        lock.lock();
        try {
            closed = true;
            freed.signalAll();
        } finally {
            lock.unlock();
        }
    }
}
