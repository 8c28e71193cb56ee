package io.millrace.broker.leader;

import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.LongSupplier;

/** The monotonic clock of deadlines, in nanoseconds, and the ways to wait. A simulation replaces them all. */
public interface CallClock extends LongSupplier {
    /**
     * Returns a timer that completes with true after a delay, on a thread that must not block. Completing it earlier
     * cancels it.
     */
    default CompletableFuture<Boolean> after(long delayNanos) {
        return new CompletableFuture<Boolean>().completeOnTimeout(true, delayNanos, TimeUnit.NANOSECONDS);
    }

    /** Blocks until a signal completes. The signal must not fail. */
    default void await(CompletableFuture<?> signal) throws InterruptedException {
        try {
            signal.get();
        } catch (ExecutionException e) {
            throw new IllegalArgumentException("A signal must not fail", e);
        }
    }

    /** Blocks until a future is done, or until the timeout. Returns whether it is done, with a value or a failure. */
    default boolean await(CompletableFuture<?> future, long timeoutNanos) throws InterruptedException {
        try {
            future.get(timeoutNanos, TimeUnit.NANOSECONDS);
            return true;
        } catch (ExecutionException | CancellationException | TimeoutException e) {
            return future.isDone();
        }
    }
}
