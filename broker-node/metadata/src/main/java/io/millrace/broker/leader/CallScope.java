package io.millrace.broker.leader;

import io.millrace.error.ErrorCode;
import io.millrace.protocol.Faults;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The deadline of an operation that calls shards or brokers, and the executor on which it continues. Steps may read the
 * disk, unless the executor is direct. That suits only a single call to another broker, without retries. Immutable.
 */
public record CallScope(Executor executor, CallClock clock, long deadlineNanos) {
    /** Returns the time until the deadline, which is negative after it. */
    public long remainingNanos() {
        return deadlineNanos - clock.getAsLong();
    }

    /** Returns a scope with the same executor whose deadline is this far from now. */
    public CallScope withTimeout(Duration timeout) {
        return withDeadline(clock.getAsLong() + timeout.toNanos());
    }

    public CallScope withDeadline(long nanos) {
        return new CallScope(executor, clock, nanos);
    }

    /** Runs local work on the executor. */
    public <T extends @Nullable Object> CompletableFuture<T> supply(Supplier<T> work) {
        return start(() -> CompletableFuture.completedFuture(work.get()));
    }

    /** Starts a local operation on the executor. */
    public <T extends @Nullable Object> CompletableFuture<T> start(Supplier<CompletableFuture<T>> operation) {
        return CompletableFuture.completedFuture(operation).thenComposeAsync(Supplier::get, task -> {
            try {
                executor.execute(task);
            } catch (RejectedExecutionException e) {
                throw Faults.failed(ErrorCode.STOPPING, "", "The broker is stopping.", e);
            }
        });
    }

    /** Continues on the executor with the outcome of a future that has a deadline of its own. */
    public <T extends @Nullable Object> CompletableFuture<T> resume(CompletableFuture<T> future) {
        CompletableFuture<T> resumed = new CompletableFuture<>();
        var _ = future.whenComplete((value, failure) -> complete(resumed, value, failure));
        return resumed;
    }

    /** Continues on the executor with the outcome of a future, or with DEADLINE_EXCEEDED at the deadline. */
    public <T extends @Nullable Object> CompletableFuture<T> resumeByDeadline(
            CompletableFuture<T> future, String resource) {
        CompletableFuture<Boolean> timer = clock.after(remainingNanos());
        var _ = future.whenComplete((value, failure) -> timer.complete(false));
        return resume(timer)
                .thenCompose(isExpired -> future.isDone()
                        ? future
                        : CompletableFuture.failedFuture(Faults.unknown(
                                ErrorCode.DEADLINE_EXCEEDED,
                                resource,
                                "Timed out waiting for the response; the change may have been applied.")));
    }

    private <T extends @Nullable Object> void complete(
            CompletableFuture<T> future, T value, @Nullable Throwable failure) {
        try {
            executor.execute(
                    failure == null ? () -> future.complete(value) : () -> future.completeExceptionally(failure));
        } catch (RejectedExecutionException e) {
            future.completeExceptionally(
                    Faults.unknown(ErrorCode.UNKNOWN_OUTCOME, "", "The broker stopped before it had the response.", e));
        }
    }
}
