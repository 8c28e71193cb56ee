package io.millrace.kafka.group.state;

import com.google.common.collect.Maps;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Converts a classic group into a consumer group in which each member keeps its partitions and its generation. */
public final class Migration {
    private Migration() {}

    /**
     * Returns the state in which a consumer group continues a group that is not rebalancing.
     *
     * @return null: the members are no consumers, or depend on their own assignor, whose assignments overlap or contain
     *     its user data
     */
    public static @Nullable ConsumerSnapshot convert(ClassicGroup group, TopicLookup topics) {
        Snapshot classic = group.snapshot();
        int epoch = classic.generation();
        Set<NamedPartition> held = new HashSet<>();
        List<Set<NamedPartition>> assignments = new ArrayList<>();
        List<ConsumerProtocol.Subscribed> subscriptions = new ArrayList<>();
        for (Snapshot.Member one : classic.members()) {
            ConsumerProtocol.Subscribed subscribed =
                    ConsumerProtocol.readSubscription(one.metadata(classic.protocol()));
            if (subscribed == null) {
                return null;
            }
            Map<String, Set<Integer>> numbers =
                    ConsumerProtocol.readAssignment(one.assignment(), subscribed.userData());
            if (numbers == null || !classic.protocolType().equals(ConsumerProtocol.TYPE)) {
                return null;
            }
            Set<NamedPartition> assigned = existing(numbers, topics);
            if (!Collections.disjoint(held, assigned)) {
                return null;
            }
            held.addAll(assigned);
            assignments.add(assigned);
            subscriptions.add(subscribed);
        }
        List<ConsumerMember> members = new ArrayList<>();
        for (Snapshot.Member one : classic.members()) {
            ConsumerProtocol.Subscribed subscribed = subscriptions.get(members.size());
            // Between the two rounds of a cooperative rebalance, a member still reads partitions that are not assigned.
            Set<NamedPartition> revoking = existing(subscribed.owned(), topics);
            revoking.removeIf(held::contains);
            held.addAll(revoking);
            Set<NamedPartition> assigned = assignments.get(members.size());
            members.add(new ConsumerMember(
                    one.withOnly(classic.protocol()),
                    ConsumerMember.Subscription.of(subscribed.topics()),
                    new Target.Share(Set.of(), assigned),
                    new OwnedPartitions(
                            epoch, epoch, Maps.toMap(assigned, any -> epoch), Maps.toMap(revoking, any -> epoch)),
                    false));
        }
        return new ConsumerSnapshot(Math.max(epoch, group.floor()), epoch + 1, epoch, members);
    }

    private static Set<NamedPartition> existing(Map<String, Set<Integer>> numbers, TopicLookup topics) {
        Set<NamedPartition> found = new HashSet<>();
        numbers.forEach((topic, some) -> {
            List<NamedPartition> all = topics.partitions(topic);
            some.stream()
                    .filter(number -> number >= 0 && number < all.size())
                    .map(all::get)
                    .forEach(found::add);
        });
        return found;
    }
}
