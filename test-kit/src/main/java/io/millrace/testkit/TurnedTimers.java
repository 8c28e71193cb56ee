package io.millrace.testkit;

import java.util.List;
import java.util.concurrent.AbstractExecutorService;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/**
 * An executor whose tasks are scheduled by a {@link TestClock}. The clock can check whether tasks are running. After
 * shutdown, the executor discards new tasks.
 */
final class TurnedTimers extends AbstractExecutorService implements ScheduledExecutorService {
    private final Agenda agenda;
    private final LongSupplier nanos;
    private final boolean isOfClient;
    private final ThreadPoolExecutor threads;
    private final AtomicLong given = new AtomicLong();
    private final AtomicLong done = new AtomicLong();

    TurnedTimers(int threads, ThreadFactory factory, boolean isOfClient, Agenda agenda, LongSupplier nanos) {
        this.agenda = agenda;
        this.nanos = nanos;
        this.isOfClient = isOfClient;
        this.threads = new ThreadPoolExecutor(
                threads,
                threads,
                0,
                TimeUnit.SECONDS,
                new LinkedBlockingQueue<>(),
                factory,
                new ThreadPoolExecutor.DiscardPolicy());
    }

    long nanos() {
        return nanos.getAsLong();
    }

    /** Returns the number of tasks that have ended. */
    long done() {
        return done.get();
    }

    /** Returns a number that rises whenever a task is submitted or ends. */
    long activity() {
        return given.get() + done.get();
    }

    boolean isBusy() {
        return done.get() != given.get() && !threads.isShutdown();
    }

    @Override
    public void execute(Runnable task) {
        given.incrementAndGet();
        threads.execute(() -> {
            try {
                task.run();
            } finally {
                done.incrementAndGet();
            }
        });
    }

    Appointment appoint(long aheadNanos, Runnable task) {
        return agenda.add(nanos(), Math.max(0, aheadNanos), isOfClient, () -> execute(task));
    }

    void cancel(Appointment appointment) {
        agenda.cancel(appointment);
    }

    @Override
    public ScheduledFuture<?> schedule(Runnable task, long delay, TimeUnit unit) {
        return schedule(Executors.callable(task), delay, unit);
    }

    @Override
    public <V> ScheduledFuture<V> schedule(Callable<V> task, long delay, TimeUnit unit) {
        return schedule(new TurnedTask<>(this, task, 0), unit.toNanos(delay));
    }

    @Override
    public ScheduledFuture<?> scheduleWithFixedDelay(Runnable task, long first, long pause, TimeUnit unit) {
        return schedule(new TurnedTask<>(this, Executors.callable(task), unit.toNanos(pause)), unit.toNanos(first));
    }

    /** Not supported: an advancing clock skips repeated runs, so there is no fixed rate. */
    @Override
    public ScheduledFuture<?> scheduleAtFixedRate(Runnable task, long first, long period, TimeUnit unit) {
        throw new UnsupportedOperationException(
                "the test clock does not support scheduleAtFixedRate; use scheduleWithFixedDelay");
    }

    private static <V> TurnedTask<V> schedule(TurnedTask<V> task, long afterNanos) {
        task.after(afterNanos);
        return task;
    }

    @Override
    public void shutdown() {
        threads.shutdown();
    }

    @Override
    public List<Runnable> shutdownNow() {
        return threads.shutdownNow();
    }

    @Override
    public boolean isShutdown() {
        return threads.isShutdown();
    }

    @Override
    public boolean isTerminated() {
        return threads.isTerminated();
    }

    @Override
    public boolean awaitTermination(long timeout, TimeUnit unit) throws InterruptedException {
        return threads.awaitTermination(timeout, unit);
    }
}
