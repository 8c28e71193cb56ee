package io.millrace.testkit;

import io.millrace.time.Time;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;

/** The clock of one client, which can be stopped for this client only. */
final class ClientTime implements Time {
    private final TestClock clock;
    private final List<TurnedTimers> timers = new CopyOnWriteArrayList<>();
    private volatile boolean isStopped;

    ClientTime(TestClock clock) {
        this.clock = clock;
    }

    /** Returns whether the client uses timers: it is, or was, a member of a group. */
    boolean isKept() {
        return !timers.isEmpty() && !isStopped;
    }

    /** Stops the timers of the client. It sends no more pings, and does not process messages of its groups. */
    void stop() {
        isStopped = true;
        timers.forEach(ExecutorService::shutdownNow);
    }

    long tasksDone() {
        return timers.stream().mapToLong(TurnedTimers::done).sum();
    }

    boolean isStopped() {
        return isStopped;
    }

    @Override
    public Instant instant() {
        return clock.instant();
    }

    @Override
    public long nanos() {
        return clock.nanos();
    }

    @Override
    public ScheduledExecutorService timers(int threads, ThreadFactory factory) {
        TurnedTimers made = clock.turned(threads, factory, true);
        timers.add(made);
        if (isStopped) {
            made.shutdownNow();
        }
        return made;
    }

    @Override
    public Executor awaited(Executor pool) {
        return clock.awaited(pool);
    }

    @Override
    public void await(ReentrantLock lock, Condition signal, long nanos) throws InterruptedException {
        clock.await(lock, signal, nanos);
    }
}
