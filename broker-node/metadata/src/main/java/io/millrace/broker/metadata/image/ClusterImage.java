package io.millrace.broker.metadata.image;

import io.millrace.broker.access.AccessImage;
import io.millrace.broker.metadata.exchange.ExchangeSet;
import io.millrace.broker.metadata.exchange.NamespaceSet;
import io.millrace.broker.name.Namespace;
import io.millrace.broker.name.QualifiedName;
import io.millrace.broker.name.TopicName;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The cluster's metadata at one moment: brokers, shards, topics, coordination slots and assigned producer ids.
 * Immutable and pure: a change returns a new image or a refusal, which is the same on every replica.
 *
 * @param clusterId null: the cluster is not formed yet
 * @param version rises with every change
 * @param slots coordination slot → shard; {@link #SLOTS} of them once formed
 * @param nextProducerId ids below it are assigned, for ever
 * @param formats that brokers may write: see {@link Formats}
 * @param access empty until the cluster has formats 2
 * @param namespaces only the default one, without stored exchanges, until the cluster has formats 2
 */
public record ClusterImage(
        @Nullable UUID clusterId,
        long version,
        SortedMap<Integer, BrokerEntry> brokers,
        SortedMap<Integer, ShardEntry> shards,
        TopicSet topics,
        List<Integer> slots,
        long nextProducerId,
        int formats,
        AccessImage access,
        NamespaceSet namespaces) {
    public static final int SLOTS = 1024;

    public static final ClusterImage EMPTY = new ClusterImage(
            null,
            0,
            new TreeMap<>(),
            new TreeMap<>(),
            TopicSet.EMPTY,
            List.of(),
            0,
            Formats.FIRST,
            AccessImage.EMPTY,
            NamespaceSet.ONLY_DEFAULT);

    /** The outcome of a change. */
    public sealed interface Outcome {
        /** @param producerIds the first id of the block, for {@link #takeProducerIds}; else -1 */
        record Changed(ClusterImage image, long producerIds) implements Outcome {}

        /** Nothing changed: the image was already so. */
        record Unchanged() implements Outcome {}

        record Refused(Fault fault) implements Outcome {}
    }

    /**
     * A topic to be created.
     *
     * @param beside the topic whose shards its partitions are assigned to, number by number, so that records of one key
     * are in one shard; null: the least loaded shards
     * @param epochBases of its partitions, by shard; missing: 0
     */
    public record NewTopic(
            UUID id,
            Namespace namespace,
            String name,
            int partitions,
            int replication,
            Placement placement,
            Map<String, String> config,
            Map<String, String> foreignConfig,
            List<String> features,
            @Nullable UUID beside,
            Map<Integer, Integer> epochBases) {
        public NewTopic {
            config = SharedSettings.of(config);
            foreignConfig = SharedSettings.of(foreignConfig);
            features = List.copyOf(features);
            epochBases = Map.copyOf(epochBases);
        }

        public NewTopic(
                UUID id,
                Namespace namespace,
                String name,
                int partitions,
                int replication,
                Placement placement,
                Map<String, String> config,
                Map<String, String> foreignConfig,
                List<String> features,
                @Nullable UUID beside) {
            this(
                    id,
                    namespace,
                    name,
                    partitions,
                    replication,
                    placement,
                    config,
                    foreignConfig,
                    features,
                    beside,
                    Map.of());
        }

        public NewTopic withEpochBases(Map<Integer, Integer> bases) {
            return new NewTopic(
                    id,
                    namespace,
                    name,
                    partitions,
                    replication,
                    placement,
                    config,
                    foreignConfig,
                    features,
                    beside,
                    bases);
        }

        /** Returns the same topic, marked as created together with its queue. */
        public NewTopic forQueue() {
            return new NewTopic(
                    id,
                    namespace,
                    name,
                    partitions,
                    replication,
                    placement,
                    config,
                    foreignConfig,
                    List.of(Topic.Feature.DECLARED.stored),
                    beside,
                    epochBases);
        }
    }

    public @Nullable Topic topic(QualifiedName name) {
        return topics.get(name);
    }

    /** Returns a topic by an id that a client has sent; null: there is none in the client's namespace. */
    public @Nullable Topic topic(Namespace namespace, UUID id) {
        Topic topic = topics.get(id);
        return topic != null && topic.namespace().equals(namespace) ? topic : null;
    }

    public @Nullable Topic topic(UUID id) {
        return topics.get(id);
    }

    /** Returns the topic that has a queue of this name; null: there is none. */
    public @Nullable Topic queueTopic(QualifiedName queue) {
        return topics.ofQueue(queue);
    }

    public ExchangeSet exchanges(Namespace namespace) {
        return namespaces.exchanges(namespace);
    }

    /**
     * Returns the shard of a group's or queue's coordination slot. The hash is part of the storage format and never
     * changes.
     */
    public int homeShard(QualifiedName group) {
        String name = group.key();
        int hash = 0;
        for (int i = 0; i < name.length(); i++) {
            hash = 31 * hash + name.charAt(i);
        }
        hash ^= hash >>> 16;
        return slots.get(Math.floorMod(hash, SLOTS));
    }

    public int dataShards() {
        return (int) shards.values().stream()
                .filter(shard -> shard.kind() == ShardEntry.Kind.DATA)
                .count();
    }

    /** Returns the number of replicas of each data shard. Topics are stored in shards, and have the same number. */
    public int replication() {
        int fewest = Integer.MAX_VALUE;
        for (ShardEntry shard : shards.values()) {
            if (shard.kind() == ShardEntry.Kind.DATA) {
                fewest = Math.min(fewest, shard.replicas().size());
            }
        }
        return fewest == Integer.MAX_VALUE ? 1 : fewest;
    }

    /** Returns the rack of a shard's preferred leader; empty: not known. */
    public String rackOf(int shard) {
        ShardEntry entry = shards.get(shard);
        BrokerEntry leader = entry == null || entry.replicas().isEmpty()
                ? null
                : brokers.get(entry.replicas().get(0));
        return leader == null ? "" : leader.rack();
    }

    /** Forms the cluster. This is the first change of all. */
    public Outcome form(UUID cluster, List<ShardEntry> initialShards) {
        if (clusterId != null) {
            return clusterId.equals(cluster)
                    ? new Outcome.Unchanged()
                    : refused(ErrorCode.WRONG_CLUSTER, "cluster/" + cluster, "This is cluster " + clusterId + ".");
        }
        List<Integer> data = initialShards.stream()
                .filter(shard -> shard.kind() == ShardEntry.Kind.DATA)
                .map(ShardEntry::id)
                .sorted()
                .toList();
        if (data.isEmpty()) {
            return refused(ErrorCode.INVALID_REQUEST, "cluster/" + cluster, "A cluster needs a data shard.");
        }
        NavigableMap<Integer, ShardEntry> formed = new TreeMap<>();
        initialShards.forEach(shard -> formed.put(shard.id(), shard));
        List<Integer> formedSlots = new ArrayList<>(SLOTS);
        for (int slot = 0; slot < SLOTS; slot++) {
            formedSlots.add(data.get(slot * data.size() / SLOTS));
        }
        return changed(new ClusterImage(
                cluster,
                version + 1,
                brokers,
                formed,
                topics,
                List.copyOf(formedSlots),
                nextProducerId,
                formats,
                access,
                namespaces));
    }

    /**
     * Registers a broker, or updates its entry with what it reports. Another incarnation means that the broker lost its
     * disk; its former incarnation is then refused for ever. A former incarnation is refused, and so is a broker that
     * was removed.
     */
    public Outcome register(BrokerEntry broker) {
        BrokerEntry before = brokers.get(broker.id());
        if (before == null) {
            return changed(withBroker(broker));
        }
        if (before.former().contains(broker.incarnation())) {
            return refused(
                    ErrorCode.STALE_BROKER,
                    "broker/" + broker.id(),
                    "Broker " + broker.id() + " has come back with another data directory since; this one is not taken"
                            + " again. Start the broker on an empty directory.");
        }
        if (before.state() == BrokerEntry.State.REMOVED) {
            return refused(
                    ErrorCode.STALE_BROKER,
                    "broker/" + broker.id(),
                    "Broker " + broker.id()
                            + " was removed from the cluster; its id is not used again. Start with an empty"
                            + " directory and a new cluster.broker-id.");
        }
        BrokerEntry renewed = before.renewedBy(broker);
        return renewed.equals(before) ? new Outcome.Unchanged() : changed(withBroker(renewed));
    }

    /**
     * Changes the state of a broker: between ACTIVE and DRAINING in both directions, and from DRAINING to REMOVED where
     * no shard is to have a replica there.
     */
    public Outcome setState(int broker, BrokerEntry.State next) {
        BrokerEntry before = brokers.get(broker);
        if (before == null) {
            return refused(ErrorCode.INVALID_REQUEST, "broker/" + broker, "There is no broker " + broker + ".");
        }
        if (before.state() == next) {
            return new Outcome.Unchanged();
        }
        if (before.state() == BrokerEntry.State.REMOVED) {
            return refused(ErrorCode.INVALID_REQUEST, "broker/" + broker, "The broker was removed, for good.");
        }
        if (next == BrokerEntry.State.REMOVED
                && (before.state() != BrokerEntry.State.DRAINING
                        || shards.values().stream()
                                .anyMatch(shard -> shard.replicas().contains(broker)))) {
            return refused(
                    ErrorCode.INVALID_REQUEST,
                    "broker/" + broker,
                    "The broker still is to carry replicas. Drain it first, and wait until none is left.");
        }
        return changed(withBroker(before.withState(next)));
    }

    /** Sets the brokers of a shard's replicas; the first is the preferred leader. */
    public Outcome place(int shard, List<Integer> replicas) {
        ShardEntry before = shards.get(shard);
        if (before == null) {
            return refused(ErrorCode.INVALID_REQUEST, "shard/" + shard, "There is no shard " + shard + ".");
        }
        boolean areBrokers = replicas.stream().allMatch(this::isMember);
        if (replicas.isEmpty() || Set.copyOf(replicas).size() != replicas.size() || !areBrokers) {
            return refused(
                    ErrorCode.INVALID_REQUEST,
                    "shard/" + shard,
                    "Replicas stand on members of the cluster, one on each: " + replicas + " is asked for.");
        }
        if (before.replicas().equals(replicas)) {
            return new Outcome.Unchanged();
        }
        NavigableMap<Integer, ShardEntry> next = new TreeMap<>(shards);
        next.put(shard, new ShardEntry(shard, before.kind(), replicas));
        return changed(new ClusterImage(
                clusterId, version + 1, brokers, next, topics, slots, nextProducerId, formats, access, namespaces));
    }

    /** Makes brokers write newer formats from now on. This cannot be reverted. */
    public Outcome raiseFormats(int next) {
        return next <= formats
                ? new Outcome.Unchanged()
                : changed(new ClusterImage(
                        clusterId,
                        version + 1,
                        brokers,
                        shards,
                        topics,
                        slots,
                        nextProducerId,
                        next,
                        access,
                        namespaces));
    }

    private boolean isMember(int broker) {
        BrokerEntry entry = brokers.get(broker);
        return entry != null && entry.state() != BrokerEntry.State.REMOVED;
    }

    private ClusterImage withBroker(BrokerEntry broker) {
        NavigableMap<Integer, BrokerEntry> next = new TreeMap<>(brokers);
        next.put(broker.id(), broker);
        return new ClusterImage(
                clusterId, version + 1, next, shards, topics, slots, nextProducerId, formats, access, namespaces);
    }

    /** Creates a topic in state CREATING. Its partitions are assigned to the data shards with the fewest partitions. */
    public Outcome create(NewTopic wanted) {
        return create(wanted, UnaryOperator.identity());
    }

    /** @param as returns the new topic in the state that it begins with */
    Outcome create(NewTopic wanted, UnaryOperator<Topic> as) {
        Topic same = topics.get(wanted.id());
        if (same != null && same.name().equals(wanted.name())) {
            return new Outcome.Unchanged();
        }
        Fault fault = TopicName.fault(wanted.name());
        if (fault != null) {
            return new Outcome.Refused(fault);
        }
        if (formats < Formats.THIRD && !TopicName.isOldTopicName(wanted.name())) {
            return refused(
                    ErrorCode.INVALID_TOPIC_NAME,
                    Topic.resource(wanted.name()),
                    "A name that begins with '__' needs formats 3. When all brokers run this release, run: millrace"
                            + " cluster finalize");
        }
        if (!namespaces.contains(wanted.namespace())) {
            return new Outcome.Refused(wanted.namespace().unknown());
        }
        String resource = Topic.resource(wanted.name());
        Topic existing = topic(wanted.namespace().qualify(wanted.name()));
        if (existing != null) {
            return existing.state() == Topic.State.DELETING
                    ? refused(
                            ErrorCode.TOPIC_NOT_READY,
                            resource,
                            "A topic of this name is being deleted; try again in a moment.")
                    : refused(ErrorCode.TOPIC_ALREADY_EXISTS, resource, "A topic of this name exists.");
        }
        if (wanted.partitions() < 1) {
            return refused(ErrorCode.INVALID_REQUEST, resource, "A topic has at least one partition.");
        }
        if (wanted.replication() < 1 || wanted.replication() > replication()) {
            return refused(
                    ErrorCode.REPLICATION_UNSUPPORTED,
                    resource,
                    "Replication " + wanted.replication() + " is asked for; the shards of this cluster have "
                            + replication() + " replica(s).");
        }
        UUID besideId = wanted.beside();
        Topic beside = besideId == null ? null : topics.get(besideId);
        if (besideId != null && beside == null) {
            return refused(ErrorCode.UNKNOWN_TOPIC, resource, "The topic that it is to lie beside is gone.");
        }
        Topic topic = new Topic(
                wanted.id(),
                wanted.namespace(),
                wanted.name(),
                Topic.State.CREATING,
                wanted.placement(),
                wanted.replication(),
                layOut(wanted, beside),
                wanted.config(),
                wanted.foreignConfig(),
                wanted.features(),
                Map.of());
        return changed(withTopic(as.apply(topic)));
    }

    private List<Topic.Partition> layOut(NewTopic wanted, @Nullable Topic beside) {
        int count = wanted.partitions();
        if (beside == null) {
            return partitions(KeyRange.divide(count), emptiest(count), wanted.epochBases());
        }
        List<Topic.Partition> others = beside.partitions();
        if (others instanceof EvenPartitions || wanted.placement() != Placement.RANGES || count < others.size()) {
            // With twice as many partitions, the keys of partition n are in n and n + half: the modulo finds their
            // shard.
            List<Integer> same = IntStream.range(0, count)
                    .mapToObj(number -> others.get(number % others.size()).shard())
                    .toList();
            return partitions(KeyRange.divide(count), same, wanted.epochBases());
        }
        // The other topic has split ranges. Each key is in the same shard only if these are split from the same ones.
        List<KeyRange> ranges =
                KeyRange.split(others.stream().map(Topic.Partition::keys).toList(), count);
        NavigableMap<Long, Integer> byLow = new TreeMap<>();
        others.forEach(other -> byLow.put(other.keys().low(), other.shard()));
        List<Integer> same = ranges.stream()
                .map(range ->
                        Objects.requireNonNull(byLow.floorEntry(range.low())).getValue())
                .toList();
        return partitions(ranges, same, wanted.epochBases());
    }

    /** Returns new partitions with these ranges, in these shards. */
    static List<Topic.Partition> partitions(
            List<KeyRange> ranges, List<Integer> shards, Map<Integer, Integer> epochBases) {
        List<Topic.Partition> partitions = new ArrayList<>(ranges.size());
        for (int i = 0; i < ranges.size(); i++) {
            int shard = shards.get(i);
            Topic.Link link = new Topic.Link(shard, 0, epochBases.getOrDefault(shard, 0));
            partitions.add(new Topic.Partition(ranges.get(i), List.of(), List.of(link)));
        }
        return partitions;
    }

    /** Returns the shards for new partitions: for each one, the data shard that then has the fewest. */
    List<Integer> emptiest(int count) {
        Map<Integer, Integer> load = new HashMap<>(topics.partitionsOfShards());
        List<Integer> chosen = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            int shard = emptiest(load);
            load.merge(shard, 1, Integer::sum);
            chosen.add(shard);
        }
        return chosen;
    }

    /** Returns the data shard with the fewest partitions; of several, the first. */
    private int emptiest(Map<Integer, Integer> load) {
        int emptiest = -1;
        int fewest = Integer.MAX_VALUE;
        for (ShardEntry shard : shards.values()) {
            int partitions = load.getOrDefault(shard.id(), 0);
            if (shard.kind() == ShardEntry.Kind.DATA && partitions < fewest) {
                emptiest = shard.id();
                fewest = partitions;
            }
        }
        if (emptiest < 0) {
            throw new IllegalStateException("the cluster has no data shard");
        }
        return emptiest;
    }

    /** CREATING → LIVE. Also confirms that the shards have created partitions that were added. */
    public Outcome ready(UUID id) {
        Topic topic = topics.get(id);
        if (topic == null || topic.state() == Topic.State.DELETING) {
            return unknownTopic(id);
        }
        return topic.state() == Topic.State.LIVE && !topic.isGrowing()
                ? new Outcome.Unchanged()
                : changed(withTopic(topic.ready()));
    }

    /** CREATING or LIVE → DELETING. */
    public Outcome delete(UUID id) {
        Topic topic = topics.get(id);
        if (topic == null) {
            return unknownTopic(id);
        }
        return topic.state() == Topic.State.DELETING
                ? new Outcome.Unchanged()
                : changed(withTopic(topic.withState(Topic.State.DELETING)));
    }

    /** DELETING → gone; the name is free again. */
    public Outcome gone(UUID id) {
        Topic topic = topics.get(id);
        if (topic == null) {
            return new Outcome.Unchanged();
        }
        if (topic.state() != Topic.State.DELETING) {
            return refused(ErrorCode.INVALID_REQUEST, topic.resource(), "The topic is not being deleted.");
        }
        ClusterImage next = withTopics(topics.without(id));
        for (String queue : topic.queues().keySet()) {
            next = ExchangeChanges.withoutQueue(next, topic.namespace().qualify(queue));
        }
        return changed(next);
    }

    /** Assigns a block of producer ids. */
    public Outcome takeProducerIds(int count) {
        if (count < 1 || nextProducerId > Long.MAX_VALUE - count) {
            return refused(ErrorCode.INVALID_REQUEST, "producer-ids", "Cannot take " + count + " producer ids.");
        }
        return new Outcome.Changed(
                new ClusterImage(
                        clusterId,
                        version + 1,
                        brokers,
                        shards,
                        topics,
                        slots,
                        nextProducerId + count,
                        formats,
                        access,
                        namespaces),
                nextProducerId);
    }

    /** Returns the topics of a namespace, in the order of their names. */
    public List<Topic> topicsByName(Namespace namespace) {
        return topics.all().stream()
                .filter(topic -> topic.namespace().equals(namespace))
                .sorted(Comparator.comparing(Topic::name))
                .toList();
    }

    ClusterImage withTopic(Topic topic) {
        return withTopics(topics.with(topic));
    }

    private ClusterImage withTopics(TopicSet next) {
        return new ClusterImage(
                clusterId, version + 1, brokers, shards, next, slots, nextProducerId, formats, access, namespaces);
    }

    ClusterImage withAccess(AccessImage next) {
        return new ClusterImage(
                clusterId, version + 1, brokers, shards, topics, slots, nextProducerId, formats, next, namespaces);
    }

    /** Returns the same version without users, tokens and rules, for readers that are not known to be brokers. */
    public ClusterImage withoutAccess() {
        return new ClusterImage(
                clusterId,
                version,
                brokers,
                shards,
                topics,
                slots,
                nextProducerId,
                formats,
                AccessImage.EMPTY,
                namespaces);
    }

    ClusterImage withNamespaces(NamespaceSet next) {
        return new ClusterImage(
                clusterId, version + 1, brokers, shards, topics, slots, nextProducerId, formats, access, next);
    }

    private static Outcome changed(ClusterImage image) {
        return new Outcome.Changed(image, -1);
    }

    private static Outcome unknownTopic(UUID id) {
        return refused(ErrorCode.UNKNOWN_TOPIC, "topic/" + id, "There is no such topic, or it is being deleted.");
    }

    private static Outcome refused(ErrorCode code, String resource, String message) {
        return new Outcome.Refused(Fault.of(code, resource, message));
    }
}
