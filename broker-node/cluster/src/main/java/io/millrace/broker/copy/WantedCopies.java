package io.millrace.broker.copy;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.millrace.broker.cluster.LeaderTable;
import io.millrace.broker.ops.CopyState;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The shards that are to be copied, the one that is being copied, and the failures. Each shard has one row at most.
 * After a failure, a shard is not copied for a moment, even if it is requested again. Thread safe.
 */
final class WantedCopies {
    private static final long PAUSE_NANOS = TimeUnit.SECONDS.toNanos(2);
    private static final long SAID_NANOS = TimeUnit.SECONDS.toNanos(60);

    /**
     * A copy to make.
     *
     * @param source broker id, where it was given; {@link LeaderTable#UNKNOWN}: the leader
     */
    record Wanted(int shard, int source) {
        /**
         * Whether the replica is not a member of the shard yet. Such a copy was ordered, because the replica receives
         * nothing from its leader.
         */
        boolean isOrdered() {
            return source != LeaderTable.UNKNOWN;
        }
    }

    private record Failure(String why, long atNanos) {}

    private final LongSupplier nanos;

    @GuardedBy("this")
    private final Map<Integer, Wanted> waiting = new LinkedHashMap<>();

    @GuardedBy("this")
    private final Map<Integer, Failure> failures = new HashMap<>();

    @GuardedBy("this")
    private final Map<Integer, Long> behindAt = new HashMap<>();

    @GuardedBy("this")
    private final Set<Integer> barred = new HashSet<>();

    @GuardedBy("this")
    private @Nullable Wanted active;

    @GuardedBy("this")
    private String progress = "";

    @GuardedBy("this")
    private boolean isClosed;

    WantedCopies(LongSupplier nanos) {
        this.nanos = nanos;
    }

    /** Records the leader's report that its log begins after the last entry of the replica here. */
    synchronized void behind(int shard) {
        behindAt.put(shard, nanos.getAsLong());
        notifyAll();
        if (recentFailure(shard) == null) {
            want(new Wanted(shard, LeaderTable.UNKNOWN));
        }
    }

    /** Requests a copy. Returns null if the copy will be made, else why the last one failed a moment ago. */
    synchronized @Nullable String order(int shard, int source) {
        Failure failure = recentFailure(shard);
        if (failure != null) {
            return failure.why();
        }
        want(new Wanted(shard, source));
        return null;
    }

    @GuardedBy("this")
    private void want(Wanted wanted) {
        boolean isActive = active != null && active.shard() == wanted.shard();
        if (!isClosed && !isActive && !barred.contains(wanted.shard())) {
            waiting.put(wanted.shard(), wanted);
            notifyAll();
        }
    }

    @GuardedBy("this")
    private @Nullable Failure recentFailure(int shard) {
        Failure failure = failures.get(shard);
        return failure != null && nanos.getAsLong() - failure.atNanos() < PAUSE_NANOS ? failure : null;
    }

    /**
     * Returns the next copy, which is active until {@link #done}. Null: there was none within the timeout, or this is
     * closed.
     */
    synchronized @Nullable Wanted next(long timeoutNanos) throws InterruptedException {
        long deadline = nanos.getAsLong() + timeoutNanos;
        while (waiting.isEmpty() && !isClosed) {
            long left = deadline - nanos.getAsLong();
            if (left <= 0) {
                return null;
            }
            TimeUnit.NANOSECONDS.timedWait(this, left);
        }
        if (isClosed) {
            return null;
        }
        Wanted first = waiting.values().iterator().next();
        waiting.remove(first.shard());
        active = first;
        progress = "is waiting to be copied";
        return first;
    }

    synchronized void progress(String text) {
        progress = text;
    }

    /** @param failure null: the copy succeeded, or is not needed any more */
    synchronized void done(Wanted wanted, @Nullable String failure) {
        if (failure == null) {
            failures.remove(wanted.shard());
        } else {
            failures.put(wanted.shard(), new Failure(failure, nanos.getAsLong()));
        }
        active = null;
        progress = "";
        notifyAll();
    }

    /** Whether the active copy must be cancelled. */
    synchronized boolean isGivenUp(int shard) {
        return isClosed || barred.contains(shard);
    }

    /** Waits until the replica was reported to be behind after that moment. */
    synchronized boolean awaitBehind(int shard, long afterNanos, long timeoutNanos) throws InterruptedException {
        long deadline = nanos.getAsLong() + timeoutNanos;
        while (!isGivenUp(shard)) {
            Long at = behindAt.get(shard);
            if (at != null && at - afterNanos > 0) {
                return true;
            }
            long left = deadline - nanos.getAsLong();
            if (left <= 0) {
                return false;
            }
            TimeUnit.NANOSECONDS.timedWait(this, left);
        }
        return false;
    }

    /** Prevents copies of the shard from now on. Returns false if it is still being copied after the timeout. */
    synchronized boolean bar(int shard, long timeoutNanos) throws InterruptedException {
        barred.add(shard);
        waiting.remove(shard);
        notifyAll();
        long deadline = nanos.getAsLong() + timeoutNanos;
        while (active != null && active.shard() == shard) {
            long left = deadline - nanos.getAsLong();
            if (left <= 0) {
                barred.remove(shard);
                return false;
            }
            TimeUnit.NANOSECONDS.timedWait(this, left);
        }
        return true;
    }

    synchronized void unbar(int shard) {
        barred.remove(shard);
        failures.remove(shard);
    }

    /** Whether the shard's copy was not requested for a while, and did not fail meanwhile. */
    synchronized boolean isForgotten(int shard, long whileNanos) {
        long now = nanos.getAsLong();
        Long at = behindAt.get(shard);
        Failure failure = failures.get(shard);
        return !waiting.containsKey(shard)
                && (active == null || active.shard() != shard)
                && (failure == null || now - failure.atNanos() > whileNanos)
                && (at == null || now - at > whileNanos);
    }

    synchronized int count() {
        return waiting.size() + (active == null ? 0 : 1);
    }

    synchronized CopyState state(int shard) {
        Failure failure = failures.get(shard);
        boolean isNews = failure != null && nanos.getAsLong() - failure.atNanos() < SAID_NANOS;
        String why = failure == null || !isNews ? "" : failure.why();
        if (active != null && active.shard() == shard) {
            return new CopyState(progress, why);
        }
        return waiting.containsKey(shard) ? new CopyState("is waiting to be copied", why) : new CopyState("", why);
    }

    synchronized void close() {
        isClosed = true;
        waiting.clear();
        notifyAll();
    }
}
