package io.millrace.broker.metadata.scale;

import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.ClusterImage.Outcome;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.image.TopicSet;
import io.millrace.broker.metadata.layout.Layout;
import io.millrace.error.ErrorCode;
import io.millrace.replication.state.PartitionId;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;

/** Finds and merges colocation groups: the partitions with the same {@link Topic#colocationKey}. Pure. */
public final class Colocation {
    private static final int MAX_SHOWN_MOVES = 10;

    private Colocation() {}

    /** Returns all partitions of the groups of these partitions. Unknown topics are skipped. */
    public static List<PartitionId> wholeGroups(ClusterImage image, Collection<PartitionId> partitions) {
        return groups(image, partitions).values().stream().flatMap(List::stream).toList();
    }

    /** Returns the groups of these partitions by their keys, in the order of the partitions. Unknown topics are skipped. */
    public static Map<PartitionId, List<PartitionId>> groups(ClusterImage image, Collection<PartitionId> partitions) {
        Map<PartitionId, List<PartitionId>> groups = new LinkedHashMap<>();
        Set<UUID> anchors = new HashSet<>();
        for (PartitionId partition : partitions) {
            Topic topic = image.topic(partition.topic());
            if (topic != null) {
                groups.put(topic.colocationKey(partition.number()), new ArrayList<>(1));
                anchors.add(topic.anchor());
            }
        }
        for (UUID anchor : anchors) {
            for (Topic topic : image.topics().colocated(anchor)) {
                for (int number = 0; number < topic.partitions().size(); number++) {
                    List<PartitionId> group = groups.get(topic.colocationKey(number));
                    if (group != null) {
                        group.add(new PartitionId(topic.id(), number));
                    }
                }
            }
        }
        return groups;
    }

    /**
     * Merges the group of each partition of a topic with that of its counterpart in another topic. They must already be
     * in the same shard. Open reassignments of the colocated topics are cancelled.
     */
    public static Outcome declare(ClusterImage image, UUID id, UUID besideId) {
        Topic topic = image.topic(id);
        Topic beside = image.topic(besideId);
        if (topic == null || beside == null) {
            return Outcome.refused(
                    ErrorCode.UNKNOWN_TOPIC, "topic/" + (topic == null ? id : besideId), "There is no such topic.");
        }
        List<Integer> counterparts = beside.counterparts(topic.placement(), topic.ranges());
        List<String> moves = new ArrayList<>();
        Map<PartitionId, PartitionId> merged = new HashMap<>();
        for (int number = 0; number < counterparts.size(); number++) {
            int shard = beside.partitions().get(counterparts.get(number)).shard();
            if (topic.partitions().get(number).shard() != shard) {
                moves.add("millrace topic move " + topic.name() + " -p " + number + " --to-shard " + shard);
            }
            PartitionId own = resolve(merged, topic.colocationKey(number));
            PartitionId other = resolve(merged, beside.colocationKey(counterparts.get(number)));
            if (!own.equals(other)) {
                merged.put(own, other);
            }
        }
        if (!moves.isEmpty()) {
            return Outcome.refused(
                    ErrorCode.DIFFERENT_SHARDS,
                    topic.resource(),
                    moves.size() + " partition(s) are not in the same shard as their counterparts in topic "
                            + beside.name() + ". Move them, and try again: "
                            + String.join("; ", moves.subList(0, Math.min(moves.size(), MAX_SHOWN_MOVES))));
        }
        return merged.isEmpty() ? new Outcome.Unchanged() : renumber(image, topic.anchor(), beside.anchor(), merged);
    }

    /** Gives the topics of both anchors keys with the second one. */
    private static Outcome renumber(
            ClusterImage image, UUID former, UUID anchor, Map<PartitionId, PartitionId> merged) {
        List<Topic> all = Stream.of(anchor, former)
                .distinct()
                .flatMap(one -> image.topics().colocated(one).stream())
                .toList();
        Map<PartitionId, Integer> numbers = new HashMap<>();
        TopicSet topics = image.topics();
        for (Topic topic : all) {
            List<Integer> groups = new ArrayList<>();
            for (int number = 0; number < topic.partitions().size(); number++) {
                groups.add(
                        numbers.computeIfAbsent(resolve(merged, topic.colocationKey(number)), key -> numbers.size()));
            }
            topics = topics.with(topic.withAffinity(topic.affinity().colocated(anchor, groups)));
        }
        Layout layout = image.layout()
                .cancelling(
                        open -> all.stream().anyMatch(topic -> open.hasTopic(topic.id())),
                        image.version() + 1,
                        "One of its topics was colocated with another topic.");
        return Outcome.changed(image.next().topics(topics).layout(layout).build());
    }

    /** Returns the key of the group into which a group was merged. */
    private static PartitionId resolve(Map<PartitionId, PartitionId> merged, PartitionId key) {
        PartitionId last = key;
        for (PartitionId next = merged.get(key); next != null; next = merged.get(next)) {
            last = next;
        }
        if (!last.equals(key)) {
            merged.put(key, last); // keeps the chains short
        }
        return last;
    }
}
