package io.millrace.broker.leader;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/** The monotonic clock of deadlines, in nanoseconds, and the two ways to wait. A simulation replaces all three. */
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
}
