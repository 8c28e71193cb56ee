package io.millrace.broker.group;

import com.google.protobuf.InvalidProtocolBufferException;
import io.millrace.broker.group.state.GroupView;
import io.millrace.broker.group.state.GroupView.MemberView;
import io.millrace.broker.group.state.GroupView.SeatView;
import io.millrace.broker.group.state.MemberFacts;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.name.Namespace;
import io.millrace.internal.v1.AssignedTopic;
import io.millrace.internal.v1.GroupMember;
import io.millrace.internal.v1.GroupMembers;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.row.MembersRow;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/** Shows the stored members of a classic group in the form of native ones. Pure. */
final class ClassicView {
    private ClassicView() {}

    /** @param heard the nanoseconds since each member was heard, by its id */
    static GroupView of(Namespace namespace, MembersRow.Stored stored, Map<String, Long> heard, ClusterImage image) {
        GroupMembers members;
        try {
            members = GroupMembers.parseFrom(stored.members());
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalStateException("the stored members of a group cannot be read", e);
        }
        List<MemberView> views = new ArrayList<>();
        List<SeatView> seats = new ArrayList<>();
        for (GroupMember one : members.getMembersList()) {
            UUID id = id(one.getId());
            int before = seats.size();
            for (AssignedTopic assigned : one.getTopicsList()) {
                Topic topic = image.topic(namespace.qualify(assigned.getName()));
                if (topic != null) {
                    assigned.getPartitionsList()
                            .forEach(number -> seats.add(seat(topic, number, stored.generation(), id)));
                }
            }
            long ago = heard.getOrDefault(one.getId(), MemberView.NEVER);
            views.add(new MemberView(id, facts(one), ago != MemberView.NEVER, ago, seats.size() - before, Map.of()));
        }
        return new GroupView(views, seats, false);
    }

    private static SeatView seat(Topic topic, int number, int generation, UUID owner) {
        return new SeatView(
                new PartitionId(topic.id(), number), topic.name(), generation, owner, false, true, false, 0);
    }

    private static MemberFacts facts(GroupMember member) {
        return new MemberFacts(
                member.getInstance(),
                member.getClientId(),
                member.getHost(),
                "",
                member.getTopicsList().stream().map(AssignedTopic::getName).collect(Collectors.toSet()),
                TimeUnit.MILLISECONDS.toNanos(member.getSessionMillis()),
                0,
                false);
    }

    /** Member ids are texts that end with a UUID. */
    private static UUID id(String member) {
        try {
            return UUID.fromString(member.substring(Math.max(0, member.length() - 36)));
        } catch (IllegalArgumentException e) {
            return UUID.nameUUIDFromBytes(member.getBytes(StandardCharsets.UTF_8));
        }
    }
}
