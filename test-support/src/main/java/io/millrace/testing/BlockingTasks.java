package io.millrace.testing;

import java.time.Duration;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs blocking code in a {@link Simulation}. Each task has a real thread, but runs only while the simulation waits for
 * it. A task must block only in {@link #await}, and must then hold no lock that other tasks take.
 */
public final class BlockingTasks implements AutoCloseable {
    private static final Duration REAL_TIMEOUT = Duration.ofMinutes(2);

    private final Simulation simulation;
    private final ExecutorService threads = Executors.newCachedThreadPool(task -> {
        Thread thread = new Thread(task, "simulated-task");
        thread.setDaemon(true);
        return thread;
    });
    private final Semaphore simulationsTurn = new Semaphore(0);
    private final Set<Task> unfinished = new LinkedHashSet<>();
    private @Nullable Task running;
    private boolean isClosed;

    /** Unwinds the tasks that still wait at the end. It is an error, so that their retry loops do not catch it. */
    private static final class EndedException extends Error {
        private static final long serialVersionUID = 1L;
    }

    public BlockingTasks(Simulation simulation) {
        this.simulation = simulation;
    }

    /**
     * Returns a pool without a limit. An exception of a task fails the test.
     *
     * @param isAlive false once the process has crashed; its tasks then stop where they are
     */
    public Executor executor(BooleanSupplier isAlive) {
        return work -> simulation.after(simulation.between(1, 100 * Simulation.MICROS), () -> {
            if (isAlive.getAsBoolean()) {
                Task task = new Task(work, isAlive);
                unfinished.add(task);
                threads.execute(task);
                task.resume();
            }
        });
    }

    /** Blocks the current task until a future is done. Called by the test itself, it runs the simulation until then. */
    public void await(CompletableFuture<?> future) {
        Task task = running;
        if (task == null) {
            simulation.runUntil(future);
        } else if (!future.isDone()) {
            task.suspendUntil(future);
        }
    }

    /** Blocks the current task for some simulated time. */
    public void pause(long nanos) {
        CompletableFuture<Boolean> over = new CompletableFuture<>();
        simulation.after(nanos, () -> over.complete(true));
        await(over);
    }

    @Override
    public void close() {
        isClosed = true;
        if (running == null) {
            List.copyOf(unfinished).forEach(Task::resume);
        }
        threads.shutdownNow();
    }

    private final class Task implements Runnable {
        private final Runnable work;
        private final BooleanSupplier isAlive;
        private final Semaphore turn = new Semaphore(0);
        private volatile Thread thread = Thread.currentThread();
        private @Nullable Throwable failure;

        Task(Runnable work, BooleanSupplier isAlive) {
            this.work = work;
            this.isAlive = isAlive;
        }

        @Override
        public void run() {
            thread = Thread.currentThread();
            turn.acquireUninterruptibly();
            try {
                work.run();
            } catch (RuntimeException | Error e) {
                failure = e;
            }
            unfinished.remove(this);
            simulationsTurn.release();
        }

        void suspendUntil(CompletableFuture<?> future) {
            if (!isClosed) {
                var _ = future.whenComplete((value, error) -> simulation.after(0, () -> {
                    if (isAlive.getAsBoolean()) {
                        resume();
                    }
                }));
                simulationsTurn.release();
                turn.acquireUninterruptibly();
            }
            if (isClosed) {
                throw new EndedException();
            }
        }

        void resume() {
            running = this;
            turn.release();
            try {
                if (!simulationsTurn.tryAcquire(REAL_TIMEOUT.toNanos(), TimeUnit.NANOSECONDS)) {
                    throw new IllegalStateException(
                            "A task blocks outside the simulation: " + Arrays.toString(thread.getStackTrace()));
                }
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new IllegalStateException(e);
            }
            running = null;
            if (failure != null && !isClosed) {
                throw failure instanceof AssertionError violation
                        ? violation
                        : new AssertionError("A task failed: " + failure, failure);
            }
        }
    }
}
