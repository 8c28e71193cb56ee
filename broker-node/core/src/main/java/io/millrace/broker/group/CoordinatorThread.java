package io.millrace.broker.group;

import io.millrace.time.Time;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One thread that owns the states of all groups, or of all queues, at this broker. No task on it may block. After the
 * shutdown of its executor no task runs.
 *
 * @param executor has one thread, and runs by {@code time}
 * @param machine the machine's clock
 */
public record CoordinatorThread(ScheduledExecutorService executor, Time time, LongSupplier machine) {
    private static final Logger LOG = LoggerFactory.getLogger(CoordinatorThread.class);

    /** Returns the time by which sessions expire. */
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
            executor.execute(guarded(task));
        } catch (RejectedExecutionException e) {
            LOG.debug("The broker stops; a task of its groups or queues is left", e);
        }
    }

    public @Nullable ScheduledFuture<?> after(long delayNanos, Runnable task) {
        try {
            return executor.schedule(guarded(task), Math.max(0, delayNanos), TimeUnit.NANOSECONDS);
        } catch (RejectedExecutionException e) {
            return null;
        }
    }

    /** Catches exceptions, so that a bug in one group does not stop the others. */
    private static Runnable guarded(Runnable task) {
        return () -> {
            try {
                task.run();
            } catch (RuntimeException e) {
                LOG.error("What coordinates groups or queues failed by a bug", e);
            }
        };
    }
}
