package io.millrace.broker.metadata.routing;

import io.millrace.broker.name.GroupName;
import io.millrace.broker.name.QualifiedName;
import io.millrace.common.Faults;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import io.millrace.replication.shard.Shard;
import io.millrace.replication.state.row.GroupRow;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/**
 * Limits the number of groups that clients can create. The leader of a home shard checks the limit before it creates a
 * group. The share of a shard in {@code limits.groups} follows its slots, over which names are spread evenly. A
 * long name counts as several groups, so the limit also bounds the memory of a list of all groups. Thread safe.
 */
public final class GroupLimit {
    /**
     * How long a count is reused. A count reads all groups of the shard. Groups that were deleted since are detected by
     * the next count.
     */
    private static final long COUNT_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final int most;
    private final LongSupplier nanos;
    private final Map<Integer, Count> counts = new ConcurrentHashMap<>();
    private volatile Predicate<Shard> reclaim = home -> false;

    /**
     * The number of groups of a shard at a time, including those that were admitted since.
     *
     * @param isAdmitted whether the last group was admitted
     */
    private record Count(long groups, long atNanos, boolean isAdmitted) {}

    /** @param most maximum number of groups in the cluster */
    GroupLimit(int most, LongSupplier nanos) {
        this.most = most;
        this.nanos = nanos;
    }

    /** @param deleteUnused deletes unused groups of a shard that is at its limit, and returns whether it found any */
    public void reclaimBy(Predicate<Shard> deleteUnused) {
        reclaim = deleteUnused;
    }

    /**
     * Counts a group that is about to be created. May block for some seconds.
     *
     * @param home its home shard, which this broker leads
     * @param slots the shard of each coordination slot
     * @throws FaultException INVALID_REQUEST: there are too many groups; OVERLOADED: unused ones are being deleted
     */
    void take(int shard, Shard home, String name, List<Integer> slots) {
        if (home.groups().get(name) != null) {
            return; // a retried request
        }
        long share = Math.max(
                1, ((long) most * Collections.frequency(slots, shard) + slots.size() - 1) / Math.max(1, slots.size()));
        while (!admit(shard, home, weight(name), share)) {
            if (weight(name) > share || !reclaim.test(home)) {
                throw Faults.failed(
                        ErrorCode.INVALID_REQUEST,
                        GroupName.resource(QualifiedName.ofKey(name)),
                        "Cannot create the group: the cluster has reached limits.groups ("
                                + most
                                + "). Delete groups that are no longer used, or raise the limit on"
                                + " all brokers.",
                        new Fault.LimitHit("limits.groups", most, most));
            }
            counts.remove(shard);
        }
    }

    private boolean admit(int shard, Shard home, int weight, long share) {
        return counts.compute(shard, (id, before) -> {
                    long now = nanos.getAsLong();
                    Count known = before != null
                                    && (before.groups() + weight <= share || now - before.atNanos() < COUNT_NANOS)
                            ? before
                            : new Count(count(home), now, false);
                    boolean fits = known.groups() + weight <= share;
                    return new Count(known.groups() + (fits ? weight : 0), known.atNanos(), fits);
                })
                .isAdmitted();
    }

    private static long count(Shard home) {
        return home.groups().all().stream()
                .mapToLong(group -> weight(group.name()))
                .sum();
    }

    private static int weight(String name) {
        return Math.max(1, (name.length() + GroupRow.SHORT_NAME_BYTES - 1) / GroupRow.SHORT_NAME_BYTES);
    }
}
