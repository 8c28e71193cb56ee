package io.millrace.broker.member;

import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/** Decides whether a broker is idle: none of its replicas has applied an entry for a while. Used by one thread. */
final class IdleTimer {
    private static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final LongSupplier appliedEntries;
    private final LongSupplier nanos;
    private long entries;
    private long changedNanos;

    /** @param appliedEntries returns the sum over all replicas */
    IdleTimer(LongSupplier appliedEntries, LongSupplier nanos) {
        this.appliedEntries = appliedEntries;
        this.nanos = nanos;
        changedNanos = nanos.getAsLong();
    }

    boolean isIdle() {
        long now = nanos.getAsLong();
        long applied = appliedEntries.getAsLong();
        if (applied != entries) {
            entries = applied;
            changedNanos = now;
        }
        return now - changedNanos >= IDLE_NANOS;
    }
}
