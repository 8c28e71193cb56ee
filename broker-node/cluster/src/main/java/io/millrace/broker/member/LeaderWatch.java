package io.millrace.broker.member;

import com.google.common.collect.Maps;
import io.millrace.broker.cluster.LeaderTable;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.ShardEntry;
import io.millrace.broker.ops.ReplicaState;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.IntPredicate;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a current report of each shard's leader, without querying all leaders. A shard is <em>settled</em> if it has a
 * leader, and exactly its assigned replicas, all in sync. The report of such a shard stays true until the shard is
 * unsettled. The leader of the metadata queries all brokers anyway, and names the unsettled shards in its requests. So
 * this broker queries only those and its own shards, or all shards while it receives no such list.
 *
 * <p>{@link #refresh} is run by one thread; the other methods are for any thread.
 */
final class LeaderWatch {
    /** A round of the metadata's leader takes two seconds if a broker does not respond. */
    static final long VALID_NANOS = TimeUnit.SECONDS.toNanos(3);

    private final LeaderTable leaders;
    private final IntPredicate isReachable;
    private final LongSupplier nanos;
    private volatile @Nullable Notice notice;
    private Map<Integer, ReplicaState> reports = Map.of();

    private record Notice(Set<Integer> unsettled, long nanos) {}

    /** @param isReachable whether a broker responds to this one; the report of any other does not last */
    LeaderWatch(LeaderTable leaders, IntPredicate isReachable, LongSupplier nanos) {
        this.leaders = leaders;
        this.isReachable = isReachable;
        this.nanos = nanos;
    }

    /** Records the result of a query of all brokers, which this broker makes while it leads the metadata. */
    void surveyed(ClusterImage image, Map<Integer, ReplicaState> byShard) {
        received(Maps.filterValues(image.shards(), shard -> !isSettled(shard, byShard.get(shard.id())))
                .keySet());
    }

    /** Records the shards that the leader of the metadata has found unsettled. */
    void received(Collection<Integer> unsettled) {
        notice = new Notice(Set.copyOf(unsettled), nanos.getAsLong());
    }

    /** Returns the unsettled shards, or nothing if they are unknown. */
    Optional<Set<Integer>> unsettled() {
        return Optional.ofNullable(notice)
                .filter(last -> nanos.getAsLong() - last.nanos() < VALID_NANOS)
                .map(Notice::unsettled);
    }

    /**
     * Returns the report of each of the shards that has a leader, by shard.
     *
     * @param own the shards of which this broker has a replica
     * @param query returns new reports for the given shards, as far as their leaders respond
     */
    Map<Integer, ReplicaState> refresh(
            ClusterImage image,
            Set<Integer> shards,
            Collection<Integer> own,
            Function<Set<Integer>, Map<Integer, ReplicaState>> query) {
        Set<Integer> unsettled = unsettled().orElse(shards);
        Set<Integer> due = shards.stream()
                .filter(shard -> own.contains(shard) || unsettled.contains(shard) || !hasLastingReport(image, shard))
                .collect(Collectors.toSet());
        Map<Integer, ReplicaState> next = new HashMap<>(reports);
        next.keySet().removeIf(shard -> due.contains(shard) || !shards.contains(shard));
        if (!due.isEmpty()) {
            next.putAll(Maps.filterKeys(query.apply(due), due::contains));
        }
        reports = Map.copyOf(next);
        return reports;
    }

    private boolean hasLastingReport(ClusterImage image, int shard) {
        ShardEntry entry = image.shards().get(shard);
        ReplicaState report = reports.get(shard);
        return entry != null
                && report != null
                && isSettled(entry, report)
                && isReachable.test(report.leader())
                && new LeaderTable.Leader(report.term(), report.leader()).equals(leaders.leader(shard));
    }

    private static boolean isSettled(ShardEntry shard, @Nullable ReplicaState leader) {
        List<Integer> assigned = shard.replicas();
        return leader != null
                && !leader.changing()
                && leader.members().size() == assigned.size()
                && leader.inSyncBrokers().equals(Set.copyOf(assigned));
    }
}
