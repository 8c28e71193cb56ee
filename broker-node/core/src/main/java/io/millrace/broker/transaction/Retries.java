package io.millrace.broker.transaction;

import io.millrace.broker.coordinator.CoordinatorThread;
import io.millrace.broker.metadata.routing.Waiting;
import io.millrace.error.Effect;
import io.millrace.error.Fault;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** Repeats the steps of one request until a deadline, without a thread. Thread safe. */
record Retries(CoordinatorThread thread, long deadlineNanos) {
    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    /** Whether a step had no effect, and may succeed later. */
    static boolean isRefusedForNow(Fault fault) {
        return fault.code().isRetryable() && fault.effect() == Effect.NOT_WRITTEN;
    }

    /** @param step must not block; a fault that it throws counts as that of its future */
    <T> CompletableFuture<T> run(Predicate<Fault> isRepeated, Supplier<CompletableFuture<T>> step) {
        return CompletableFuture.completedFuture(step)
                .thenCompose(Supplier::get)
                .exceptionallyCompose(failure -> {
                    if (deadlineNanos - thread.machineNanos() <= PAUSE_NANOS
                            || !isRepeated.test(Waiting.faultOf(failure, ""))) {
                        return CompletableFuture.failedFuture(failure);
                    }
                    CompletableFuture<Boolean> paused = new CompletableFuture<>();
                    thread.after(PAUSE_NANOS, () -> paused.complete(true));
                    return paused.thenCompose(over -> run(isRepeated, step));
                });
    }
}
