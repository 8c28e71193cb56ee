package io.millrace.kafka.group.state;

import com.google.common.collect.ImmutableMap;
import com.google.common.collect.Sets;
import io.millrace.replication.state.PartitionId;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The partitions that a member may be reading, each with the member epoch in which it was assigned.
 *
 * @param previousEpoch the epoch that the member still uses if the last response was lost
 * @param revoking partitions that the member has to release
 */
public record OwnedPartitions(
        int epoch, int previousEpoch, Map<NamedPartition, Integer> assigned, Map<NamedPartition, Integer> revoking) {
    public OwnedPartitions {
        assigned = ImmutableMap.copyOf(assigned);
        revoking = ImmutableMap.copyOf(revoking);
    }

    static OwnedPartitions empty(int epoch) {
        return new OwnedPartitions(epoch, epoch, Map.of(), Map.of());
    }

    Set<NamedPartition> all() {
        return Sets.union(assigned.keySet(), revoking.keySet());
    }

    /**
     * Revokes the partitions that are not wanted, and releases those that the member has stopped reading. A release
     * raises the epoch, which fences the member's earlier commits of those partitions.
     */
    OwnedPartitions revoke(Set<NamedPartition> wanted, Predicate<NamedPartition> isOwned) {
        Map<NamedPartition, Integer> kept = new HashMap<>();
        Map<NamedPartition, Integer> pending = new HashMap<>(revoking);
        assigned.forEach((partition, since) -> (wanted.contains(partition) ? kept : pending).put(partition, since));
        boolean hasReleased = pending.keySet().removeIf(isOwned.negate());
        return new OwnedPartitions(hasReleased ? epoch + 1 : epoch, previousEpoch, kept, pending);
    }

    /** Takes the target's epoch and its free partitions, unless a revocation is pending. */
    OwnedPartitions assign(Set<NamedPartition> free, int targetEpoch) {
        if (!revoking.isEmpty()) {
            return this;
        }
        int next = Math.max(epoch, targetEpoch);
        Map<NamedPartition, Integer> more = new HashMap<>(assigned);
        free.forEach(partition -> more.putIfAbsent(partition, next));
        return new OwnedPartitions(next, previousEpoch, more, revoking);
    }

    OwnedPartitions withPreviousEpoch(int previous) {
        return new OwnedPartitions(epoch, previous, assigned, revoking);
    }

    /** Whether a heartbeat has the current epoch, or shows that only the last response was lost. */
    boolean accepts(int ofEpoch, @Nullable Set<PartitionId> owned) {
        return ofEpoch == epoch
                || (ofEpoch == previousEpoch
                        && (owned == null || heldSince(epoch).containsAll(owned)));
    }

    boolean mayCommit(int ofEpoch, Collection<PartitionId> partitions) {
        return ofEpoch == epoch || (ofEpoch < epoch && heldSince(ofEpoch).containsAll(partitions));
    }

    private Set<PartitionId> heldSince(int ofEpoch) {
        return Stream.concat(assigned.entrySet().stream(), revoking.entrySet().stream())
                .filter(one -> one.getValue() <= ofEpoch)
                .map(one -> one.getKey().id())
                .collect(Collectors.toSet());
    }
}
