package io.millrace.time;

import java.time.InstantSource;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;

/**
 * The clock for record age, session expiry and retries. Thread safe. Call timeouts and measurements use the machine's
 * own clock instead: so a test can advance this time without failing a call that is in progress.
 */
public interface Time extends InstantSource {
    /** Returns a monotonic time in nanoseconds, from an arbitrary origin. */
    long nanos();

    /** Returns an executor that runs tasks when they are due by this time. After its shutdown it discards new tasks. */
    ScheduledExecutorService timers(int threads, ThreadFactory factory);

    /**
     * Returns an executor that passes tasks to {@code pool}. A test that advances this time waits for these tasks, so
     * that no lease expires merely because one of them was in progress.
     */
    default Executor awaited(Executor pool) {
        return pool;
    }

    /**
     * Waits on a condition, as {@link Condition#awaitNanos} does, until it is signalled or {@code nanos} of this time
     * have passed.
     *
     * @param lock the lock of the condition, held by the caller
     */
    void await(ReentrantLock lock, Condition signal, long nanos) throws InterruptedException;

    /** Returns the time of the machine. */
    static Time system() {
        return of(InstantSource.system(), System::nanoTime);
    }

    /** Returns a time that reads these clocks; waits and timers use the machine's clock. */
    static Time of(InstantSource wallClock, LongSupplier nanos) {
        return new MachineTime(wallClock, nanos);
    }
}
