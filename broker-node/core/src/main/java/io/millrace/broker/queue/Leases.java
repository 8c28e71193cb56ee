package io.millrace.broker.queue;

import com.google.common.collect.LinkedHashMultiset;
import com.google.common.collect.Multiset;
import io.millrace.broker.queue.state.ShrinkingMap;
import io.millrace.broker.queue.worker.Worker;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The leases of a queue on one partition, and when the next one expires. Used on the queues' thread. */
final class Leases {
    static final long NEVER = Long.MAX_VALUE;

    private static final long MIN_SKIP_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final ShrinkingMap<Lease> byOffset = new ShrinkingMap<>();

    /** The known holder of each lease. */
    private final Multiset<Worker> holders = LinkedHashMultiset.create();

    /** No lease expires before this time. */
    private long nextEndNanos = NEVER;

    /** How far the time of leases was ahead of the machine's clock when that was last noted. */
    private OptionalLong aheadNanos = OptionalLong.empty();

    @Nullable
    Lease get(long offset) {
        return byOffset.get(offset);
    }

    void add(Lease lease) {
        uncount(byOffset.put(lease.job().offset(), lease));
        if (lease.holder() != null) {
            holders.add(lease.holder());
        }
        lookAt(lease.endNanos());
    }

    private void uncount(@Nullable Lease lease) {
        if (lease != null && lease.holder() != null) {
            holders.remove(lease.holder());
        }
    }

    /** Extends a lease, which the worker thereby claims. */
    void extend(Lease lease, Worker by, long endNanos) {
        uncount(lease);
        lease.extend(by, endNanos);
        holders.add(by);
    }

    /**
     * Restarts the leases of protocol listeners if the time of leases has skipped ahead, as the test kit's clock does.
     * Listeners extend their leases by the machine's clock, so they could not do it in time.
     */
    void restartAfterSkip(long nowNanos, long machineNanos, long leaseNanos) {
        long ahead = nowNanos - machineNanos;
        if (aheadNanos.isPresent() && ahead - aheadNanos.getAsLong() < MIN_SKIP_NANOS) {
            return;
        }
        aheadNanos = OptionalLong.of(ahead);
        for (Lease lease : byOffset.values()) {
            Worker holder = lease.holder();
            if (holder != null && holder.options().isListener()) {
                lease.extend(holder, nowNanos + leaseNanos);
            }
        }
    }

    /** Marks the leases of a worker as unclaimed, since their deliveries may have been lost with its stream. */
    void unclaim(Worker worker) {
        if (holders.setCount(worker, 0) > 0) {
            byOffset.values().stream().filter(lease -> lease.holder() == worker).forEach(Lease::unclaim);
        }
    }

    /** Whether the holder of some lease is unknown or disconnected. */
    boolean hasUnclaimed() {
        return holders.size() < byOffset.size()
                || !holders.elementSet().stream().allMatch(Worker::isConnected);
    }

    int countOf(Worker worker) {
        return holders.count(worker);
    }

    Stream<Lease> stream() {
        return byOffset.values().stream();
    }

    int size() {
        return byOffset.size();
    }

    /** Adds the existing leases of [from, to) to a list. */
    void addTo(List<Lease> some, long from, long to) {
        for (long offset = from; offset < to; offset++) {
            Lease lease = byOffset.get(offset);
            if (lease != null) {
                some.add(lease);
            }
        }
    }

    /** Returns the leases of a worker, without those for which a settlement is being written. */
    List<Lease> of(Worker worker) {
        return byOffset.values().stream()
                .filter(lease -> lease.holder() == worker && !lease.isUnderWay())
                .toList();
    }

    /** Removes and returns a lease; null: there was none. */
    @Nullable
    Lease remove(long offset) {
        Lease lease = byOffset.remove(offset);
        uncount(lease);
        return lease;
    }

    boolean isEmpty() {
        return byOffset.isEmpty();
    }

    /** Schedules a check at a time by which a lease may expire. */
    void lookAt(long nanos) {
        nextEndNanos = sooner(nextEndNanos, nanos);
    }

    static long sooner(long one, long other) {
        return one == NEVER || (other != NEVER && other - one < 0) ? other : one;
    }

    /** Returns when to call {@link #over} again; {@link #NEVER}: there is no lease. */
    long nextEndNanos() {
        return nextEndNanos;
    }

    /** Describes for operators who holds the leases, and when the last one expires at the latest. */
    String explain(long nowNanos) {
        long unclaimed = byOffset.values().stream()
                .filter(lease -> lease.holder() == null)
                .count();
        long lastNanos = byOffset.values().stream()
                .mapToLong(lease -> lease.endNanos() - nowNanos)
                .max()
                .orElse(0);
        return (unclaimed == 0
                        ? ""
                        : unclaimed + " messages were leased by a previous leader and may still be in progress. ")
                + "The last lease expires in " + TimeUnit.NANOSECONDS.toMillis(Math.max(0, lastNanos))
                + " ms, unless it is extended.";
    }

    /** Returns up to {@code most} expired leases, without those for which a settlement is being written. */
    List<Lease> over(long nowNanos, int most) {
        if (nextEndNanos == NEVER || nextEndNanos - nowNanos > 0) {
            return List.of();
        }
        nextEndNanos = NEVER;
        List<Lease> over = new ArrayList<>();
        for (Lease lease : byOffset.values()) {
            if (lease.isUnderWay()) {
                continue; // the answer schedules the next check
            }
            if (lease.endNanos() - nowNanos <= 0 && over.size() < most) {
                over.add(lease);
            } else {
                lookAt(lease.endNanos());
            }
        }
        return over;
    }
}
