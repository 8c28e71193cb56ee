package io.millrace.time;

import java.time.Instant;
import java.time.InstantSource;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;

/** The system clock, as opposed to a time that a test controls. */
record MachineTime(InstantSource wallClock, LongSupplier monotonic) implements Time {
    @Override
    public Instant instant() {
        return wallClock.instant();
    }

    @Override
    public long nanos() {
        return monotonic.getAsLong();
    }

    @Override
    public ScheduledExecutorService timers(int threads, ThreadFactory factory) {
        ScheduledThreadPoolExecutor timers =
                new ScheduledThreadPoolExecutor(threads, factory, new ThreadPoolExecutor.DiscardPolicy());
        timers.setRemoveOnCancelPolicy(true);
        timers.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
        return timers;
    }

    @Override
    @SuppressWarnings("WaitNotInLoop") // the caller loops, as with the condition itself
    public void await(ReentrantLock lock, Condition signal, long nanos) throws InterruptedException {
        var _ = signal.awaitNanos(nanos);
    }
}
