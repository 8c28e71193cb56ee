package io.millrace.broker.metadata.image;

import com.google.common.collect.Sets;
import io.millrace.broker.name.Namespace;
import io.millrace.broker.name.QualifiedName;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.function.BinaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * All topics, in every state, indexed by id, by name, and by their queues. Immutable. The cost of a change does not
 * depend on the number of topics. A topic keeps its name until it is deleted completely.
 */
public final class TopicSet {
    public static final TopicSet EMPTY = new TopicSet(
            PersistentHashMap.empty(),
            PersistentHashMap.empty(),
            PersistentHashMap.empty(),
            PersistentHashMap.empty(),
            Map.of(),
            PersistentHashMap.empty());

    private final PersistentHashMap<UUID, Topic> topics;
    private final PersistentHashMap<QualifiedName, UUID> names;
    private final PersistentHashMap<QualifiedName, UUID> queues;

    /** The topics with each colocation anchor, without the topic that has the anchor as its id. */
    private final PersistentHashMap<UUID, Set<UUID>> anchored;

    /** The number of partitions of each shard. */
    private final Map<Integer, Integer> partitions;

    /** See {@link #partitionsOf}. */
    private final PersistentHashMap<Namespace, Integer> usage;

    private TopicSet(
            PersistentHashMap<UUID, Topic> topics,
            PersistentHashMap<QualifiedName, UUID> names,
            PersistentHashMap<QualifiedName, UUID> queues,
            PersistentHashMap<UUID, Set<UUID>> anchored,
            Map<Integer, Integer> partitions,
            PersistentHashMap<Namespace, Integer> usage) {
        this.topics = topics;
        this.names = names;
        this.queues = queues;
        this.anchored = anchored;
        this.partitions = partitions;
        this.usage = usage;
    }

    public static TopicSet of(Collection<Topic> topics) {
        TopicSet all = EMPTY;
        for (Topic topic : topics) {
            all = all.with(topic);
        }
        return all;
    }

    public @Nullable Topic get(UUID id) {
        return topics.get(id);
    }

    public @Nullable Topic get(QualifiedName name) {
        UUID id = names.get(name);
        return id == null ? null : topics.get(id);
    }

    /** Returns the topic that has a queue of this name; null: there is none. */
    public @Nullable Topic ofQueue(QualifiedName queue) {
        UUID id = queues.get(queue);
        return id == null ? null : topics.get(id);
    }

    /** Returns all topics, in no order. */
    public List<Topic> all() {
        return topics.values().toList();
    }

    /** Returns the topics that have queues, in no order. */
    public List<Topic> withQueues() {
        return queues.values()
                .distinct()
                .map(id -> Objects.requireNonNull(topics.get(id)))
                .toList();
    }

    /** Returns the topics whose colocation keys have this anchor, in the order of their ids. */
    public List<Topic> colocated(UUID anchor) {
        return Stream.concat(Stream.of(anchor), anchoredAt(anchor).stream())
                .sorted()
                .flatMap(id -> Stream.ofNullable(topics.get(id)))
                .filter(topic -> topic.anchor().equals(anchor))
                .toList();
    }

    public int size() {
        return topics.size();
    }

    /** Returns the number of partitions of all topics together. */
    public long partitions() {
        return partitions.values().stream().mapToLong(Integer::longValue).sum();
    }

    /** Returns the number of partitions of a namespace, without those that are being deleted. */
    public int partitionsOf(Namespace namespace) {
        return Objects.requireNonNullElse(usage.get(namespace), 0);
    }

    /** Returns the number of partitions of each shard that has any. */
    public Map<Integer, Integer> partitionsOfShards() {
        return Collections.unmodifiableMap(partitions);
    }

    /** Returns the ids of topics that only one of the sets has, or that differ. */
    public Set<UUID> differingFrom(TopicSet other) {
        return topics.differingFrom(other.topics);
    }

    /** Returns a copy in which this topic replaces the one with the same id. */
    public TopicSet with(Topic topic) {
        Topic before = topics.get(topic.id());
        if (before != null
                && before.qualifiedName().equals(topic.qualifiedName())
                && before.queues().keySet().equals(topic.queues().keySet())
                && before.anchor().equals(topic.anchor())
                && before.partitions().equals(topic.partitions())) {
            return new TopicSet(
                    topics.with(topic.id(), topic),
                    names,
                    queues,
                    anchored,
                    partitions,
                    usage(topic.namespace(), countedPartitions(topic) - countedPartitions(before)));
        }
        TopicSet others = without(topic.id());
        PersistentHashMap<QualifiedName, UUID> nextQueues = others.queues;
        for (String queue : topic.queues().keySet()) {
            nextQueues = nextQueues.with(topic.namespace().qualify(queue), topic.id());
        }
        return new TopicSet(
                others.topics.with(topic.id(), topic),
                others.names.with(topic.qualifiedName(), topic.id()),
                nextQueues,
                others.anchored(topic, Sets::union),
                others.counted(topic, 1),
                others.usage(topic.namespace(), countedPartitions(topic)));
    }

    public TopicSet without(UUID id) {
        Topic topic = topics.get(id);
        if (topic == null) {
            return this;
        }
        PersistentHashMap<QualifiedName, UUID> nextQueues = queues;
        for (String queue : topic.queues().keySet()) {
            nextQueues = nextQueues.without(topic.namespace().qualify(queue));
        }
        return new TopicSet(
                topics.without(id),
                names.without(topic.qualifiedName()),
                nextQueues,
                anchored(topic, Sets::difference),
                counted(topic, -1),
                usage(topic.namespace(), -countedPartitions(topic)));
    }

    private PersistentHashMap<Namespace, Integer> usage(Namespace namespace, int more) {
        int next = partitionsOf(namespace) + more;
        return next == 0 ? usage.without(namespace) : usage.with(namespace, next);
    }

    private static int countedPartitions(Topic topic) {
        return topic.state() == Topic.State.DELETING ? 0 : topic.partitions().size();
    }

    private PersistentHashMap<UUID, Set<UUID>> anchored(Topic topic, BinaryOperator<Set<UUID>> change) {
        if (topic.anchor().equals(topic.id())) {
            return anchored;
        }
        Set<UUID> next = Set.copyOf(change.apply(anchoredAt(topic.anchor()), Set.of(topic.id())));
        return next.isEmpty() ? anchored.without(topic.anchor()) : anchored.with(topic.anchor(), next);
    }

    private Set<UUID> anchoredAt(UUID anchor) {
        return Objects.requireNonNullElse(anchored.get(anchor), Set.of());
    }

    private Map<Integer, Integer> counted(Topic topic, int each) {
        Map<Integer, Integer> next = new HashMap<>(partitions);
        topic.partitions().forEach(partition -> next.merge(partition.shard(), each, TopicSet::sum));
        return next;
    }

    /** Returns null, which removes the map entry, where the sum is 0. */
    private static @Nullable Integer sum(int one, int other) {
        return one + other == 0 ? null : (Integer) (one + other);
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof TopicSet set && topics.equals(set.topics);
    }

    @Override
    public int hashCode() {
        return topics.hashCode();
    }

    @Override
    public String toString() {
        return topics.toString();
    }
}
