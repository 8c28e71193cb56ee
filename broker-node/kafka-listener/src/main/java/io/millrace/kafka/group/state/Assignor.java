package io.millrace.kafka.group.state;

import com.google.common.collect.Maps;
import io.millrace.broker.group.state.Assignment;
import io.millrace.replication.state.PartitionId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;

/** The values of {@code group.remote.assignor}. */
public enum Assignor {
    /** Balances the partitions of all topics together, with the fewest moves. */
    UNIFORM,
    /** Divides each topic into consecutive ranges, so topics with equal partition counts are divided alike. */
    RANGE;

    public String label() {
        return name().toLowerCase(Locale.ROOT);
    }

    public static List<String> labels() {
        return Stream.of(values()).map(Assignor::label).toList();
    }

    /** Returns the partitions of each member, in the order of the members. */
    List<Set<NamedPartition>> assign(List<ConsumerMember> members, TopicLookup topics) {
        return switch (this) {
            case UNIFORM -> uniform(members, topics);
            case RANGE -> range(members, topics);
        };
    }

    private static List<Set<NamedPartition>> uniform(List<ConsumerMember> members, TopicLookup topics) {
        Map<UUID, Set<NamedPartition>> shares = new LinkedHashMap<>();
        Map<PartitionId, NamedPartition> partitions = new HashMap<>();
        Map<PartitionId, UUID> before = new HashMap<>();
        List<Assignment.Member> readers = new ArrayList<>();
        for (ConsumerMember member : members) {
            UUID id = new UUID(0, readers.size());
            Set<UUID> subscribed = new HashSet<>();
            for (String topic : member.topics()) {
                List<NamedPartition> all = topics.partitions(topic);
                if (!all.isEmpty()) {
                    subscribed.add(all.get(0).id().topic());
                    if (!partitions.containsKey(all.get(0).id())) {
                        all.forEach(one -> partitions.put(one.id(), one));
                    }
                }
            }
            member.target().partitions().forEach(one -> before.put(one.id(), id));
            readers.add(new Assignment.Member(id, subscribed, ""));
            shares.put(id, new HashSet<>());
        }
        Map<PartitionId, UUID> owners = Assignment.target(readers, Maps.transformValues(partitions, one -> ""), before);
        partitions.forEach(
                (id, one) -> Objects.requireNonNull(shares.get(owners.get(id))).add(one));
        return List.copyOf(shares.values());
    }

    private static List<Set<NamedPartition>> range(List<ConsumerMember> members, TopicLookup topics) {
        List<Set<NamedPartition>> shares = new ArrayList<>();
        Map<String, List<Set<NamedPartition>>> byTopic = new HashMap<>();
        for (ConsumerMember member : members) {
            Set<NamedPartition> share = new HashSet<>();
            shares.add(share);
            member.topics()
                    .forEach(topic -> byTopic.computeIfAbsent(topic, name -> new ArrayList<>())
                            .add(share));
        }
        byTopic.forEach((topic, readers) -> {
            List<NamedPartition> all = topics.partitions(topic);
            int from = 0;
            for (int i = 0; i < readers.size(); i++) {
                int count = all.size() / readers.size() + (i < all.size() % readers.size() ? 1 : 0);
                readers.get(i).addAll(all.subList(from, from + count));
                from += count;
            }
        });
        return shares;
    }
}
