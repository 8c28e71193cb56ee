package io.millrace.kafka.group.state;

import com.google.common.collect.ContiguousSet;
import com.google.common.collect.Iterables;
import com.google.common.collect.Maps;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The assignments of share groups. A member has all partitions of its topics, so its state lists only the last partition
 * of each, which represents the whole topic. The size of a group is therefore independent of its partitions. Pure.
 */
public final class WholeTopics {
    private WholeTopics() {}

    static Set<NamedPartition> of(Set<String> names, TopicLookup topics) {
        return names.stream()
                .map(topics::partitions)
                .filter(all -> !all.isEmpty())
                .map(Iterables::getLast)
                .collect(Collectors.toSet());
    }

    /** Returns the numbers of all partitions that a last one represents. The list takes no memory for them. */
    public static List<Integer> numbers(NamedPartition last) {
        return ContiguousSet.closed(0, last.number()).asList();
    }

    /** Returns the number of partitions of an assignment. */
    public static long count(Collection<NamedPartition> assigned) {
        return assigned.stream().mapToLong(last -> last.number() + 1L).sum();
    }

    /** Returns a stored group of any format with only the last partitions. */
    public static ConsumerSnapshot collapse(ConsumerSnapshot group) {
        List<ConsumerMember> members =
                group.members().stream().map(WholeTopics::collapse).toList();
        return new ConsumerSnapshot(group.generation(), group.groupEpoch(), group.targetEpoch(), members, true);
    }

    /** A share consumer neither commits offsets nor revokes partitions, so their epochs do not matter. */
    private static ConsumerMember collapse(ConsumerMember member) {
        OwnedPartitions held = member.holding();
        Map<NamedPartition, Integer> assigned =
                Maps.toMap(lastOfEach(held.assigned().keySet()), any -> held.epoch());
        return member.with(new Target.Share(Set.of(), lastOfEach(member.target().partitions())))
                .with(new OwnedPartitions(held.epoch(), held.previousEpoch(), assigned, Map.of()));
    }

    private static Set<NamedPartition> lastOfEach(Set<NamedPartition> assigned) {
        return NamedPartition.byTopic(assigned).stream()
                .map(topic -> Iterables.getLast(topic.partitions()))
                .collect(Collectors.toSet());
    }
}
