package io.millrace.broker.group.state;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.group.state.Assignment.Member;
import io.millrace.replication.state.PartitionId;
import io.millrace.testing.Seeds;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.stream.Collectors;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.coordinator.group.api.assignor.GroupSpec;
import org.apache.kafka.coordinator.group.api.assignor.MemberAssignment;
import org.apache.kafka.coordinator.group.api.assignor.MemberSubscription;
import org.apache.kafka.coordinator.group.api.assignor.SubscribedTopicDescriber;
import org.apache.kafka.coordinator.group.api.assignor.SubscriptionType;
import org.apache.kafka.coordinator.group.assignor.UniformAssignor;

/** Kafka's own assignor beside ours, over groups that change: ours is as even, and never moves more. */
class KafkaAssignorOracleTest {

    /** A group as Kafka's assignor wants it. */
    private record Spec(List<Member> members, Map<PartitionId, UUID> owners, SubscriptionType subscriptionType)
            implements GroupSpec, SubscribedTopicDescriber {
        @Override
        public Collection<String> memberIds() {
            return members.stream().map(member -> member.id().toString()).toList();
        }

        @Override
        public boolean isPartitionAssigned(Uuid topic, int partition) {
            return owners.containsKey(new PartitionId(ours(topic), partition));
        }

        @Override
        public boolean isPartitionAssignable(Uuid topic, int partition) {
            return true;
        }

        @Override
        public MemberSubscription memberSubscription(String id) {
            Member member = members.stream()
                    .filter(one -> one.id().toString().equals(id))
                    .findFirst()
                    .orElseThrow();
            return new MemberSubscription() {
                @Override
                public Optional<String> rackId() {
                    return Optional.empty();
                }

                @Override
                public Optional<String> instanceId() {
                    return Optional.empty();
                }

                @Override
                public Set<Uuid> subscribedTopicIds() {
                    return member.topics().stream()
                            .map(KafkaAssignorOracleTest::theirs)
                            .collect(Collectors.toSet());
                }
            };
        }

        @Override
        public MemberAssignment memberAssignment(String id) {
            Map<Uuid, Set<Integer>> owned = new HashMap<>();
            owners.forEach((partition, owner) -> {
                if (owner.toString().equals(id)) {
                    owned.computeIfAbsent(theirs(partition.topic()), topic -> new HashSet<>())
                            .add(partition.number());
                }
            });
            return () -> Collections.unmodifiableMap(owned);
        }

        @Override
        public int numPartitions(Uuid topic) {
            return PARTITIONS;
        }

        @Override
        public Set<String> racksForPartition(Uuid topic, int partition) {
            return Set.of();
        }
    }

    private static final int PARTITIONS = 16;

    private static Uuid theirs(UUID id) {
        return new Uuid(id.getMostSignificantBits(), id.getLeastSignificantBits());
    }

    private static UUID ours(Uuid id) {
        return new UUID(id.getMostSignificantBits(), id.getLeastSignificantBits());
    }

    private static Map<PartitionId, UUID> kafka(List<Member> members, Map<PartitionId, UUID> owners) {
        Spec spec = new Spec(members, owners, SubscriptionType.HOMOGENEOUS);
        Map<PartitionId, UUID> target = new HashMap<>();
        new UniformAssignor()
                .assign(spec, spec)
                .members()
                .forEach((id, assigned) -> assigned.partitions()
                        .forEach((topic, numbers) -> numbers.forEach(
                                number -> target.put(new PartitionId(ours(topic), number), UUID.fromString(id)))));
        return target;
    }

    @Seeds(100)
    void isAsEvenAndMovesNoMore(long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        List<PartitionId> partitions = AssignmentTest.partitions(PARTITIONS, PARTITIONS);
        Set<UUID> topics = Set.of(AssignmentTest.topic(0), AssignmentTest.topic(1));
        Map<PartitionId, UUID> owners = Map.of();
        List<Member> members = new ArrayList<>();
        for (int change = 0; change < 20; change++) {
            if (members.isEmpty() || random.nextInt(5) < 3) {
                members.add(new Member(AssignmentTest.member(change), topics, ""));
            } else {
                UUID left = members.remove(random.nextInt(members.size())).id();
                Map<PartitionId, UUID> rest = new HashMap<>(owners);
                rest.values().removeIf(left::equals);
                owners = rest;
            }
            if (members.isEmpty()) {
                continue;
            }
            Map<PartitionId, UUID> mine = Assignment.target(members, AssignmentTest.anywhere(partitions), owners);
            Map<PartitionId, UUID> theirs = kafka(members, owners);
            assertThat(AssignmentTest.sizes(members, mine).values())
                    .containsExactlyInAnyOrderElementsOf(
                            AssignmentTest.sizes(members, theirs).values());
            assertThat(AssignmentTest.moves(members, owners, mine))
                    .isLessThanOrEqualTo(AssignmentTest.moves(members, owners, theirs));
            owners = random.nextBoolean() ? mine : theirs;
        }
    }
}
