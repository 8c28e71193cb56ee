package io.millrace.testing;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.AbstractExecutorService;
import java.util.concurrent.Callable;
import java.util.concurrent.Delayed;
import java.util.concurrent.FutureTask;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/** A thread, or one direction of a connection: it runs tasks in order, each after a random delay. */
public final class SimulatedThread extends AbstractExecutorService implements ScheduledExecutorService {
    private final Simulation simulation;
    private final long maxDelayNanos;
    private final BooleanSupplier isAlive;
    private long lastNanos;

    /** @param isAlive false once the process has crashed; its tasks are then dropped */
    public SimulatedThread(Simulation simulation, long maxDelayNanos, BooleanSupplier isAlive) {
        this.simulation = simulation;
        this.maxDelayNanos = maxDelayNanos;
        this.isAlive = isAlive;
    }

    /** Holds back the tasks that are submitted from now on. */
    public void pause(long nanos) {
        lastNanos = Math.max(lastNanos, simulation.nanos() + nanos);
    }

    @Override
    public void execute(Runnable task) {
        pause(simulation.between(1, maxDelayNanos));
        simulation.after(lastNanos - simulation.nanos(), () -> {
            if (isAlive.getAsBoolean()) {
                task.run();
            }
        });
    }

    @Override
    public ScheduledFuture<?> schedule(Runnable task, long delay, TimeUnit unit) {
        return start(task, delay, 0, unit);
    }

    @Override
    public ScheduledFuture<?> scheduleAtFixedRate(Runnable task, long delay, long period, TimeUnit unit) {
        return start(task, delay, period, unit);
    }

    @Override
    public ScheduledFuture<?> scheduleWithFixedDelay(Runnable task, long delay, long period, TimeUnit unit) {
        return start(task, delay, period, unit);
    }

    private Timer start(Runnable task, long delay, long period, TimeUnit unit) {
        Timer timer = new Timer(task, unit.toNanos(period));
        timer.start(unit.toNanos(delay));
        return timer;
    }

    private final class Timer extends FutureTask<Boolean> implements ScheduledFuture<Boolean> {
        private final Runnable task;
        private final long periodNanos;
        private long dueNanos;

        Timer(Runnable task, long periodNanos) {
            super(task, true);
            this.task = task;
            this.periodNanos = periodNanos;
        }

        void start(long delayNanos) {
            dueNanos = simulation.nanos() + delayNanos;
            simulation.after(delayNanos, () -> execute(this));
        }

        /** Unlike in a real executor, an exception is not caught, and fails the test. */
        @Override
        public void run() {
            if (isCancelled()) {
                return;
            }
            task.run();
            if (periodNanos > 0) {
                start(periodNanos);
            } else {
                set(true);
            }
        }

        @Override
        public long getDelay(TimeUnit unit) {
            return unit.convert(Duration.ofNanos(dueNanos - simulation.nanos()));
        }

        @Override
        public int compareTo(Delayed other) {
            return Long.compare(getDelay(TimeUnit.NANOSECONDS), other.getDelay(TimeUnit.NANOSECONDS));
        }
    }

    @Override
    public boolean isShutdown() {
        return !isAlive.getAsBoolean();
    }

    @Override
    public boolean isTerminated() {
        return isShutdown();
    }

    @Override
    public <V> ScheduledFuture<V> schedule(Callable<V> task, long delay, TimeUnit unit) {
        throw new UnsupportedOperationException();
    }

    @Override
    public void shutdown() {
        throw new UnsupportedOperationException();
    }

    @Override
    public List<Runnable> shutdownNow() {
        throw new UnsupportedOperationException();
    }

    @Override
    public boolean awaitTermination(long timeout, TimeUnit unit) {
        throw new UnsupportedOperationException();
    }
}
