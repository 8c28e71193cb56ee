package io.millrace.broker.group.state;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.group.state.Assignment.Member;
import io.millrace.replication.state.PartitionId;
import io.millrace.testing.Seeds;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class AssignmentTest {

    static UUID topic(int number) {
        return new UUID(7, number);
    }

    static UUID member(int number) {
        return new UUID(1, number);
    }

    static List<PartitionId> partitions(int... counts) {
        List<PartitionId> all = new ArrayList<>();
        for (int topic = 0; topic < counts.length; topic++) {
            for (int number = 0; number < counts[topic]; number++) {
                all.add(new PartitionId(topic(topic), number));
            }
        }
        return all;
    }

    /** Led at places that nobody knows. */
    static Map<PartitionId, String> anywhere(Collection<PartitionId> partitions) {
        Map<PartitionId, String> places = new HashMap<>();
        partitions.forEach(partition -> places.put(partition, ""));
        return places;
    }

    static Map<UUID, Integer> sizes(Collection<Member> members, Map<PartitionId, UUID> owners) {
        Map<UUID, Integer> sizes = new HashMap<>();
        members.forEach(member -> sizes.put(member.id(), 0));
        owners.values().forEach(owner -> sizes.merge(owner, 1, Integer::sum));
        return sizes;
    }

    /** Partitions that go from one member to another. */
    static int moves(Collection<Member> members, Map<PartitionId, UUID> before, Map<PartitionId, UUID> after) {
        Set<UUID> there = new HashSet<>();
        members.forEach(member -> there.add(member.id()));
        return (int) before.entrySet().stream()
                .filter(one -> there.contains(one.getValue()) && after.containsKey(one.getKey()))
                .filter(one -> !one.getValue().equals(after.get(one.getKey())))
                .count();
    }

    /** Any owners, as if members and partitions had come and gone in between. */
    static Map<PartitionId, UUID> someOwners(SplittableRandom random, List<PartitionId> partitions, int members) {
        Map<PartitionId, UUID> owners = new HashMap<>();
        int favourite = random.nextInt(members + 2);
        for (PartitionId partition : partitions) {
            if (random.nextInt(5) > 0) {
                owners.put(partition, member(random.nextInt(3) == 0 ? favourite : random.nextInt(members + 2)));
            }
        }
        return owners;
    }

    @Seeds(300)
    void sharesEvenlyWithFewestMovesWhereAllReadTheSame(long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        List<PartitionId> partitions = partitions(random.nextInt(1, 30), random.nextInt(20), random.nextInt(5));
        List<Member> members = new ArrayList<>();
        int count = random.nextInt(1, 13);
        for (int i = 0; i < count; i++) {
            members.add(new Member(member(i), Set.of(topic(0), topic(1), topic(2)), ""));
        }
        Map<PartitionId, UUID> before = someOwners(random, partitions, count);

        Map<PartitionId, UUID> target = Assignment.target(members, anywhere(partitions), before);

        assertThat(target.keySet()).containsExactlyInAnyOrderElementsOf(partitions);
        Collection<Integer> sizes = sizes(members, target).values();
        assertThat(sizes.stream().mapToInt(size -> size).max().orElse(0)
                        - sizes.stream().mapToInt(size -> size).min().orElse(0))
                .isLessThanOrEqualTo(1);
        assertThat(moves(members, before, target)).isEqualTo(fewestMoves(members, partitions.size(), before));
        assertThat(Assignment.target(members, anywhere(partitions), target))
                .as("it stays")
                .isEqualTo(target);
    }

    /** Members keep what they may: all have the lower share, and as many as there are to be have one more, first of all those that own more. */
    private static int fewestMoves(List<Member> members, int partitions, Map<PartitionId, UUID> before) {
        int share = partitions / members.size();
        int larger = partitions % members.size();
        int owned = 0;
        int kept = 0;
        for (Member member : members) {
            int has = (int) before.values().stream().filter(member.id()::equals).count();
            owned += has;
            kept += Math.min(has, share);
            if (has > share && larger > 0) {
                larger--;
                kept++;
            }
        }
        return owned - kept;
    }

    /** Small enough to try all assignments. */
    @Seeds(300)
    void isAsEvenAsCanBeWhereMembersReadDifferentTopics(long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        List<PartitionId> partitions = partitions(random.nextInt(4), random.nextInt(3), random.nextInt(3));
        List<Member> members = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            Set<UUID> topics = new HashSet<>();
            for (int topic = 0; topic < 3; topic++) {
                if (random.nextBoolean()) {
                    topics.add(topic(topic));
                }
            }
            members.add(new Member(member(i), topics, ""));
        }
        Map<PartitionId, UUID> before = someOwners(random, partitions, 3);

        Map<PartitionId, UUID> target = Assignment.target(members, anywhere(partitions), before);

        for (PartitionId partition : partitions) {
            UUID owner = target.get(partition);
            boolean isRead = members.stream().anyMatch(member -> member.topics().contains(partition.topic()));
            assertThat(owner != null).isEqualTo(isRead);
            assertThat(members)
                    .filteredOn(member -> member.id().equals(owner))
                    .allMatch(member -> member.topics().contains(partition.topic()));
        }
        assertThat(unevenness(sizes(members, target).values()))
                .isEqualTo(leastUnevenness(members, partitions, 0, new int[members.size()]));
    }

    private static long unevenness(Collection<Integer> sizes) {
        return sizes.stream().mapToLong(size -> (long) size * size).sum();
    }

    private static long leastUnevenness(List<Member> members, List<PartitionId> partitions, int next, int[] sizes) {
        if (next == partitions.size()) {
            long sum = 0;
            for (int size : sizes) {
                sum += (long) size * size;
            }
            return sum;
        }
        long least = Long.MAX_VALUE;
        for (int i = 0; i < sizes.length; i++) {
            if (members.get(i).topics().contains(partitions.get(next).topic())) {
                sizes[i]++;
                least = Math.min(least, leastUnevenness(members, partitions, next + 1, sizes));
                sizes[i]--;
            }
        }
        return least == Long.MAX_VALUE ? leastUnevenness(members, partitions, next + 1, sizes) : least;
    }

    @Test
    void movesOnlyWhatANewMemberGets() {
        List<PartitionId> partitions = partitions(32);
        List<Member> eight = new ArrayList<>();
        for (int i = 0; i < 8; i++) {
            eight.add(new Member(member(i), Set.of(topic(0)), ""));
        }
        Map<PartitionId, UUID> before = Assignment.target(eight, anywhere(partitions), Map.of());
        List<Member> nine = new ArrayList<>(eight);
        nine.add(new Member(member(8), Set.of(topic(0)), ""));
        Map<PartitionId, UUID> after = Assignment.target(nine, anywhere(partitions), before);
        assertThat(moves(nine, before, after)).isEqualTo(3);
        assertThat(after.entrySet().stream().filter(one -> !Objects.equals(before.get(one.getKey()), one.getValue())))
                .hasSize(3)
                .allMatch(one -> one.getValue().equals(member(8)));
    }

    @Test
    void spreadsEachTopicWhereNobodyOwnsAnythingYet() {
        List<Member> members = List.of(
                new Member(member(0), Set.of(topic(0), topic(1)), ""),
                new Member(member(1), Set.of(topic(0), topic(1)), ""));
        Map<PartitionId, UUID> target = Assignment.target(members, anywhere(partitions(4, 4)), Map.of());
        for (int topic = 0; topic < 2; topic++) {
            UUID id = topic(topic);
            assertThat(target.entrySet().stream()
                            .filter(one -> one.getKey().topic().equals(id)
                                    && one.getValue().equals(member(0))))
                    .hasSize(2);
        }
    }

    /** Shares are as even as without racks, and nobody moves for the sake of one. */
    @Test
    void givesMembersWhatIsLedNearThemWhereThatCostsNobody() {
        Map<PartitionId, String> partitions = new HashMap<>();
        partitions(24).forEach(partition -> partitions.put(partition, partition.number() % 3 == 0 ? "a" : "b"));
        List<Member> members = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            members.add(new Member(member(i), Set.of(topic(0)), i == 0 ? "a" : "b"));
        }
        Map<PartitionId, UUID> target = Assignment.target(members, partitions, Map.of());
        assertThat(sizes(members, target).values()).containsOnly(8);
        target.forEach((partition, owner) ->
                assertThat(owner.equals(member(0))).as("%s", partition).isEqualTo(partition.number() % 3 == 0));

        members.add(new Member(member(3), Set.of(topic(0)), "a"));
        Map<PartitionId, UUID> after = Assignment.target(members, partitions, target);
        assertThat(moves(members, target, after)).isEqualTo(6);
        List<PartitionId> moved = partitions.keySet().stream()
                .filter(partition -> member(3).equals(after.get(partition)))
                .toList();
        // Two of each: those who have nothing near the new one to give give what they have.
        assertThat(moved)
                .filteredOn(partition -> "a".equals(partitions.get(partition)))
                .hasSize(2);
    }

    @Test
    void spreadsEachTopicOverMembersThatStartInTurn() {
        for (int each = 1; each <= 8; each++) {
            Map<PartitionId, String> partitions = anywhere(partitions(3 * each, 3 * each, 3 * each));
            List<Member> members = new ArrayList<>();
            Map<PartitionId, UUID> owners = Map.of();
            for (int i = 0; i < 3; i++) {
                members.add(new Member(member(i), Set.of(topic(0), topic(1), topic(2)), ""));
                owners = Assignment.target(members, partitions, owners);
            }
            Map<List<UUID>, Integer> counts = new HashMap<>();
            owners.forEach((partition, owner) -> counts.merge(List.of(partition.topic(), owner), 1, Integer::sum));
            assertThat(counts.values()).containsOnly(each);
        }
    }
}
