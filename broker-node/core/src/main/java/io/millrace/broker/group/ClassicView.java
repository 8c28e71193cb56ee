package io.millrace.broker.group;

import com.google.common.base.CharMatcher;
import com.google.common.collect.ContiguousSet;
import com.google.common.collect.Iterables;
import io.millrace.broker.group.state.GroupView;
import io.millrace.broker.group.state.GroupView.MemberView;
import io.millrace.broker.group.state.GroupView.SeatView;
import io.millrace.broker.group.state.MemberFacts;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.name.Namespace;
import io.millrace.internal.v1.AssignedTopic;
import io.millrace.internal.v1.GroupMember;
import io.millrace.replication.state.PartitionId;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/** Shows the members of a Kafka group in the form of native ones. Pure. */
final class ClassicView {
    private ClassicView() {}

    static GroupView of(Namespace namespace, ClassicLink.Members members, ClusterImage image) {
        List<MemberView> views = new ArrayList<>();
        Map<PartitionId, SeatView> seats = new LinkedHashMap<>();
        boolean isShare = ShareGroups.isShare(members);
        Set<AssignedTopic> seen = new HashSet<>();
        for (GroupMember one : members.group().getMembersList()) {
            UUID id = id(one.getId());
            int before = seats.size();
            for (AssignedTopic assigned :
                    Iterables.concat(one.getTopicsList(), one.getConsumer().getRevokingList())) {
                if (isShare && !seen.add(assigned.toBuilder().clearEpochs().build())) {
                    continue;
                }
                Topic topic = image.topic(namespace.qualify(assigned.getName()));
                for (int number :
                        isShare ? ContiguousSet.closedOpen(0, sharedCount(assigned)) : assigned.getPartitionsList()) {
                    // A client wrote the assignment, so it may name any partition.
                    if (topic != null
                            && number >= 0
                            && number < topic.partitions().size()) {
                        SeatView seat = seat(topic, number, members, id);
                        seats.putIfAbsent(seat.partition(), seat);
                    }
                }
            }
            MemberFacts facts = facts(one);
            long ago = members.heard().getOrDefault(one.getId(), MemberView.NEVER);
            // Clients send about three heartbeats in one session timeout.
            boolean isConnected = ago != MemberView.NEVER && ago <= facts.sessionTimeoutNanos() / 2;
            int partitions = isShare
                    ? one.getTopicsList().stream()
                            .mapToInt(ClassicView::sharedCount)
                            .sum()
                    : seats.size() - before;
            views.add(new MemberView(id, facts, isConnected, ago, partitions, Map.of()));
        }
        return new GroupView(views, List.copyOf(seats.values()), false, members.isRebalancing());
    }

    /** A member of a share group has all partitions up to the last listed one. */
    private static int sharedCount(AssignedTopic assigned) {
        return assigned.getPartitions(assigned.getPartitionsCount() - 1) + 1;
    }

    private static SeatView seat(Topic topic, int number, ClassicLink.Members members, UUID owner) {
        return new SeatView(
                new PartitionId(topic.id(), number),
                topic.name(),
                members.generation(),
                owner,
                false,
                true,
                false,
                members.stableNanos());
    }

    private static MemberFacts facts(GroupMember member) {
        return new MemberFacts(
                printable(member.getInstance()),
                member.getClientId(),
                member.getHost(),
                printable(member.getConsumer().getRack()),
                member.getTopicsList().stream()
                        .map(topic -> printable(topic.getName()))
                        .collect(Collectors.toSet()),
                TimeUnit.MILLISECONDS.toNanos(member.getSessionMillis()),
                0,
                false);
    }

    /** Replaces control characters, which terminals would execute. */
    private static String printable(String text) {
        return CharMatcher.javaIsoControl().replaceFrom(text, '?');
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
