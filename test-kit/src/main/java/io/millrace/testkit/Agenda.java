package io.millrace.testkit;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** All scheduled events, in order. Thread safe. */
final class Agenda {
    private final ReentrantLock lock = new ReentrantLock();
    private final Condition changed = lock.newCondition();

    @GuardedBy("lock")
    private final NavigableSet<Appointment> all = new TreeSet<>(Appointment.ORDER);

    @GuardedBy("lock")
    private long made;

    Appointment add(long nowNanos, long aheadNanos, boolean isOfClient, Runnable event) {
        lock.lock();
        try {
            Appointment added = new Appointment(nowNanos + aheadNanos, made++, aheadNanos, isOfClient, event);
            all.add(added);
            changed.signalAll();
            return added;
        } finally {
            lock.unlock();
        }
    }

    void cancel(Appointment appointment) {
        lock.lock();
        try {
            all.remove(appointment);
        } finally {
            lock.unlock();
        }
    }

    /**
     * Removes and returns the first event that is due. Clients go first: after a leap, the broker must have their pings
     * before it grants a lease, because a worker times the lease from its last ping.
     */
    @Nullable
    Appointment takeDue(long nowNanos) {
        lock.lock();
        try {
            if (all.isEmpty() || all.first().dueNanos() > nowNanos) {
                return null;
            }
            Appointment next = all.stream()
                    .takeWhile(each -> each.dueNanos() <= nowNanos)
                    .filter(Appointment::isOfClient)
                    .findFirst()
                    .orElse(all.first());
            all.remove(next);
            return next;
        } finally {
            lock.unlock();
        }
    }

    /** Waits until an event is due while the clock runs normally, or until the clock may have been advanced. */
    @SuppressWarnings("WaitNotInLoop") // the caller checks again
    void awaitDue(LongSupplier nanos) throws InterruptedException {
        lock.lock();
        try {
            long left = all.isEmpty() ? Long.MAX_VALUE : all.first().dueNanos() - nanos.getAsLong();
            if (left > 0) {
                var _ = changed.await(left, TimeUnit.NANOSECONDS);
            }
        } finally {
            lock.unlock();
        }
    }

    /** Makes {@link #awaitDue} check the clock again. */
    void turned() {
        lock.lock();
        try {
            changed.signalAll();
        } finally {
            lock.unlock();
        }
    }

    /**
     * Returns the next time at which an advancing clock must stop: that of the first event. Events that repeat at short
     * intervals, such as pings, are grouped at one stop. An event that was scheduled further ahead than the leap has
     * its own stop.
     */
    long nextStop(long nowNanos, long endNanos, long leapNanos) {
        lock.lock();
        try {
            if (all.isEmpty()) {
                return endNanos;
            }
            long leap = Math.min(
                    endNanos, Math.max(nowNanos + leapNanos, all.first().dueNanos()));
            for (Appointment each : all) {
                if (each.dueNanos() < leap && each.aheadNanos() >= leapNanos) {
                    return Math.max(nowNanos, each.dueNanos());
                }
            }
            return leap;
        } finally {
            lock.unlock();
        }
    }
}
