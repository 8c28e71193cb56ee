package io.millrace.testkit;

import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Tracks all activity that a clock must wait for when a test advances it. This includes tasks of {@link TurnedTimers},
 * threads that have waited for the clock and continue, tasks of pools, writes, and messages between clients and the broker. Thread
 * safe.
 */
final class PendingWork {
    private static final long LOOK_NANOS = 20_000;

    /** How long a task of a pool is awaited. A test may block a handler on purpose, so this is less than the clock's timeout. */
    private static final long TASK_NANOS = TimeUnit.SECONDS.toNanos(3);

    private final List<TurnedTimers> timers = new CopyOnWriteArrayList<>();
    private final List<BooleanSupplier> others = new CopyOnWriteArrayList<>();
    private final List<Line> lines = new CopyOnWriteArrayList<>();
    private final Set<Thread> awake = ConcurrentHashMap.newKeySet();
    private final Set<PoolTask> tasks = ConcurrentHashMap.newKeySet();
    private final LongSupplier machineNanos;

    /** A task that is queued or running in a pool. */
    private final class PoolTask {
        private final long deadlineNanos = machineNanos.getAsLong() + TASK_NANOS;
        private volatile @Nullable Thread thread;
    }

    /** @param machineNanos measures the timeouts */
    PendingWork(LongSupplier machineNanos) {
        this.machineNanos = machineNanos;
    }

    TurnedTimers watch(TurnedTimers made) {
        timers.removeIf(TurnedTimers::isShutdown);
        timers.add(made);
        return made;
    }

    /** @param isBusy returns whether an activity is in progress */
    void watch(BooleanSupplier isBusy) {
        others.add(isBusy);
    }

    /** Runs a task in a pool, such as a queue handler or a read of the log, and tracks it until it ends. */
    void execute(Executor pool, Runnable task) {
        PoolTask tracked = new PoolTask();
        tasks.add(tracked);
        try {
            pool.execute(() -> {
                tracked.thread = Thread.currentThread();
                try {
                    task.run();
                } finally {
                    tasks.remove(tracked);
                }
            });
        } catch (RejectedExecutionException e) {
            tasks.remove(tracked);
            throw e;
        }
    }

    void add(Line line) {
        lines.add(line);
    }

    void remove(Line line) {
        lines.remove(line);
    }

    /** Called when a thread continues after it has waited for the clock. */
    void wake(Thread thread) {
        awake.add(thread);
    }

    /** Called when the thread waits again. */
    void rest(Thread thread) {
        awake.remove(thread);
        tasks.removeIf(task -> thread.equals(task.thread));
    }

    /**
     * Waits until all started tasks are done, and the resulting messages of clients have arrived. Waits at most until
     * the deadline, by the machine's clock.
     */
    void awaitHeard(long deadlineNanos) {
        awaitIdle(deadlineNanos);
        lines.forEach(Line::clearNews);
        awaitIdle(deadlineNanos);
        lines.forEach(Line::note);
    }

    /**
     * Waits until there is no activity, and the last messages have caused no new tasks.
     *
     * @param runDue called while pools have tasks: a worker must send its pings while a handler runs
     */
    void awaitCalm(long deadlineNanos, Runnable runDue) {
        long seen;
        do {
            while (hasPoolTasks() && machineNanos.getAsLong() < deadlineNanos) {
                runDue.run();
                LockSupport.parkNanos(LOOK_NANOS);
            }
            awaitIdle(deadlineNanos);
            seen = activity();
            lines.forEach(Line::clear);
            awaitIdle(deadlineNanos);
        } while ((hasPoolTasks() || seen != activity()) && machineNanos.getAsLong() < deadlineNanos);
    }

    private long activity() {
        return timers.stream().mapToLong(TurnedTimers::activity).sum();
    }

    private boolean hasPoolTasks() {
        long now = machineNanos.getAsLong();
        tasks.removeIf(task -> task.deadlineNanos < now);
        return !tasks.isEmpty();
    }

    private void awaitIdle(long deadlineNanos) {
        while (isBusy() && machineNanos.getAsLong() < deadlineNanos) {
            LockSupport.parkNanos(LOOK_NANOS);
        }
    }

    private boolean isBusy() {
        awake.removeIf(thread -> !thread.isAlive());
        return !awake.isEmpty()
                || timers.stream().anyMatch(TurnedTimers::isBusy)
                || others.stream().anyMatch(BooleanSupplier::getAsBoolean);
    }
}
