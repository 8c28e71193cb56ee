package io.millrace.broker.group.state;

import static io.millrace.broker.group.state.AssignmentTest.member;
import static io.millrace.broker.group.state.AssignmentTest.moves;
import static io.millrace.broker.group.state.AssignmentTest.partitions;
import static io.millrace.broker.group.state.AssignmentTest.sizes;
import static io.millrace.broker.group.state.AssignmentTest.topic;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.group.state.Assignment.Member;
import io.millrace.replication.state.PartitionId;
import io.millrace.testing.Seeds;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class LagAssignmentTest {
    private static List<Member> members(int count) {
        List<Member> members = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            members.add(new Member(member(i), Set.of(topic(0), topic(1)), ""));
        }
        return members;
    }

    private static Map<UUID, Long> left(List<Member> members, Map<PartitionId, Long> lags, Map<PartitionId, UUID> to) {
        Map<UUID, Long> left = new HashMap<>();
        members.forEach(member -> left.put(member.id(), 0L));
        to.forEach((partition, owner) -> left.merge(owner, lags.getOrDefault(partition, 0L), Long::sum));
        return left;
    }

    /** All have an owner; nobody could take one partition over from the fullest and leave the two closer by much; what comes of it stands. */
    @Seeds(300)
    void sharesOutWhatIsLeftToRead(long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        List<PartitionId> partitions = partitions(random.nextInt(1, 40), random.nextInt(20));
        List<Member> members = members(random.nextInt(1, 9));
        Map<PartitionId, Long> lags = new HashMap<>();
        partitions.forEach(partition ->
                lags.put(partition, random.nextInt(3) == 0 ? random.nextLong(1_000_000) : random.nextLong(100)));
        Map<PartitionId, UUID> before = AssignmentTest.someOwners(random, partitions, members.size());

        Map<PartitionId, UUID> target = LagAssignment.target(members, lags, before);

        assertThat(target.keySet()).containsExactlyInAnyOrderElementsOf(partitions);
        double mean = lags.values().stream().mapToLong(lag -> lag).average().orElse(0);
        Map<UUID, Double> loads = new HashMap<>();
        members.forEach(member -> loads.put(member.id(), 0.0));
        target.forEach(
                (partition, owner) -> loads.merge(owner, lags.getOrDefault(partition, 0L) + mean + 1, Double::sum));
        double most = loads.values().stream().mapToDouble(load -> load).max().orElse(0);
        double least = loads.values().stream().mapToDouble(load -> load).min().orElse(0);
        double heaviest = lags.values().stream().mapToLong(lag -> lag).max().orElse(0) + mean + 1;
        assertThat(most - least).isLessThanOrEqualTo(1.1 * heaviest + 1);
        assertThat(LagAssignment.target(members, lags, target)).isEqualTo(target);
    }

    @Test
    void aBacklogDoesNotStayWithOneMember() {
        List<Member> members = members(4);
        Map<PartitionId, Long> lags = new HashMap<>();
        Map<PartitionId, UUID> before = new HashMap<>();
        for (PartitionId partition : partitions(16)) {
            // By number all is even; but one member has all that is behind.
            before.put(partition, member(partition.number() / 4));
            lags.put(partition, partition.number() < 4 ? 1_000_000L : 0L);
        }
        Map<PartitionId, UUID> target = LagAssignment.target(members, lags, before);
        assertThat(left(members, lags, target).values()).containsOnly(1_000_000L);
        assertThat(moves(members, before, target)).isLessThanOrEqualTo(6);
    }

    @Test
    void withoutABacklogNumbersCount() {
        List<Member> members = members(3);
        Map<PartitionId, Long> lags = new HashMap<>();
        partitions(9).forEach(partition -> lags.put(partition, 0L));
        assertThat(sizes(members, LagAssignment.target(members, lags, Map.of())).values())
                .containsOnly(3);
    }

    @Test
    void givesNobodyWhatItDoesNotRead() {
        List<Member> members =
                List.of(new Member(member(0), Set.of(topic(0)), ""), new Member(member(1), Set.of(topic(1)), ""));
        Map<PartitionId, Long> lags = new HashMap<>();
        partitions(4, 1, 2).forEach(partition -> lags.put(partition, 100L));
        Map<PartitionId, UUID> target = LagAssignment.target(members, lags, Map.of());
        assertThat(target).hasSize(5);
        target.forEach((partition, owner) ->
                assertThat(owner).isEqualTo(partition.topic().equals(topic(0)) ? member(0) : member(1)));
    }
}
