package io.millrace.kafka.api.share;

import com.google.common.primitives.ImmutableIntArray;
import io.millrace.replication.state.PartitionId;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;

/** The partitions of a share session, as arrays of numbers, since every member has all partitions. Immutable. */
record SessionPartitions(Map<UUID, ImmutableIntArray> byTopic) {
    static final SessionPartitions NONE = new SessionPartitions(Map.of());

    private static final int TOPIC_BYTES = 128;

    SessionPartitions changed(Collection<PartitionId> added, Collection<PartitionId> forgotten) {
        Map<UUID, Set<Integer>> changed = new TreeMap<>();
        added.forEach(one -> changed.computeIfAbsent(one.topic(), this::numbers).add(one.number()));
        forgotten.forEach(
                one -> changed.computeIfAbsent(one.topic(), this::numbers).remove(one.number()));
        Map<UUID, ImmutableIntArray> next = new TreeMap<>(byTopic);
        changed.forEach((topic, numbers) -> next.put(topic, ImmutableIntArray.copyOf(numbers)));
        next.values().removeIf(ImmutableIntArray::isEmpty);
        return new SessionPartitions(next);
    }

    private Set<Integer> numbers(UUID topic) {
        return new TreeSet<>(byTopic.getOrDefault(topic, ImmutableIntArray.of()).asList());
    }

    List<PartitionId> all() {
        return byTopic.entrySet().stream()
                .flatMap(topic -> topic.getValue().stream().mapToObj(number -> new PartitionId(topic.getKey(), number)))
                .toList();
    }

    long size() {
        return byTopic.values().stream().mapToLong(ImmutableIntArray::length).sum();
    }

    long heapBytes() {
        return (long) TOPIC_BYTES * byTopic.size() + Integer.BYTES * size();
    }
}
