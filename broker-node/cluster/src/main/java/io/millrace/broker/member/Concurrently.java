package io.millrace.broker.member;

import io.millrace.broker.leader.CallClock;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;

/** Makes blocking calls at the same time. Each call must have a timeout. Thread safe. */
record Concurrently(Executor executor, CallClock clock) {
    /** Returns the result for each target, in their order. An interrupt does not end the wait, and remains set. */
    <T, R> Map<T, R> call(Collection<T> targets, Function<T, R> call) {
        Map<T, CompletableFuture<R>> started = new LinkedHashMap<>();
        targets.forEach(
                target -> started.put(target, CompletableFuture.supplyAsync(() -> call.apply(target), executor)));
        try {
            clock.await(CompletableFuture.allOf(started.values().toArray(CompletableFuture<?>[]::new))
                    .handle((done, failure) -> true));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        Map<T, R> results = new LinkedHashMap<>();
        started.forEach((target, result) -> results.put(target, result.join()));
        return results;
    }
}
