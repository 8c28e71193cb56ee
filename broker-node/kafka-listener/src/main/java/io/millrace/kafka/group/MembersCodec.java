package io.millrace.kafka.group;

import com.google.common.collect.ImmutableSet;
import com.google.protobuf.InvalidProtocolBufferException;
import io.millrace.broker.group.ShareGroups;
import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.internal.v1.AssignedTopic;
import io.millrace.internal.v1.ConsumerMemberState;
import io.millrace.internal.v1.GroupMember;
import io.millrace.internal.v1.GroupMembers;
import io.millrace.internal.v1.MemberProtocol;
import io.millrace.kafka.group.state.ConsumerMember;
import io.millrace.kafka.group.state.ConsumerProtocol;
import io.millrace.kafka.group.state.ConsumerSnapshot;
import io.millrace.kafka.group.state.NamedPartition;
import io.millrace.kafka.group.state.OwnedPartitions;
import io.millrace.kafka.group.state.Snapshot;
import io.millrace.kafka.group.state.StoredGroup;
import io.millrace.kafka.group.state.Target;
import io.millrace.kafka.group.state.WholeTopics;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.row.MembersRow;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;

/** Converts the members of a group to and from the form in which they are replicated. Pure. */
final class MembersCodec {
    private MembersCodec() {}

    static byte[] encode(StoredGroup group) {
        return message(group).toByteArray();
    }

    static GroupMembers message(StoredGroup group) {
        return group instanceof ConsumerSnapshot consumers ? consumerGroup(consumers) : classicGroup((Snapshot) group);
    }

    private static GroupMembers classicGroup(Snapshot snapshot) {
        AssignedTopics assigned = new AssignedTopics(snapshot.protocolType());
        GroupMembers.Builder out = GroupMembers.newBuilder()
                .setProtocolType(snapshot.protocolType())
                .setProtocol(snapshot.protocol())
                .setLeader(snapshot.leader());
        snapshot.members().forEach(one -> out.addMembers(client(one).addAllTopics(assigned.of(one.assignment()))));
        return out.build();
    }

    private static GroupMembers consumerGroup(ConsumerSnapshot snapshot) {
        GroupMembers.Builder out = GroupMembers.newBuilder()
                .setProtocolType(snapshot.isShare() ? ShareGroups.PROTOCOL : ConsumerProtocol.TYPE);
        out.getConsumerBuilder().setGroupEpoch(snapshot.groupEpoch()).setTargetEpoch(snapshot.targetEpoch());
        for (ConsumerMember one : snapshot.members()) {
            OwnedPartitions holding = one.holding();
            out.addMembers(client(one.client())
                    .addAllTopics(topics(holding.assigned().keySet(), holding.assigned()))
                    .setConsumer(ConsumerMemberState.newBuilder()
                            .setEpoch(holding.epoch())
                            .setPreviousEpoch(holding.previousEpoch())
                            .setAway(one.isAway())
                            .addAllSubscribed(one.subscription().topics())
                            .setPattern(one.subscription().pattern())
                            .setAssignor(one.subscription().assignor())
                            .setRack(one.subscription().rack())
                            .addAllMatched(one.target().matched())
                            .addAllTarget(topics(one.target().partitions(), Map.of()))
                            .addAllRevoking(topics(holding.revoking().keySet(), holding.revoking()))));
        }
        return out.build();
    }

    private static GroupMember.Builder client(Snapshot.Member one) {
        GroupMember.Builder member = GroupMember.newBuilder()
                .setId(one.id())
                .setInstance(one.instance())
                .setClientId(one.clientId())
                .setHost(one.host())
                .setSessionMillis(one.sessionMillis())
                .setRebalanceMillis(one.rebalanceMillis())
                .setAssignment(one.assignment());
        one.protocols()
                .forEach(protocol -> member.addProtocols(
                        MemberProtocol.newBuilder().setName(protocol.name()).setMetadata(protocol.metadata())));
        return member;
    }

    /** @param epochs of all the partitions, or empty */
    private static List<AssignedTopic> topics(Set<NamedPartition> partitions, Map<NamedPartition, Integer> epochs) {
        return NamedPartition.byTopic(partitions).stream()
                .map(topic -> AssignedTopic.newBuilder()
                        .setName(topic.name())
                        .setId(IdBytes.of(topic.id()))
                        .addAllPartitions(topic.numbers())
                        .addAllEpochs(topic.partitions().stream()
                                .map(epochs::get)
                                .filter(Objects::nonNull)
                                .toList())
                        .build())
                .toList();
    }

    static StoredGroup decode(MembersRow.Stored stored) {
        GroupMembers in;
        try {
            in = GroupMembers.parseFrom(stored.members());
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalStateException("cannot parse the stored members of the group", e);
        }
        if (in.hasConsumer()) {
            ConsumerSnapshot group = new ConsumerSnapshot(
                    stored.generation(),
                    in.getConsumer().getGroupEpoch(),
                    in.getConsumer().getTargetEpoch(),
                    in.getMembersList().stream().map(MembersCodec::consumer).toList(),
                    ShareGroups.isShare(in));
            return group.isShare() ? WholeTopics.collapse(group) : group;
        }
        return new Snapshot(
                stored.generation(),
                in.getProtocolType(),
                in.getProtocol(),
                in.getLeader(),
                in.getMembersList().stream().map(MembersCodec::member).toList());
    }

    private static ConsumerMember consumer(GroupMember member) {
        ConsumerMemberState in = member.getConsumer();
        return new ConsumerMember(
                member(member),
                new ConsumerMember.Subscription(
                        ImmutableSet.copyOf(in.getSubscribedList()), in.getPattern(), in.getAssignor(), in.getRack()),
                new Target.Share(
                        ImmutableSet.copyOf(in.getMatchedList()),
                        partitions(in.getTargetList()).keySet()),
                new OwnedPartitions(
                        in.getEpoch(),
                        in.getPreviousEpoch(),
                        partitions(member.getTopicsList()),
                        partitions(in.getRevokingList())),
                in.getAway());
    }

    private static Map<NamedPartition, Integer> partitions(List<AssignedTopic> topics) {
        Map<NamedPartition, Integer> epochs = new HashMap<>();
        for (AssignedTopic topic : topics) {
            UUID id = IdBytes.id(topic.getId());
            for (int i = 0; i < topic.getPartitionsCount(); i++) {
                epochs.put(
                        new NamedPartition(topic.getName(), new PartitionId(id, topic.getPartitions(i))),
                        topic.getEpochsCount() == 0 ? 0 : topic.getEpochs(i));
            }
        }
        return epochs;
    }

    private static Snapshot.Member member(GroupMember in) {
        return new Snapshot.Member(
                in.getId(),
                in.getInstance(),
                in.getClientId(),
                in.getHost(),
                in.getSessionMillis(),
                in.getRebalanceMillis(),
                in.getProtocolsList().stream()
                        .map(one -> new Snapshot.Protocol(one.getName(), one.getMetadata()))
                        .toList(),
                in.getAssignment());
    }
}
