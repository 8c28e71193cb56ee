package io.millrace.broker.lifecycle;

import io.millrace.common.Threads;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The thread pools of a broker. */
final class Pools {
    /**
     * Maximum number of queued tasks. There is at most one task per open call, and calls are bounded per connection.
     */
    private static final int QUEUED_TASKS = 100_000;

    private static final Logger LOG = LoggerFactory.getLogger(Pools.class);

    private Pools() {}

    static ExecutorService pool(String name, int threads) {
        ThreadPoolExecutor pool =
                new ThreadPoolExecutor(
                        threads,
                        threads,
                        60,
                        TimeUnit.SECONDS,
                        new LinkedBlockingQueue<>(QUEUED_TASKS),
                        Threads.numbered("broker-" + name)) {
                    @Override
                    protected void afterExecute(Runnable task, @Nullable Throwable failure) {
                        tellError(task);
                    }
                };
        pool.allowCoreThreadTimeOut(true);
        return pool;
    }

    static ScheduledThreadPoolExecutor timers(String name, int threads) {
        ScheduledThreadPoolExecutor timers =
                new ScheduledThreadPoolExecutor(threads, Threads.numbered("broker-" + name)) {
                    @Override
                    protected void afterExecute(Runnable task, @Nullable Throwable failure) {
                        tellError(task);
                    }
                };
        timers.setRemoveOnCancelPolicy(true);
        timers.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
        return timers;
    }

    /** Logs the error of a task. The task's future keeps the error, but callers often do not read the future. */
    private static void tellError(Runnable task) {
        if (task instanceof Future<?> future && future.isDone() && !future.isCancelled()) {
            try {
                future.get();
            } catch (ExecutionException e) {
                if (e.getCause() instanceof Error error) {
                    LOG.error("Unexpected error in a background task", error);
                }
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
    }

    static void stop(ExecutorService pool) {
        pool.shutdown();
        try {
            if (!pool.awaitTermination(5, TimeUnit.SECONDS)) {
                pool.shutdownNow();
                pool.awaitTermination(1, TimeUnit.SECONDS);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            pool.shutdownNow();
        }
    }
}
