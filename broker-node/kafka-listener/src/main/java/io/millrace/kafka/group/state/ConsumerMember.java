package io.millrace.kafka.group.state;

import com.google.common.collect.ImmutableSet;
import com.google.common.collect.Sets;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * A member of a {@link ConsumerGroup}.
 *
 * @param client has no assignment. A classic member has one protocol, without metadata; other members have none
 * @param isAway whether the member is static, has left, and keeps its partitions for its next process
 */
public record ConsumerMember(
        Snapshot.Member client,
        Subscription subscription,
        Target.Share target,
        OwnedPartitions holding,
        boolean isAway) {
    private static final int NAME_HEAP_BYTES = 64;
    private static final int PARTITION_HEAP_BYTES = 96;

    /** What a member requests. An empty text means that it is not set. */
    public record Subscription(Set<String> topics, String pattern, String assignor, String rack) {
        static final Subscription NONE = of(Set.of());

        public Subscription {
            topics = ImmutableSet.copyOf(topics);
        }

        static Subscription of(Set<String> topics) {
            return new Subscription(topics, "", "", "");
        }
    }

    public String id() {
        return client.id();
    }

    public boolean isClassic() {
        return !client.protocols().isEmpty();
    }

    /** Identifies the member in a target. A static member keeps its key when it restarts. */
    String key() {
        return client.instance().isEmpty() ? "member " + id() : "instance " + client.instance();
    }

    /** Returns the topics that the member has named, and those that its pattern has matched. */
    Set<String> topics() {
        return subscription.pattern().isEmpty()
                ? subscription.topics()
                : Sets.union(subscription.topics(), target.matched());
    }

    /** Returns the target, without the topics from which the member has unsubscribed since it was computed. */
    Set<NamedPartition> wanted() {
        Set<String> topics = topics();
        return Sets.filter(target.partitions(), one -> topics.contains(one.topic()));
    }

    ConsumerMember with(OwnedPartitions next) {
        return new ConsumerMember(client, subscription, target, next, isAway);
    }

    ConsumerMember with(Target.Share next) {
        return new ConsumerMember(client, subscription, next, holding, isAway);
    }

    ConsumerMember away() {
        return new ConsumerMember(client, subscription, target, holding.revoke(wanted(), partition -> false), true);
    }

    /** Returns an estimate of the stored size, with room for the target's partitions to be assigned and revoked. */
    long storedBytes() {
        Set<String> targetTopics =
                target.partitions().stream().map(NamedPartition::topic).collect(Collectors.toSet());
        return client.heapBytes()
                + bytes(List.of(subscription.pattern(), subscription.rack()))
                + bytes(subscription.topics())
                + bytes(target.matched())
                + 3
                        * (bytes(targetTopics)
                                + 28L * targetTopics.size()
                                + 6L * target.partitions().size());
    }

    long heapBytes() {
        return storedBytes()
                + (long) NAME_HEAP_BYTES
                        * (subscription.topics().size() + target.matched().size())
                + 2L
                        * PARTITION_HEAP_BYTES
                        * Math.max(target.partitions().size(), holding.all().size());
    }

    static long bytes(Collection<String> texts) {
        return texts.stream()
                .mapToLong(text -> 4L + text.getBytes(StandardCharsets.UTF_8).length)
                .sum();
    }
}
