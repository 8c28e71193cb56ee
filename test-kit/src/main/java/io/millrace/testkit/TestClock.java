package io.millrace.testkit;

import io.millrace.time.Time;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The clock of the test broker and its clients. It runs in real time, and a test can also advance it. Thread safe;
 * concurrent tests share it.
 *
 * <p>It drives group session timeouts, handler retries, message delays and expiry, and the age of records and
 * producers. It does not drive request timeouts or the sessions of Kafka and AMQP clients, so advancing it never fails
 * a pending call.
 */
public final class TestClock implements Time {
    /** While the clock advances, each leap is at most this fraction of the distance covered so far: an eighth. */
    private static final int LEAP_PART = 8;

    /** Timeout in real time for the activity that follows from one stop. */
    private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final LongSupplier machineNanos = System::nanoTime;
    private final InstantSource machineClock = InstantSource.system();
    private final long beginNanos = machineNanos.getAsLong();
    private final AtomicLong aheadNanos = new AtomicLong();
    private final Agenda agenda = new Agenda();
    private final PendingWork stir = new PendingWork(machineNanos);

    /** Held by the thread that runs due events. */
    private final ReentrantLock turning = new ReentrantLock();

    private final Thread hand = new Thread(this::goOn, "millrace-test-clock");

    private final long patienceNanos;

    TestClock() {
        this(PATIENCE_NANOS);
    }

    TestClock(long patienceNanos) {
        this.patienceNanos = patienceNanos;
        hand.setDaemon(true);
        hand.start();
    }

    /**
     * Advances the clock. Timers fire in order, each at its scheduled time, so a hung member loses its partitions while
     * a healthy one sends its heartbeats on time. The activity that follows from a timer finishes before the clock moves
     * on, and before this method returns. It waits at most a few seconds for a running handler; a queue handler that
     * takes longer can lose its lease.
     *
     * <p>Over long durations the clock advances in growing steps, and timers that repeat every few seconds fire once
     * per step.
     */
    public void advance(Duration by) {
        if (by.isNegative()) {
            throw new IllegalArgumentException("the duration must not be negative: " + by);
        }
        turning.lock();
        try {
            long patience = machineNanos.getAsLong() + patienceNanos;
            long begin = nanos();
            long end = Math.addExact(begin, by.toNanos());
            stir.rest(Thread.currentThread()); // the caller may be a handler
            stir.awaitCalm(patience, this::runDue);
            long stop;
            do {
                stop = agenda.nextStop(nanos(), end, (nanos() - begin) / LEAP_PART);
                turnTo(stop);
                for (Appointment due = agenda.takeDue(nanos()); due != null; due = agenda.takeDue(nanos())) {
                    due.event().run();
                    stir.awaitHeard(patience);
                    patience = renewed(patience);
                }
                // The next leap may be longer than the lease of a message that was just delivered.
                stir.awaitCalm(patience, this::runDue);
                patience = renewed(patience);
            } while (stop < end);
        } finally {
            turning.unlock();
            agenda.turned();
        }
    }

    /**
     * Extends the deadline after progress, because a long distance may take long on a slow machine. A deadline that has
     * passed is not extended, so a thread that hangs causes only one wait.
     */
    private long renewed(long deadlineNanos) {
        long now = machineNanos.getAsLong();
        return now < deadlineNanos ? now + patienceNanos : deadlineNanos;
    }

    private void turnTo(long stopNanos) {
        aheadNanos.addAndGet(Math.max(0, stopNanos - nanos()));
    }

    /** Runs due events while no test advances the clock. */
    private void goOn() {
        try {
            while (true) {
                agenda.awaitDue(this::nanos);
                turning.lockInterruptibly();
                try {
                    runDue();
                } finally {
                    turning.unlock();
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void runDue() {
        for (Appointment due = agenda.takeDue(nanos()); due != null; due = agenda.takeDue(nanos())) {
            due.event().run();
        }
    }

    PendingWork stir() {
        return stir;
    }

    @Override
    public Instant instant() {
        return machineClock.instant().plusNanos(aheadNanos.get());
    }

    @Override
    public long nanos() {
        return machineNanos.getAsLong() - beginNanos + aheadNanos.get();
    }

    @Override
    public ScheduledExecutorService timers(int threads, ThreadFactory factory) {
        return turned(threads, factory, false);
    }

    TurnedTimers turned(int threads, ThreadFactory factory, boolean isOfClient) {
        return stir.watch(new TurnedTimers(threads, factory, isOfClient, agenda, this::nanos));
    }

    @Override
    public Executor awaited(Executor pool) {
        return task -> stir.execute(pool, task);
    }

    @Override
    @SuppressWarnings("WaitNotInLoop") // the caller loops, as for the condition itself
    public void await(ReentrantLock lock, Condition signal, long nanos) throws InterruptedException {
        Thread waiting = Thread.currentThread();
        Appointment end =
                nanos == Long.MAX_VALUE ? null : agenda.add(nanos(), nanos, false, () -> wake(waiting, lock, signal));
        stir.rest(waiting);
        try {
            signal.await();
        } finally {
            stir.wake(waiting);
            cancel(end);
        }
    }

    private void wake(Thread waiting, ReentrantLock lock, Condition signal) {
        lock.lock();
        try {
            stir.wake(waiting);
            signal.signalAll();
        } finally {
            lock.unlock();
        }
    }

    private void cancel(@Nullable Appointment appointment) {
        if (appointment != null) {
            agenda.cancel(appointment);
        }
    }

    /** Stops the clock; no more events run. */
    void stop() {
        hand.interrupt();
    }
}
