package io.millrace.kafka.group.state;

import com.google.common.collect.ContiguousSet;
import com.google.common.collect.Iterables;
import com.google.common.collect.Maps;
import io.millrace.replication.state.PartitionId;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/**
 * The assignments of share groups. A member has all partitions of its topics, so its state lists only the last partition
 * of each, which represents the whole topic. The size of a group is therefore independent of its partitions. Pure.
 */
public final class WholeTopics {
    /** Brokers that list every partition admit no larger group. */
    private static final int MAX_LISTED = Snapshot.MAX_BYTES / 18;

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

    /** Returns a group with every partition listed, as formats 3 store it, unless it is too large for that. */
    public static ConsumerSnapshot expand(ConsumerSnapshot group) {
        long listed = group.members().stream()
                .mapToLong(one -> Math.max(
                        count(one.target().partitions()), count(one.holding().all())))
                .sum();
        return listed > MAX_LISTED
                ? group
                : convert(
                        group,
                        assigned -> assigned.stream()
                                .flatMap(last -> numbers(last).stream()
                                        .map(number -> new NamedPartition(
                                                last.topic(),
                                                new PartitionId(last.id().topic(), number))))
                                .collect(Collectors.toSet()));
    }

    /** Returns a stored group of any format with only the last partitions. */
    public static ConsumerSnapshot collapse(ConsumerSnapshot group) {
        return convert(
                group,
                assigned -> NamedPartition.byTopic(assigned).stream()
                        .map(topic -> Iterables.getLast(topic.partitions()))
                        .collect(Collectors.toSet()));
    }

    private static ConsumerSnapshot convert(ConsumerSnapshot group, UnaryOperator<Set<NamedPartition>> form) {
        List<ConsumerMember> members =
                group.members().stream().map(one -> convert(one, form)).toList();
        return new ConsumerSnapshot(group.generation(), group.groupEpoch(), group.targetEpoch(), members, true);
    }

    /** A share consumer neither commits offsets nor revokes partitions, so their epochs do not matter. */
    private static ConsumerMember convert(ConsumerMember member, UnaryOperator<Set<NamedPartition>> form) {
        OwnedPartitions held = member.holding();
        Map<NamedPartition, Integer> assigned =
                Maps.toMap(form.apply(held.assigned().keySet()), any -> held.epoch());
        return member.with(new Target.Share(Set.of(), form.apply(member.target().partitions())))
                .with(new OwnedPartitions(held.epoch(), held.previousEpoch(), assigned, Map.of()));
    }
}
