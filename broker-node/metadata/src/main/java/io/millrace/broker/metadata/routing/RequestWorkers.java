package io.millrace.broker.metadata.routing;

import io.millrace.common.Threads;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadFactory;
import java.util.function.Function;

/**
 * Runs the blocking items of one administrative request side by side, so that their writes share log entries and
 * fsyncs. The threads belong to the request and end with it, so a request that waits delays no other. Single calls
 * need no threads: use the {@link Router}.
 */
public final class RequestWorkers {
    private static final int MAX_THREADS = 8;
    private static final ThreadFactory THREADS = Threads.numbered("broker-request");

    private RequestWorkers() {}

    /**
     * Blocks until all items have ended, and returns their results in the same order.
     *
     * @param work must end at a deadline
     */
    public static <I, T> List<ItemResult<T>> each(List<I> items, Function<I, T> work) {
        if (items.size() <= 1) {
            return ItemResult.each(items, work);
        }
        ExecutorService workers = Executors.newFixedThreadPool(MAX_THREADS, THREADS);
        try {
            var results = items.stream()
                    .map(item ->
                            CompletableFuture.supplyAsync(() -> ItemResult.attempt(() -> work.apply(item)), workers))
                    .toList();
            return results.stream().map(CompletableFuture::join).toList();
        } finally {
            workers.shutdown();
        }
    }
}
