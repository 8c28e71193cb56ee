package io.millrace.broker.group.state;

import io.millrace.broker.group.state.Assignment.Member;
import io.millrace.broker.group.state.Loads.Audience;
import io.millrace.broker.group.state.Loads.Load;
import io.millrace.replication.state.PartitionId;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.Stream;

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

    private static final Comparator<Weighted> HEAVIEST_FIRST = Comparator.<Weighted>comparingDouble(
                    each -> -each.weight())
            .thenComparing(each -> each.partition().topic())
            .thenComparingInt(each -> each.partition().number());

    private final double mean;
    private final Loads loads;

    /** The partitions that each member is to own, by the readers of their topics. */
    private final Map<Load, Map<Audience, NavigableSet<Weighted>>> shares = new HashMap<>();

    private final Map<PartitionId, UUID> owners = new HashMap<>();

    private record Weighted(PartitionId partition, double weight, Audience audience) {}

    /** @param miss the difference between the partition's weight and the one that would make the two loads equal */
    private record Move(Weighted moved, Load to, double miss) {}

    private LagAssignment(Collection<Member> members, double mean) {
        this.mean = mean;
        this.loads = new Loads(members);
    }

    /**
     * Returns the owner of each partition; a partition without a reader has none.
     *
     * @param lags number of unread records of each partition
     * @param before the current owners; entries for other members or partitions are ignored
     */
    static Map<PartitionId, UUID> target(
            Collection<Member> members, Map<PartitionId, Long> lags, Map<PartitionId, UUID> before) {
        double average = lags.values().stream().mapToLong(lag -> lag).average().orElse(0);
        LagAssignment assignment = new LagAssignment(members, 2 * average + 1);
        List<Weighted> partitions = new ArrayList<>();
        lags.forEach((partition, lag) -> {
            Audience audience = assignment.loads.audience(partition.topic());
            if (audience != null) {
                partitions.add(new Weighted(partition, lag + average + 1, audience));
            }
        });
        partitions.sort(HEAVIEST_FIRST);
        assignment.fill(partitions, before);
        assignment.loads.balance(assignment::relieve);
        return assignment.owners;
    }

    private Map<Audience, NavigableSet<Weighted>> share(Load load) {
        return shares.computeIfAbsent(load, any -> new LinkedHashMap<>());
    }

    private NavigableSet<Weighted> owned(Load load, Audience audience) {
        return share(load).computeIfAbsent(audience, any -> new TreeSet<>(HEAVIEST_FIRST));
    }

    private void give(Load to, Weighted given) {
        owned(to, given.audience()).add(given);
        loads.add(to, given.weight());
        owners.put(given.partition(), to.member().id());
    }

    private void fill(List<Weighted> partitions, Map<PartitionId, UUID> before) {
        List<Weighted> free = new ArrayList<>();
        for (Weighted each : partitions) {
            Load owner =
                    loads.reader(before.get(each.partition()), each.partition().topic());
            if (owner == null) {
                free.add(each);
            } else {
                give(owner, each);
            }
        }
        free.forEach(each -> give(each.audience().readers().first(), each));
    }

    /** Makes the best move, if there is one. Each move reduces the sum of the squares of the loads, so they end. */
    private boolean relieve(Load fullest) {
        Move best = share(fullest).keySet().stream()
                .flatMap(audience -> moves(fullest, audience))
                .min(Comparator.comparing(Move::to, Loads.SMALLEST_FIRST).thenComparingDouble(Move::miss))
                .orElse(null);
        if (best == null) {
            return false;
        }
        owned(fullest, best.moved().audience()).remove(best.moved());
        loads.add(fullest, -best.moved().weight());
        give(best.to(), best.moved());
        return true;
    }

    /**
     * Returns the moves to the reader with the smallest load that make the two loads most equal: of the next lighter and
     * the next heavier partition than half their difference. It omits a move that would only swap the two loads.
     */
    private Stream<Move> moves(Load from, Audience audience) {
        Load to = audience.readers().first();
        double apart = from.weight() - to.weight();
        NavigableSet<Weighted> owned = owned(from, audience);
        if (apart <= WORTH_IT * mean || owned.isEmpty()) {
            return Stream.empty();
        }
        Weighted ideal = new Weighted(owned.first().partition(), apart / 2, audience);
        return Stream.of(owned.ceiling(ideal), owned.floor(ideal))
                .filter(Objects::nonNull)
                .filter(each -> each.weight() < apart * (1 - WORTH_IT / 10))
                .map(each -> new Move(each, to, Math.abs(apart / 2 - each.weight())));
    }
}
