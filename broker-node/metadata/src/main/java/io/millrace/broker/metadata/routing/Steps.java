package io.millrace.broker.metadata.routing;

import io.millrace.common.Futures;
import io.millrace.error.FaultException;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;

/** Combines the asynchronous steps of an operation. */
public final class Steps {
    private Steps() {}

    /** Starts a step, and returns its value or its fault, thrown or not. Only a defect fails the returned future. */
    public static <T> CompletableFuture<ItemResult<T>> attempt(Supplier<CompletableFuture<T>> step) {
        return CompletableFuture.completedFuture(step)
                .thenCompose(Supplier::get)
                .thenApply(ItemResult::of)
                .exceptionallyCompose(failure -> Futures.unwrap(failure) instanceof FaultException e
                        ? CompletableFuture.completedFuture(ItemResult.failed(e))
                        : CompletableFuture.failedFuture(failure));
    }

    /** Starts a step for each item at once. The results are in the order of the items. */
    public static <I, T> CompletableFuture<Map<I, ItemResult<T>>> each(
            Collection<I> items, Function<I, CompletableFuture<T>> step) {
        return merged(items, item -> attempt(() -> step.apply(item)).thenApply(result -> Map.of(item, result)));
    }

    /** Starts a step for each part at once, and merges their results. */
    static <P, I, T> CompletableFuture<Map<I, T>> merged(
            Collection<P> parts, Function<P, CompletableFuture<Map<I, T>>> step) {
        return mergedInOrder(parts.stream().map(step).toList(), started -> started);
    }

    /** Runs a step for one part after the other, and merges their results. */
    static <P, I, T> CompletableFuture<Map<I, T>> mergedInOrder(
            List<P> parts, Function<P, CompletableFuture<Map<I, T>>> step) {
        Map<I, T> results = new LinkedHashMap<>();
        return inOrder(parts, part -> step.apply(part).thenAccept(results::putAll))
                .thenApply(done -> results);
    }

    /** Runs a step for one item after the other, until one fails. Returns true, since a result must not be null. */
    public static <I> CompletableFuture<Boolean> inOrder(Collection<I> items, Function<I, CompletableFuture<?>> step) {
        CompletableFuture<?> last = CompletableFuture.completedFuture(true);
        for (I item : items) {
            last = last.thenCompose(done -> step.apply(item));
        }
        return last.thenApply(done -> true);
    }
}
