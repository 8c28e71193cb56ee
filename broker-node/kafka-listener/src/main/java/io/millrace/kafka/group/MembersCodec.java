package io.millrace.kafka.group;

import com.google.protobuf.InvalidProtocolBufferException;
import io.millrace.internal.v1.GroupMember;
import io.millrace.internal.v1.GroupMembers;
import io.millrace.internal.v1.MemberProtocol;
import io.millrace.kafka.group.state.Snapshot;
import io.millrace.replication.state.row.MembersRow;

/** Converts the members of a group to and from the form in which they are replicated. Pure. */
final class MembersCodec {
    private MembersCodec() {}

    static byte[] encode(Snapshot snapshot) {
        return message(snapshot).toByteArray();
    }

    static GroupMembers message(Snapshot snapshot) {
        AssignedTopics assigned = new AssignedTopics(snapshot.protocolType());
        GroupMembers.Builder out = GroupMembers.newBuilder()
                .setProtocolType(snapshot.protocolType())
                .setProtocol(snapshot.protocol())
                .setLeader(snapshot.leader());
        for (Snapshot.Member one : snapshot.members()) {
            GroupMember.Builder member = out.addMembersBuilder()
                    .setId(one.id())
                    .setInstance(one.instance())
                    .setClientId(one.clientId())
                    .setHost(one.host())
                    .setSessionMillis(one.sessionMillis())
                    .setRebalanceMillis(one.rebalanceMillis())
                    .setAssignment(one.assignment())
                    .addAllTopics(assigned.of(one.assignment()));
            one.protocols()
                    .forEach(protocol -> member.addProtocols(
                            MemberProtocol.newBuilder().setName(protocol.name()).setMetadata(protocol.metadata())));
        }
        return out.build();
    }

    static Snapshot decode(MembersRow.Stored stored) {
        GroupMembers in;
        try {
            in = GroupMembers.parseFrom(stored.members());
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalStateException("cannot parse the stored members of the group", e);
        }
        return new Snapshot(
                stored.generation(),
                in.getProtocolType(),
                in.getProtocol(),
                in.getLeader(),
                in.getMembersList().stream().map(MembersCodec::member).toList());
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
