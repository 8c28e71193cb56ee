package io.millrace.broker.coordinator;

import io.millrace.common.Futures;
import io.millrace.time.Time;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The thread that owns the state of a coordinator. Its tasks, timers and completions must not block. A task that throws
 * is logged, and does not affect the others. After the executor's shutdown, tasks are dropped: the next leader loads
 * the state from the log. Thread safe.
 */
public final class CoordinatorThread {
    private static final Logger LOG = LoggerFactory.getLogger(CoordinatorThread.class);

    private final ScheduledExecutorService executor;
    private final Time time;
    private final LongSupplier machine;

    /**
     * @param executor has one thread, and runs by {@code time}
     * @param machine the machine's clock
     */
    public CoordinatorThread(ScheduledExecutorService executor, Time time, LongSupplier machine) {
        this.executor = executor;
        this.time = time;
        this.machine = machine;
    }

    /** Returns the time of timers, by which sessions and leases expire. */
    public long nanos() {
        return time.nanos();
    }

    /** Returns the machine's clock, which measures durations. */
    public long machineNanos() {
        return machine.getAsLong();
    }

    /** Returns the deadline of a write that may take {@code afterNanos}. */
    public long deadline(long afterNanos) {
        return machine.getAsLong() + afterNanos;
    }

    public void run(Runnable task) {
        try {
            executor.execute(() -> runGuarded(task));
        } catch (RejectedExecutionException e) {
            LOG.debug("Dropped a coordinator task, because the broker is shutting down", e);
        }
    }

    /** Runs a task after a delay. Use a {@link Timer} to cancel or move it. */
    public void after(long delayNanos, Runnable task) {
        var _ = schedule(delayNanos, task);
    }

    /** Returns a trigger for any thread. It runs the task once for all calls that precede the task's start. */
    public Runnable coalesced(Runnable task) {
        AtomicBoolean isQueued = new AtomicBoolean();
        return () -> {
            if (isQueued.compareAndSet(false, true)) {
                run(() -> {
                    isQueued.set(false);
                    task.run();
                });
            }
        };
    }

    /** Starts an operation on this thread. The future has its result or its failure. */
    public <T extends @Nullable Object> CompletableFuture<T> call(Supplier<CompletableFuture<T>> operation) {
        return CompletableFuture.completedFuture(operation).thenComposeAsync(Supplier::get, this::run);
    }

    /** Passes the result or the failure of a write to a task on this thread. It never runs within this call. */
    public <T extends @Nullable Object> void whenComplete(
            CompletableFuture<T> write, BiConsumer<T, @Nullable Throwable> then) {
        var _ = write.whenComplete((result, failure) -> run(() -> then.accept(result, Futures.unwrapOrNull(failure))));
    }

    /** Runs a blocking call in a pool, and continues as {@link #whenComplete}. A rejection by the pool is a failure. */
    public <T extends @Nullable Object> void offload(
            Executor pool, Supplier<T> call, BiConsumer<T, @Nullable Throwable> then) {
        CompletableFuture<T> result = new CompletableFuture<>();
        whenComplete(result, then);
        try {
            var _ = result.completeAsync(call, pool);
        } catch (RejectedExecutionException e) {
            result.completeExceptionally(e);
        }
    }

    /** Returns a timer that is not scheduled yet. */
    public Timer timer(Runnable task) {
        return new Timer(task);
    }

    /** A task with at most one scheduled run. Used on the coordinator's thread only. */
    public final class Timer {
        private final Runnable task;
        private @Nullable Future<?> scheduled;

        private Timer(Runnable task) {
            this.task = task;
        }

        /** Schedules a run, unless one is scheduled. The task may schedule its next run. */
        public void schedule(long delayNanos) {
            if (scheduled == null) {
                scheduled = CoordinatorThread.this.schedule(delayNanos, () -> {
                    scheduled = null;
                    task.run();
                });
            }
        }

        /** Schedules a run, in place of the scheduled one. */
        public void reschedule(long delayNanos) {
            cancel();
            schedule(delayNanos);
        }

        public void cancel() {
            if (scheduled != null) {
                scheduled.cancel(false);
                scheduled = null;
            }
        }
    }

    private @Nullable Future<?> schedule(long delayNanos, Runnable task) {
        try {
            return executor.schedule(() -> runGuarded(task), Math.max(0, delayNanos), TimeUnit.NANOSECONDS);
        } catch (RejectedExecutionException e) {
            return null;
        }
    }

    static void runGuarded(Runnable task) {
        try {
            task.run();
        } catch (RuntimeException e) {
            // A broker closes its listeners first, so a late reply can meet one of their event loops that has ended.
            if (e instanceof RejectedExecutionException && "event executor terminated".equals(e.getMessage())) {
                LOG.debug("Dropped a reply to a listener that has stopped", e);
            } else {
                LOG.error("Unexpected error in a coordinator", e);
            }
        }
    }
}
