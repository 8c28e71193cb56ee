package io.millrace.broker.ops;

import io.millrace.broker.metadata.image.ShardEntry;
import io.millrace.replication.ReplicaLag;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The state of the metadata's Raft group, from the reports of the brokers. Pure.
 *
 * @param observers replicas without a vote, and responding brokers that follow the metadata without a replica
 */
public record MetadataQuorum(int leader, long term, long commitIndex, List<Progress> voters, List<Progress> observers) {
    public MetadataQuorum {
        voters = List.copyOf(voters);
        observers = List.copyOf(observers);
    }

    /** @param index the last entry that the broker is known to have, or -1 if that is unknown */
    public record Progress(int broker, long index, ReplicaLag lag) {}

    /**
     * Returns the state, or nothing if no leader has responded.
     *
     * @param versions of the metadata at the brokers that responded
     */
    public static Optional<MetadataQuorum> of(ClusterHealth.View view, Map<Integer, Long> versions) {
        return Optional.ofNullable(BrokerStatus.leaders(view.brokers().values()).get(ShardEntry.METADATA_SHARD))
                .map(leader -> of(view, versions, leader));
    }

    private static MetadataQuorum of(ClusterHealth.View view, Map<Integer, Long> versions, ReplicaState leader) {
        List<Progress> voters = new ArrayList<>();
        List<Progress> observers = new ArrayList<>();
        for (ReplicaState.MemberState member : leader.members()) {
            // The reports are from different moments, so a follower may seem to be ahead of its leader.
            long index = Math.min(lastIndex(view, member, leader.term()), lastIndex(leader));
            (member.votes() ? voters : observers).add(new Progress(member.seat().brokerId(), index, member.lag()));
        }
        long committed = leader.members().stream()
                .mapToLong(ReplicaState.MemberState::index)
                .reduce(leader.appliedIndex(), Math::max);
        long newest = versions.getOrDefault(leader.leader(), Long.MAX_VALUE);
        versions.forEach((broker, version) -> {
            if (leader.members().stream().noneMatch(member -> member.seat().brokerId() == broker)) {
                observers.add(
                        version >= newest
                                ? new Progress(broker, leader.appliedIndex(), ReplicaLag.NONE)
                                : new Progress(broker, -1, ReplicaLag.UNKNOWN));
            }
        });
        voters.sort(Comparator.comparingInt(Progress::broker));
        observers.sort(Comparator.comparingInt(Progress::broker));
        return new MetadataQuorum(leader.leader(), leader.term(), committed, voters, observers);
    }

    /** A replica's own report counts only if its log ends in the leader's term, because older entries may be replaced. */
    private static long lastIndex(ClusterHealth.View view, ReplicaState.MemberState member, long term) {
        ReplicaState own = view.replica(ShardEntry.METADATA_SHARD, member.seat().brokerId());
        return own != null
                        && own.incarnation() == member.seat().incarnation()
                        && own.logEnd().term() == term
                ? Math.max(member.index(), lastIndex(own))
                : member.index();
    }

    private static long lastIndex(ReplicaState replica) {
        return Math.max(replica.appliedIndex(), replica.logEnd().index());
    }
}
