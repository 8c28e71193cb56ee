package io.millrace.kafka.group.state;

import com.google.common.collect.ImmutableSet;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The assignment towards which the members of a {@link ConsumerGroup} move.
 *
 * @param epoch the group epoch for which it was computed
 * @param shares by {@link ConsumerMember#key}
 */
public record Target(int epoch, Map<String, Share> shares) {
    /** @param matched the topics that the member's pattern matches */
    public record Share(Set<String> matched, Set<NamedPartition> partitions) {
        static final Share NONE = new Share(Set.of(), Set.of());

        public Share {
            matched = ImmutableSet.copyOf(matched);
            partitions = ImmutableSet.copyOf(partitions);
        }
    }

    /**
     * Computes the target of a group, on any thread.
     *
     * @param matcher returns the topics that match the pattern of a member
     * @return null: the names of the matching topics are too large to be stored
     */
    public static @Nullable Target compute(
            ConsumerSnapshot group, TopicLookup topics, Function<ConsumerMember, Set<String>> matcher) {
        List<ConsumerMember> members = new ArrayList<>();
        long bytes = 0;
        for (ConsumerMember one : group.members()) {
            Set<String> matched = one.subscription().pattern().isEmpty() ? Set.of() : matcher.apply(one);
            bytes += ConsumerMember.bytes(matched);
            if (bytes > Snapshot.MAX_BYTES) {
                return null;
            }
            members.add(one.with(new Share(matched, one.target().partitions())));
        }
        members.sort(Comparator.comparing(ConsumerMember::key));
        List<Set<NamedPartition>> assigned = group.isShare()
                ? members.stream()
                        .map(one -> WholeTopics.of(one.topics(), topics))
                        .toList()
                : group.assignor().assign(members, topics);
        Map<String, Share> shares = new HashMap<>();
        for (int i = 0; i < members.size(); i++) {
            shares.put(members.get(i).key(), new Share(members.get(i).target().matched(), assigned.get(i)));
        }
        return new Target(group.groupEpoch(), shares);
    }

    Share of(ConsumerMember member) {
        return shares.getOrDefault(member.key(), Share.NONE);
    }
}
