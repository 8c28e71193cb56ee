package io.millrace.broker.group.state;

import io.millrace.broker.group.state.Loads.Audience;
import io.millrace.broker.group.state.Loads.Load;
import io.millrace.replication.state.PartitionId;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;

/**
 * Assigns partitions to members, with shares as equal as possible. Every partition whose topic some member reads has an
 * owner. No transfer from one member to another, directly or through others, would make their shares more equal. Owners
 * keep their partitions where possible. If all members read the same topics, their shares differ by at most one, and no
 * assignment that is as balanced moves fewer partitions.
 *
 * <p>It first assigns each partition without an owner to the member with the fewest partitions. Then it moves
 * partitions from the member with the most to one with fewer that it can reach, for as long as that improves
 * the balance. A member reaches another one through a topic of which it owns a partition and which the other reads. A
 * path may contain several members, each of which passes a partition on. Shorter paths are
 * used first.
 *
 * <p>If all members read the same topics, the time is n log n in the number of partitions and members.
 */
public final class Assignment {
    private static final Comparator<PartitionId> ORDER =
            Comparator.comparingInt(PartitionId::number).thenComparing(PartitionId::topic);

    /** The number of members or topics that are compared to spread each topic. The balance does not depend on it. */
    private static final int CANDIDATES = 32;

    private final Map<PartitionId, String> racks;
    private final Map<PartitionId, UUID> before;
    private final Loads loads;
    private final Map<Load, Share> shares = new HashMap<>();
    private final Map<PartitionId, UUID> owners = new HashMap<>();

    /** No transfer through these readers can improve the balance any more. */
    private final Set<Audience> balanced = new HashSet<>();

    /** A member, the topics that it reads, and its rack; empty: any rack. */
    public record Member(UUID id, Set<UUID> topics, String rack) {
        public Member {
            topics = Set.copyOf(topics);
        }
    }

    /** Partitions of one kind are equally good to move. */
    private record Kind(boolean isOwnedAlready, String rack) {}

    /** The partitions of one topic that a member is to own. */
    private static final class Holding {
        private static final Comparator<Holding> LARGEST_FIRST =
                Comparator.<Holding>comparingInt(holding -> -holding.size).thenComparing(holding -> holding.topic);

        private final UUID topic;
        private final Map<Kind, TreeSet<Integer>> numbers = new HashMap<>();
        private int size;

        private Holding(UUID topic) {
            this.topic = topic;
        }
    }

    /** The partitions that a member is to own. */
    private static final class Share {
        private final Map<UUID, Holding> topics = new HashMap<>();

        /** The holdings that are not empty, by the readers of their topics. */
        private final Map<Audience, TreeSet<Holding>> held = new LinkedHashMap<>();

        private int of(UUID topic) {
            Holding holding = topics.get(topic);
            return holding == null ? 0 : holding.size;
        }

        private void resize(Audience audience, Holding holding, int change) {
            TreeSet<Holding> sorted = held.computeIfAbsent(audience, any -> new TreeSet<>(Holding.LARGEST_FIRST));
            sorted.remove(holding);
            holding.size += change;
            if (holding.size > 0) {
                sorted.add(holding);
            } else if (sorted.isEmpty()) {
                held.remove(audience);
            }
        }
    }

    private Assignment(Collection<Member> members, Map<PartitionId, String> racks, Map<PartitionId, UUID> before) {
        this.racks = racks;
        this.before = before;
        this.loads = new Loads(members);
    }

    /**
     * Returns the owner of each partition; a partition without a reader has none.
     *
     * @param partitions the partitions with the racks of their leaders; empty: not known
     * @param before the current owners; entries for other members or partitions are ignored
     */
    public static Map<PartitionId, UUID> target(
            Collection<Member> members, Map<PartitionId, String> partitions, Map<PartitionId, UUID> before) {
        Assignment assignment = new Assignment(members, partitions, before);
        assignment.fill(partitions.keySet());
        assignment.loads.balance(assignment::relieve);
        return assignment.owners;
    }

    private Share share(Load load) {
        return shares.computeIfAbsent(load, any -> new Share());
    }

    private String rack(PartitionId partition) {
        return racks.getOrDefault(partition, "");
    }

    private void fill(Collection<PartitionId> partitions) {
        List<PartitionId> free = new ArrayList<>();
        Map<Load, Integer> kept = new HashMap<>();
        for (PartitionId partition : partitions.stream().sorted(ORDER).toList()) {
            Load owner = loads.reader(before.get(partition), partition.topic());
            if (owner == null) {
                free.add(partition);
            } else {
                give(owner, partition);
                kept.merge(owner, 1, Integer::sum);
            }
        }
        kept.forEach(loads::add);
        for (PartitionId partition : free) {
            Audience audience = loads.audience(partition.topic());
            if (audience != null) {
                Load owner = firstOwner(partition, audience);
                give(owner, partition);
                loads.add(owner, 1);
            }
        }
    }

