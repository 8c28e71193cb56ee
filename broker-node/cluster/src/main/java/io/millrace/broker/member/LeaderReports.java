package io.millrace.broker.member;

import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.ShardEntry;
import io.millrace.broker.ops.BrokerStatus;
import io.millrace.broker.ops.ReplicaState;
import io.millrace.replication.Leadership;
import io.millrace.replication.ReplicaLag;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

/**
 * What the leader of each shard last reported about its followers, for answers that cannot wait for a query. A report
 * stays until the next one arrives. Thread safe.
 */
final class LeaderReports {
    private final Map<Integer, ReplicaState> byShard = new ConcurrentHashMap<>();
    private volatile Map<Integer, ReplicaState> latest = Map.of();
    private volatile Set<Integer> leaderless = Set.of();
    private volatile Set<Integer> followedBrokers = Set.of();

    /** Stores new reports, and forgets those of shards that no longer exist. */
    void update(Map<Integer, ReplicaState> reports, Set<Integer> shards) {
        byShard.putAll(reports);
        byShard.keySet().retainAll(shards);
        latest = Map.copyOf(reports);
    }

    /** Whether a leader of the shard responded to the last query. */
    boolean isLed(int shard) {
        return latest.containsKey(shard);
    }

    /** Stores which leaders the brokers that have responded follow, and which of the queried shards have none. */
    void queried(Collection<ShardEntry> shards, Map<Integer, BrokerStatus> statuses) {
        List<ReplicaState> followers = statuses.values().stream()
                .flatMap(status -> status.replicas().stream())
                .filter(replica -> replica.leader() != Leadership.NO_LEADER
                        && replica.quarantined().isEmpty())
                .toList();
        followedBrokers = followers.stream().map(ReplicaState::leader).collect(Collectors.toUnmodifiableSet());
        Set<Integer> followed = followers.stream().map(ReplicaState::shard).collect(Collectors.toSet());
        leaderless = shards.stream()
                .filter(shard -> !followed.contains(shard.id())
                        && 2
                                        * shard.replicas().stream()
                                                .filter(statuses::containsKey)
                                                .count()
                                > shard.replicas().size())
                .map(ShardEntry::id)
                .collect(Collectors.toUnmodifiableSet());
    }

    /** Whether a majority of the shard's brokers responded to the last query, and no replica knew a leader. */
    boolean isLeaderless(int shard) {
        return leaderless.contains(shard);
    }

    /** Whether a replica named this broker as its leader in the last query. */
    boolean isFollowed(int broker) {
        return followedBrokers.contains(broker);
    }

    /** Whether no leader of this term or a later one has responded yet. */
    boolean precedes(int shard, long term) {
        ReplicaState last = byShard.get(shard);
        return last == null || last.term() < term;
    }

    /**
     * Returns the brokers that have or may get a replica, in order, or none while a shard has no leader or changes its
     * members. The metadata alone does not suffice, because a replica remains a member until its move is complete.
     */
    List<Integer> neededBrokers(ClusterImage image) {
        Map<Integer, ReplicaState> leaders = latest;
        Set<Integer> needed = new TreeSet<>(image.brokersInUse());
        for (ShardEntry shard : image.shards().values()) {
            ReplicaState leader = leaders.get(shard.id());
            if (leader == null || leader.changing()) {
                return List.of();
            }
            leader.members().forEach(member -> needed.add(member.seat().brokerId()));
        }
        return List.copyOf(needed);
    }

    boolean isOutOfSync(int shard, int broker) {
        ReplicaState leader = byShard.get(shard);
        return leader != null && !leader.inSyncBrokers().contains(broker);
    }

    /**
     * Returns the shards whose lag makes a broker unready. Under overload every broker can be the slowest follower of
     * some shard. The leader of the metadata then stays ready, so that a load balancer keeps a broker for its clients.
     *
     * @param others the other brokers that run
     */
    List<Integer> unreadyShards(int broker, boolean leadsMetadata, Collection<Integer> others) {
        boolean isLast = leadsMetadata
                && others.stream().noneMatch(other -> laggingShards(other).isEmpty());
        return isLast ? List.of() : laggingShards(broker);
    }

    private List<Integer> laggingShards(int broker) {
        return byShard.values().stream()
                .filter(leader -> leader.voters().stream()
                        .anyMatch(voter ->
                                voter.seat().brokerId() == broker && voter.lag().state() == ReplicaLag.State.LAGGING))
                .map(ReplicaState::shard)
                .toList();
    }
}
