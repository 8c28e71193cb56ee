package io.millrace.storage.log;

import static io.millrace.storage.StorageException.Kind.CLOSED;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.millrace.storage.FailStop;
import io.millrace.storage.StorageException;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * The state of the log: usable, failed or closed. The first failure is final, and calls the {@link FailStop} once. Any
 * thread may check the state and report a failure; one thread at a time begins and ends operations.
 */
final class Health {
    private final FailStop failStop;
    private final long stallLimitNanos;
    private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
    private volatile boolean closed;

    /** Counts the beginnings and ends of operations, so it is odd while one runs. */
    private volatile long operations;

    private volatile String operation = "";

    private final Object watching = new Object();

    @GuardedBy("watching")
    private long watchedOperation;

    @GuardedBy("watching")
    private long watchedSinceNanos;

    Health(FailStop failStop, long stallLimitNanos) {
        this.failStop = failStop;
        this.stallLimitNanos = stallLimitNanos;
    }

    /** Throws CLOSED if the log is closed or has failed. */
    void check() {
        Throwable cause = failure.get();
        if (cause != null) {
            throw new StorageException(
                    CLOSED, "The log is unusable after an earlier failure: " + cause.getMessage(), cause);
        }
        if (closed) {
            throw new StorageException(CLOSED, "The log is closed");
        }
    }

    /** Marks the log as closed. Returns true for the first call. */
    boolean close() {
        boolean first = !closed;
        closed = true;
        return first;
    }

    /** Marks the beginning of a write or force. The text names the operation in an error message. */
    @SuppressWarnings("NonAtomicVolatileUpdate") // single writer
    void begin(String what) {
        check();
        operation = what;
        operations++;
    }

    /**
     * Marks the end of an operation without an error. If it had already exceeded its time limit, the log has failed,
     * and this method throws CLOSED.
     */
    @SuppressWarnings("NonAtomicVolatileUpdate")
    void end() {
        operations++;
        Throwable cause = failure.get();
        if (cause != null) {
            throw new StorageException(
                    CLOSED, "The log is unusable after an earlier failure: " + cause.getMessage(), cause);
        }
    }

    /** Marks the log as failed, and returns the exception to throw. */
    StorageException fail(String what, Throwable cause) {
        StorageException thrown = StorageException.of(what, cause);
        if (failure.compareAndSet(null, thrown)) {
            failStop.fail(what, thrown);
        }
        return thrown;
    }

    /**
     * Checks the duration of the current write or force, and fails the log if it exceeds the limit. The precision is
     * the interval between the calls.
     *
     * @return how long the operation has been observed running, in nanoseconds; 0 if there is none
     */
    long watch(long nowNanos) {
        long runningNanos;
        synchronized (watching) {
            long current = operations;
            if (current % 2 == 0 || closed || failure.get() != null) {
                watchedOperation = 0;
                return 0;
            }
            if (current != watchedOperation) {
                watchedOperation = current;
                watchedSinceNanos = nowNanos;
                return 0;
            }
            runningNanos = nowNanos - watchedSinceNanos;
        }
        if (runningNanos > stallLimitNanos) {
            String what = operation + " timed out after " + runningNanos / 1_000_000 + " ms";
            StorageException _ = fail(what, new IOException(what));
        }
        return runningNanos;
    }
}
