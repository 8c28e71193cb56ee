package io.millrace.broker.admission;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.ArrayDeque;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;

/**
 * Lets connections take turns on a thread pool. A task waits for at most one task of each other connection, however many
 * calls that connection has. The limits on calls bound the queues. Thread safe.
 */
public final class FairExecutor {
    private final Executor pool;
    private final int maxRunners;
    private final Object lock = new Object();

    /** The task queues that are not empty, in the order of their turns. */
    @GuardedBy("lock")
    private final ArrayDeque<ArrayDeque<Runnable>> turns = new ArrayDeque<>();

    @GuardedBy("lock")
    private int runners;

    /** @param maxRunners maximum number of tasks in the pool */
    public FairExecutor(Executor pool, int maxRunners) {
        this.pool = pool;
        this.maxRunners = maxRunners;
    }

    /** Returns the executor of a new connection. Its tasks start in order, and may run concurrently. */
    public Executor newQueue() {
        ArrayDeque<Runnable> queue = new ArrayDeque<>(2);
        return task -> add(queue, task);
    }

    private void add(ArrayDeque<Runnable> queue, Runnable task) {
        synchronized (lock) {
            if (queue.isEmpty()) {
                turns.add(queue);
            }
            queue.add(task);
        }
        startRunner();
    }

    private void startRunner() {
        synchronized (lock) {
            if (runners == maxRunners || turns.isEmpty()) {
                return;
            }
            runners++;
        }
        try {
            pool.execute(this::runOne);
        } catch (RejectedExecutionException e) {
            endRunner(); // the broker stops
        }
    }

    /** Runs one task only, so that other users of the pool get their turns too. */
    private void runOne() {
        try {
            Runnable task = next();
            if (task != null) {
                task.run();
            }
        } finally {
            endRunner();
            startRunner();
        }
    }

    private void endRunner() {
        synchronized (lock) {
            runners--;
        }
    }

    private @Nullable Runnable next() {
        synchronized (lock) {
            ArrayDeque<Runnable> queue = turns.poll();
            if (queue == null) {
                return null;
            }
            Runnable task = queue.remove();
            if (!queue.isEmpty()) {
                turns.add(queue);
            }
            return task;
        }
    }
}
