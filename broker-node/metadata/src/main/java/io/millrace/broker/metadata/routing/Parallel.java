package io.millrace.broker.metadata.routing;

import io.millrace.common.Threads;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * Makes blocking calls to shards concurrently, so that their commands share log entries and fsyncs. All requests share
 * a few threads. Nothing is queued: if no thread is free, the caller makes the call itself. Thread safe.
 */
public final class Parallel {
    /** Fewer than a broker has for the calls of its peers, so that one request does not occupy all of those. */
    private static final int MAX_THREADS = 12;

    private static final Executor THREADS = new ThreadPoolExecutor(
            0,
            MAX_THREADS,
            1,
            TimeUnit.SECONDS,
            new SynchronousQueue<>(),
            Threads.named("parallel-calls"),
            new ThreadPoolExecutor.CallerRunsPolicy());

    private Parallel() {}

    /**
     * Makes a call for each item, and blocks until all have ended. Returns the results in the order of the items.
     *
     * @param call must end at a deadline
     */
    public static <A, T> List<ItemResult<T>> each(List<A> items, Function<A, T> call) {
        List<CompletableFuture<ItemResult<T>>> results = new ArrayList<>(items.size());
        for (A item : items) {
            boolean isLast = results.size() == items.size() - 1;
            results.add(CompletableFuture.supplyAsync(
                    () -> ItemResult.attempt(() -> call.apply(item)), isLast ? Runnable::run : THREADS));
        }
        return results.stream().map(CompletableFuture::join).toList();
    }
}
