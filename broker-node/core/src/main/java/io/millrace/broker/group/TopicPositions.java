package io.millrace.broker.group;

import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.routing.PositionOrder;
import io.millrace.broker.metadata.routing.PositionStanding;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.Subscription;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The positions of a group on one topic, and the rule for the missing ones: a group that reads a topic has a position in
 * each of its partitions. Pure.
 *
 * @param known the stored positions on the topic
 * @param subscription null: the group has none to the topic
 */
record TopicPositions(
        Topic topic, List<PositionStanding> known, @Nullable Subscription subscription) {
    /** Whether the group has read the topic before, so that a reader's start does not apply. */
    boolean wasRead() {
        // A first position among deleted records is stored like a commit.
        return subscription != null
                || known.stream().anyMatch(one -> one.isUsed() && (one.ownerEpoch() > 0 || !one.isOutOfRange()));
    }

    /** Returns the orders that create the missing positions for a reader with this start. */
    List<PositionOrder> opening(Subscription.Start start, long value) {
        return wasRead()
                ? completing(PositionOrder.Kind.OPEN)
                : missing()
                        .map(id -> new PositionOrder(id, start, value, PositionOrder.Kind.OPEN))
                        .toList();
    }

    /** Returns the orders for the missing positions of a group that reads the topic. They skip no record. */
    List<PositionOrder> completing(PositionOrder.Kind kind) {
        int firstAdded = firstAdded();
        return missing()
                .map(id -> new PositionOrder(id, Subscription.Start.AT_START, 0, kind, id.number() >= firstAdded))
                .toList();
    }

    /** Without a subscription, a claim proves that all partitions of that time had a position. */
    private int firstAdded() {
        if (subscription != null && topic.id().equals(subscription.topicId())) {
            return subscription.partitions();
        }
        return known.stream().anyMatch(one -> one.owner() != null)
                ? known.stream().mapToInt(one -> one.partition().number()).max().orElseThrow() + 1
                : Integer.MAX_VALUE;
    }

    private Stream<PartitionId> missing() {
        Set<PartitionId> present =
                known.stream().map(PositionStanding::partition).collect(Collectors.toSet());
        return IntStream.range(0, topic.partitions().size())
                .mapToObj(number -> new PartitionId(topic.id(), number))
                .filter(id -> !present.contains(id));
    }

    /**
     * Returns the positions of a group on each topic that it reads.
     *
     * @param known its positions on all topics
     * @param more topics that it reads, even without a position or a subscription
     */
    static List<TopicPositions> of(
            HomeGroups.HomeGroup group, ClusterImage image, List<PositionStanding> known, Collection<UUID> more) {
        Map<UUID, List<PositionStanding>> byTopic = new HashMap<>();
        known.forEach(one -> byTopic.computeIfAbsent(one.partition().topic(), id -> new ArrayList<>())
                .add(one));
        more.forEach(id -> byTopic.putIfAbsent(id, List.of()));
        Map<UUID, Subscription> subscriptions = new HashMap<>();
        for (Subscription one : group.home().groups().subscriptions(group.id())) {
            Topic topic = image.topic(group.name().namespace().qualify(one.topic()));
            if (topic != null) {
                subscriptions.put(topic.id(), one);
                byTopic.putIfAbsent(topic.id(), List.of());
            }
        }
        List<TopicPositions> all = new ArrayList<>();
        byTopic.forEach((id, some) -> {
            Topic topic = image.topic(id);
            if (topic != null && topic.state() != Topic.State.DELETING) {
                all.add(new TopicPositions(topic, some, subscriptions.get(id)));
            }
        });
        return all;
    }
}
