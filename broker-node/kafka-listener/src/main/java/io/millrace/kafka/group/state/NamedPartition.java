package io.millrace.kafka.group.state;

import io.millrace.replication.state.PartitionId;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.UUID;
import java.util.stream.Collectors;

/** A partition with the name of its topic. The consumer protocol identifies topics by id, and the classic one by name. */
public record NamedPartition(String topic, PartitionId id) {
    private static final Comparator<NamedPartition> ORDER =
            Comparator.comparing(NamedPartition::topic).thenComparingInt(NamedPartition::number);

    /** The partitions of one topic, in ascending order. */
    public record OfTopic(String name, UUID id, List<NamedPartition> partitions) {
        public List<Integer> numbers() {
            return partitions.stream().map(NamedPartition::number).toList();
        }
    }

    public int number() {
        return id.number();
    }

    public static List<OfTopic> byTopic(Collection<NamedPartition> partitions) {
        return partitions.stream()
                .sorted(ORDER)
                .collect(Collectors.groupingBy(one -> one.id().topic(), LinkedHashMap::new, Collectors.toList()))
                .entrySet()
                .stream()
                .map(one -> new OfTopic(one.getValue().get(0).topic(), one.getKey(), one.getValue()))
                .toList();
    }
}
