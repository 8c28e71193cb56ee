package io.millrace.broker.member;

import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a load balancer should keep this broker. Once it has served, a move does not change that: neither a
 * replica that it receives, nor a transfer of leadership. A replica that it had and is rebuilding counts at once, because
 * its shard then has one voter less. Thread safe, and without a clock or I/O of its own.
 */
final class Serving {
    /** How long a serving broker may know no leader of a shard. */
    static final Duration LEADER_CHANGE = Duration.ofSeconds(5);

    /** The readiness of the broker, without some of its reasons. */
    interface Check {
        /**
         * @param isArriving the shards that do not count
         * @param mayLackLeaders whether the leaders of the replicas that have caught up do not count
         */
        boolean passes(IntPredicate isArriving, boolean mayLackLeaders);
    }

    /** The shards that have caught up since they were assigned to this broker. */
    private final Set<Integer> arrived = new HashSet<>();

    private @Nullable Long passedNanos;

    /**
     * Returns whether the broker serves now.
     *
     * @param assigned the shards that the metadata assigns to this broker
     */
    synchronized boolean update(long nowNanos, Set<Integer> assigned, IntPredicate hasCaughtUp, Check check) {
        arrived.retainAll(assigned);
        assigned.stream().filter(hasCaughtUp::test).forEach(arrived::add);
        Long passed = passedNanos;
        IntPredicate isArriving = shard -> passed != null && !arrived.contains(shard);
        if (check.passes(isArriving, false)) {
            passedNanos = nowNanos;
            return true;
        }
        return passed != null && nowNanos - passed < LEADER_CHANGE.toNanos() && check.passes(isArriving, true);
    }
}
