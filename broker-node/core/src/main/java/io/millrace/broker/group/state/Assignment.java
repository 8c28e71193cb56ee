package io.millrace.broker.group.state;

import io.millrace.replication.state.PartitionId;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;

/**
 * Assigns partitions to members, with shares as equal as possible. Every partition whose topic some member reads has an
 * owner. No transfer from one member to another, directly or through others, would make their shares more equal. Owners
 * keep their partitions where possible. If all members read the same topics, their shares differ by at most one, and no
 * assignment that is as balanced moves fewer partitions.
 *
 * <p>It first assigns each partition without an owner to the member with the fewest partitions. Then it moves
 * partitions from the member with the most to the one with the fewest that it can reach, for as long as that improves
 * the balance. A member reaches another one through a topic of which it owns a partition and which the other reads. A
 * path may contain several members, each of which passes a partition on.
 */
public final class Assignment {
    private static final Comparator<PartitionId> ORDER =
            Comparator.comparingInt(PartitionId::number).thenComparing(PartitionId::topic);

    private final Map<PartitionId, String> racks;
    private final Map<PartitionId, UUID> before;
    private final List<Share> shares;
    private final Map<UUID, List<Share>> readers = new HashMap<>();

    /** A member, the topics that it reads, and its rack; empty: any rack. */
    public record Member(UUID id, Set<UUID> topics, String rack) {
        public Member {
            topics = Set.copyOf(topics);
        }
    }

    /** The partitions that a member is to own, by topic. */
    private static final class Share {
        private final Member member;
        private final Map<UUID, TreeSet<Integer>> owned = new TreeMap<>();
        private int size;

        private Share(Member member) {
            this.member = member;
        }

        private void add(PartitionId partition) {
            owned.computeIfAbsent(partition.topic(), topic -> new TreeSet<>()).add(partition.number());
            size++;
        }

        private int of(UUID topic) {
            TreeSet<Integer> numbers = owned.get(topic);
            return numbers == null ? 0 : numbers.size();
        }
    }

    private Assignment(Collection<Member> members, Map<PartitionId, String> racks, Map<PartitionId, UUID> before) {
        this.racks = racks;
        this.before = before;
        this.shares = members.stream()
                .sorted(Comparator.comparing(Member::id))
                .map(Share::new)
                .toList();
        for (Share share : shares) {
            share.member
                    .topics()
                    .forEach(topic -> readers.computeIfAbsent(topic, any -> new ArrayList<>())
                            .add(share));
        }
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
        assignment.even();
        return assignment.owners();
    }

    private void fill(Collection<PartitionId> partitions) {
        Map<UUID, Share> byId = new HashMap<>();
        shares.forEach(share -> byId.put(share.member.id(), share));
        List<PartitionId> free = new ArrayList<>();
        for (PartitionId partition : partitions) {
            UUID owner = before.get(partition);
            Share share = owner == null ? null : byId.get(owner);
            if (share != null && share.member.topics().contains(partition.topic())) {
                share.add(partition);
            } else {
                free.add(partition);
            }
        }
        free.sort(ORDER);
        for (PartitionId partition : free) {
            readers.getOrDefault(partition.topic(), List.of()).stream()
                    .min(Comparator.<Share>comparingInt(share -> share.size)
                            .thenComparing(share -> !isNear(partition, share))
                            .thenComparingInt(share -> share.of(partition.topic())))
                    .ifPresent(share -> share.add(partition));
        }
    }

    private boolean isNear(PartitionId partition, Share share) {
        String rack = racks.getOrDefault(partition, "");
        return !rack.isEmpty() && rack.equals(share.member.rack());
    }

    private void even() {
        List<Share> left = new ArrayList<>(shares);
        while (!left.isEmpty()) {
            Share fullest = left.get(0);
            for (Share share : left) {
                if (share.size > fullest.size) {
                    fullest = share;
                }
            }
            if (!relieve(fullest)) {
                // Remove it for good: no member that it reaches has at least two fewer, and transfers of other members
                // do not reach those members.
                left.remove(fullest);
            }
        }
    }

    /**
     * Moves one partition to the smallest reachable member, by the shortest path; false: none has at least two fewer.
     */
    private boolean relieve(Share fullest) {
        Map<Share, Share> ways = new HashMap<>();
        Set<UUID> seen = new HashSet<>();
        Deque<Share> queue = new ArrayDeque<>(List.of(fullest));
        Share emptiest = fullest;
        while (!queue.isEmpty()) {
            Share from = queue.remove();
            for (UUID topic : from.owned.keySet()) {
                if (!seen.add(topic)) {
                    continue;
                }
                for (Share to : readers.getOrDefault(topic, List.of())) {
                    if (to != fullest && ways.putIfAbsent(to, from) == null) {
                        queue.add(to);
                        emptiest = to.size < emptiest.size ? to : emptiest;
                    }
                }
            }
        }
        if (emptiest.size > fullest.size - 2) {
            return false;
        }
        Share to = emptiest;
        while (to != fullest) {
            Share from = ways.get(to);
            if (from == null) {
                throw new IllegalStateException(
                        "cannot balance the partition assignment: no member to move a partition from");
            }
            to.add(take(from, to, mostUneven(from, to)));
            to = from;
        }
        return true;
    }

    /** Returns the common topic of which one member has the largest surplus, so that each topic is spread too. */
    private static UUID mostUneven(Share from, Share to) {
        return from.owned.keySet().stream()
                .filter(to.member.topics()::contains)
                .max(Comparator.comparingInt(topic -> from.of(topic) - to.of(topic)))
                .orElseThrow();
    }

    /**
     * Takes a partition that the member does not own yet, if there is one: moving it costs nothing. Among those it
     * prefers a partition whose leader is near the next owner, and not near this one.
     */
    private PartitionId take(Share from, Share to, UUID topic) {
        TreeSet<Integer> numbers = from.owned.get(topic);
        if (numbers == null) {
            throw new IllegalStateException(
                    "cannot balance the partition assignment: the member owns no partition of the topic");
        }
        PartitionId taken = numbers.descendingSet().stream()
                .map(number -> new PartitionId(topic, number))
                .min(Comparator.<PartitionId, Boolean>comparing(
                                partition -> from.member.id().equals(before.get(partition)))
                        .thenComparing(partition -> !isNear(partition, to))
                        .thenComparing(partition -> isNear(partition, from)))
                .orElseThrow();
        numbers.remove(taken.number());
        if (numbers.isEmpty()) {
            from.owned.remove(topic);
        }
        from.size--;
        return taken;
    }

    private Map<PartitionId, UUID> owners() {
        Map<PartitionId, UUID> owners = new HashMap<>();
        for (Share share : shares) {
            share.owned.forEach((topic, numbers) ->
                    numbers.forEach(number -> owners.put(new PartitionId(topic, number), share.member.id())));
        }
        return owners;
    }
}
