package io.millrace.broker.group.state;

import io.millrace.broker.group.state.Assignment.Member;
import io.millrace.replication.state.PartitionId;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Assigns partitions to members by lag, the number of unread records. The weight of a partition is its lag plus the
 * mean lag of all partitions. So partitions without a lag, which may get one, are distributed too.
 *
 * <p>Owners keep their partitions. Partitions without an owner are assigned, the heaviest first, to the member with the
 * smallest load. Then partitions move from the member with the largest load to the one with the smallest that may read
 * them, for as long as the two loads differ much and each move brings them closer.
 */
final class LagAssignment {
    /** Minimum difference of two loads for a move, as a part of the mean weight. A move has a cost too. */
    private static final double WORTH_IT = 0.5;

    private static final Comparator<PartitionId> ORDER =
            Comparator.comparing(PartitionId::topic).thenComparingInt(PartitionId::number);

    private final Map<PartitionId, Double> weights = new HashMap<>();
    private final double mean;
    private final List<Load> loads;

    /** The partitions that a member is to own, and their weight. */
    private static final class Load {
        private final Member member;
        private final Set<PartitionId> owned = new HashSet<>();
        private double weight;

        private Load(Member member) {
            this.member = member;
        }

        private boolean mayRead(PartitionId partition) {
            return member.topics().contains(partition.topic());
        }
    }

    private LagAssignment(Collection<Member> members, Map<PartitionId, Long> lags) {
        double average = lags.values().stream().mapToLong(lag -> lag).average().orElse(0);
        lags.forEach((partition, lag) -> weights.put(partition, lag + average + 1));
        mean = 2 * average + 1;
        loads = members.stream()
                .sorted(Comparator.comparing(Member::id))
                .map(Load::new)
                .toList();
    }

    /**
     * Returns the owner of each partition; a partition without a reader has none.
     *
     * @param lags number of unread records of each partition
     * @param before the current owners; entries for other members or partitions are ignored
     */
    static Map<PartitionId, UUID> target(
            Collection<Member> members, Map<PartitionId, Long> lags, Map<PartitionId, UUID> before) {
        LagAssignment assignment = new LagAssignment(members, lags);
        assignment.fill(before);
        assignment.even();
        Map<PartitionId, UUID> owners = new HashMap<>();
        assignment.loads.forEach(load -> load.owned.forEach(partition -> owners.put(partition, load.member.id())));
        return owners;
    }

    private double weight(PartitionId partition) {
        return weights.getOrDefault(partition, 1.0);
    }

    private void give(Load load, PartitionId partition) {
        load.owned.add(partition);
        load.weight += weight(partition);
    }

    private void fill(Map<PartitionId, UUID> before) {
        Map<UUID, Load> byId = new HashMap<>();
        loads.forEach(load -> byId.put(load.member.id(), load));
        List<PartitionId> free = new ArrayList<>();
        for (PartitionId partition : weights.keySet()) {
            Load owner = byId.get(before.getOrDefault(partition, new UUID(0, 0)));
            if (owner != null && owner.mayRead(partition)) {
                give(owner, partition);
            } else {
                free.add(partition);
            }
        }
        free.sort(Comparator.<PartitionId>comparingDouble(partition -> -weight(partition))
                .thenComparing(ORDER));
        for (PartitionId partition : free) {
            loads.stream()
                    .filter(load -> load.mayRead(partition))
                    .min(Comparator.comparingDouble(load -> load.weight))
                    .ifPresent(load -> give(load, partition));
        }
    }

    /** Balances the loads. Each move reduces the sum of their squares, so the loop terminates. */
    private void even() {
        List<Load> left = new ArrayList<>(loads);
        while (left.size() > 1) {
            Load fullest = left.stream()
                    .max(Comparator.comparingDouble(load -> load.weight))
                    .orElseThrow();
            if (!relieve(fullest)) {
                left.remove(fullest);
            }
        }
    }

    private boolean relieve(Load fullest) {
        List<Load> emptiest = loads.stream()
                .filter(load -> fullest.weight - load.weight > WORTH_IT * mean)
                .sorted(Comparator.comparingDouble(load -> load.weight))
                .toList();
        for (Load to : emptiest) {
            PartitionId moved = best(fullest, to);
            if (moved != null) {
                fullest.owned.remove(moved);
                fullest.weight -= weight(moved);
                give(to, moved);
                return true;
            }
        }
        return false;
    }

    /**
     * Returns the partition whose move makes the two loads most equal; null: each move would only swap the two loads.
     */
    private @Nullable PartitionId best(Load from, Load to) {
        double apart = from.weight - to.weight;
        return from.owned.stream()
                .filter(partition -> to.mayRead(partition) && weight(partition) < apart * (1 - WORTH_IT / 10))
                .min(Comparator.<PartitionId>comparingDouble(partition -> Math.abs(apart / 2 - weight(partition)))
                        .thenComparing(ORDER))
                .orElse(null);
    }
}