    /** Among the readers with the fewest partitions, prefers one near the leader, and then one with few of the topic. */
    private Load firstOwner(PartitionId partition, Audience audience) {
        double least = audience.readers().first().weight();
        NavigableSet<Load> near = audience.readersIn(rack(partition));
        return (!near.isEmpty() && near.first().weight() == least ? near : audience.readers())
                .stream()
                        .takeWhile(load -> load.weight() == least)
                        .limit(CANDIDATES)
                        .min(Comparator.comparingInt(load -> share(load).of(partition.topic())))
                        .orElseThrow();
    }

    private void give(Load to, PartitionId partition) {
        Share share = share(to);
        Holding holding = share.topics.computeIfAbsent(partition.topic(), Holding::new);
        Kind kind = new Kind(to.member().id().equals(before.get(partition)), rack(partition));
        holding.numbers.computeIfAbsent(kind, any -> new TreeSet<>()).add(partition.number());
        share.resize(Objects.requireNonNull(loads.audience(partition.topic())), holding, 1);
        owners.put(partition, to.member().id());
    }

    /**
     * Moves one partition by the shortest path to a member that has at least two fewer. If there is none, that is final:
     * the members that are relieved later have no more partitions than this one.
     */
    private boolean relieve(Load fullest) {
        Map<Audience, Load> givers = new HashMap<>();
        Map<Load, Load> ways = new HashMap<>(Map.of(fullest, fullest));
        List<Load> members = List.of(fullest);
        while (!members.isEmpty()) {
            List<Audience> reached = new ArrayList<>();
            for (Load from : members) {
                for (Audience audience : share(from).held.keySet()) {
                    if (!balanced.contains(audience) && givers.putIfAbsent(audience, from) == null) {
                        reached.add(audience);
                    }
                }
            }
            if (reached.isEmpty()) {
                break;
            }
            Audience best = Collections.min(
                    reached, Comparator.comparing(audience -> audience.readers().first(), Loads.SMALLEST_FIRST));
            Load emptiest = best.readers().first();
            if (emptiest.weight() <= fullest.weight() - 2) {
                ways.put(emptiest, givers.get(best));
                pass(fullest, emptiest, ways);
                return true;
            }
            members = new ArrayList<>();
            for (Audience audience : reached) {
                for (Load reader : audience.readers()) {
                    if (ways.putIfAbsent(reader, givers.get(audience)) == null) {
                        members.add(reader);
                    }
                }
            }
        }
        balanced.addAll(givers.keySet());
        return false;
    }

    /** @param ways maps each member on the path to the one before it */
    private void pass(Load first, Load last, Map<Load, Load> ways) {
        Load to = last;
        while (to != first) {
            Load from = Objects.requireNonNull(ways.get(to));
            give(to, take(from, to, mostUneven(from, to)));
            to = from;
        }
        loads.add(first, -1);
        loads.add(last, 1);
    }

    /** Returns the common topic of which one member has the largest surplus, so that each topic is spread too. */
    private Holding mostUneven(Load from, Load to) {
        Share taker = share(to);
        return share(from).held.values().stream()
                .filter(holdings -> to.member().topics().contains(holdings.first().topic))
                .flatMap(holdings -> holdings.stream().limit(CANDIDATES))
                .max(Comparator.comparingInt(holding -> holding.size - taker.of(holding.topic)))
                .orElseThrow();
    }

    /**
     * Takes a partition that the member does not own yet, if there is one: moving it costs nothing. Among those it
     * prefers a partition whose leader is near the next owner, and not near this one.
     */
    private PartitionId take(Load from, Load to, Holding holding) {
        Map.Entry<Kind, TreeSet<Integer>> best = Collections.min(
                holding.numbers.entrySet(),
                Map.Entry.<Kind, TreeSet<Integer>>comparingByKey(Comparator.comparing(Kind::isOwnedAlready)
                                .thenComparing(kind -> !isNear(kind, to))
                                .thenComparing(kind -> isNear(kind, from)))
                        .thenComparingInt(each -> -each.getValue().last()));
        int number = Objects.requireNonNull(best.getValue().pollLast());
        if (best.getValue().isEmpty()) {
            holding.numbers.remove(best.getKey());
        }
        share(from).resize(Objects.requireNonNull(loads.audience(holding.topic)), holding, -1);
        return new PartitionId(holding.topic, number);
    }

    private static boolean isNear(Kind kind, Load load) {
        return !kind.rack().isEmpty() && kind.rack().equals(load.member().rack());
    }
}
