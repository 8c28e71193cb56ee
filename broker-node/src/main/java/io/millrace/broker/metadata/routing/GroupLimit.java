package io.millrace.broker.metadata.routing;

import io.millrace.broker.name.GroupName;
import io.millrace.broker.name.QualifiedName;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import io.millrace.replication.shard.Shard;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Limits the number of groups that clients can create. The leader of a home shard checks the limit before it creates a
 * group. Each data shard has an equal share of {@code limits.groups}, because the names of groups are spread evenly.
 * Thread safe.
 */
final class GroupLimit {
    /**
     * How long a count is reused. A count reads all groups of the shard. Groups that were deleted since are detected by
     * the next count.
     */
    private static final long COUNT_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final int most;
    private final LongSupplier nanos;
    private final Map<Integer, Count> counts = new ConcurrentHashMap<>();

    /** The number of groups of a shard at a time, including those that were admitted since. */
    private record Count(int groups, long atNanos) {}

    /** @param most maximum number of groups in the cluster */
    GroupLimit(int most, LongSupplier nanos) {
        this.most = most;
        this.nanos = nanos;
    }

    /**
     * Counts a group that is about to be created.
     *
     * @param home its home shard, which this broker leads
     * @param dataShards of the cluster
     * @throws FaultException INVALID_REQUEST: there are too many groups
     */
    void take(int shard, Shard home, String name, int dataShards) {
        if (home.groups().get(name) != null) {
            return; // a retried request
        }
        int share = (int) Math.max(1, ((long) most + dataShards - 1) / Math.max(1, dataShards));
        Count taken = counts.compute(shard, (id, before) -> {
            long now = nanos.getAsLong();
            boolean isFresh = before != null && (before.groups() < share || now - before.atNanos() < COUNT_NANOS);
            Count known = before != null && isFresh
                    ? before
                    : new Count(home.groups().all().size(), now);
            return new Count(known.groups() + 1, known.atNanos());
        });
        if (taken.groups() > share) {
            throw Fault.of(
                            ErrorCode.INVALID_REQUEST,
                            GroupName.resource(QualifiedName.ofKey(name)),
                            "The group is not created: the cluster has as many groups as limits.groups allows (" + most
                                    + "). Delete groups that are no longer used, or raise the limit on all brokers.",
                            new Fault.LimitHit("limits.groups", most, most))
                    .asException();
        }
    }
}
