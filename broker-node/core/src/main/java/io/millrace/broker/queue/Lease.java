package io.millrace.broker.queue;

import io.millrace.broker.queue.state.Job;
import io.millrace.broker.queue.worker.Worker;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/** The exclusive right of a worker to a record until a deadline. Used on the queues' thread. */
final class Lease {
    private final Job job;
    private final int attempt;
    private final long startNanos;
    private @Nullable Worker holder;
    private long endNanos;
    private int underWay;
    private boolean isKept;
    private OptionalLong heldUntilNanos = OptionalLong.empty();

    /** @param holder null: another leader granted the lease, and the worker is not known */
    Lease(Job job, @Nullable Worker holder, int attempt, long startNanos, long endNanos) {
        this.startNanos = startNanos;
        this.job = job;
        this.holder = holder;
        this.attempt = attempt;
        this.endNanos = endNanos;
    }

    Job job() {
        return job;
    }

    @Nullable
    Worker holder() {
        return holder;
    }

    long startNanos() {
        return startNanos;
    }

    int attempt() {
        return attempt;
    }

    /** For {@link Leases}, which counts the leases of each holder. */
    void extend(Worker by, long newEndNanos) {
        holder = by;
        endNanos = newEndNanos;
    }

    /** For {@link Leases}. */
    void unclaim() {
        holder = null;
    }

    /** Notes that a cancelled consumer extends the lease, instead of returning the record. */
    void keep() {
        isKept = true;
    }

    /** Whether a cancelled consumer is still connected, and has chosen to {@link #keep} the record. */
    boolean isKept() {
        return isKept && holder != null && holder.isConnected();
    }

    /** Keeps the lease until a time at least, even without its worker. */
    void holdUntil(long nanos) {
        heldUntilNanos = OptionalLong.of(nanos);
    }

    /** Returns when the lease expires if the worker does not settle or extend it. */
    long endNanos() {
        long end = endForHolderNanos();
        long held = heldUntilNanos.orElse(end);
        return held - end > 0 ? held : end;
    }

    private long endForHolderNanos() {
        Worker known = holder;
        if (known == null || known.isConnected()) {
            return endNanos;
        }
        long graceEnd = known.lostNanos() + LiveQueue.graceNanos(known);
        return graceEnd - endNanos < 0 ? graceEnd : endNanos;
    }

    /**
     * Whether a settlement of the lease is being written. Until that is answered the lease does not expire, since the
     * worker may be notified that it was extended.
     */
    boolean isUnderWay() {
        return underWay > 0;
    }

    void written() {
        underWay++;
    }

    void answered() {
        underWay--;
    }
}
