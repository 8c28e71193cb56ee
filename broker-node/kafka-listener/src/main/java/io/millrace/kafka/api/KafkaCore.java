package io.millrace.kafka.api;

import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import io.millrace.broker.cluster.LeaderTable;
import io.millrace.broker.cluster.LeaderTable.Leader;
import io.millrace.broker.config.BrokerConfig;
import io.millrace.broker.core.Core;
import io.millrace.broker.core.Elections;
import io.millrace.broker.metadata.image.BrokerEntry;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.ShardEntry;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.name.TopicName;
import io.millrace.broker.ops.ClusterHealth;
import io.millrace.broker.ops.Reach;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import io.millrace.kafka.api.call.Call;
import io.millrace.kafka.fault.KafkaError;
import io.millrace.kafka.metrics.ApiTimes;
import io.millrace.kafka.metrics.KafkaTraffic;
import io.millrace.kafka.settings.TopicSettings;
import io.millrace.time.Time;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * The shared state of the handlers: the broker's core, and the cluster as Kafka clients see it.
 *
 * @param listener the name of the listener whose addresses are returned to clients
 * @param calls runs blocking calls
 * @param bulkCalls runs the blocking calls of requests with many items
 * @param workers builds large responses; must not be blocked
 * @param reads runs reads of records
 */
public record KafkaCore(
        Core core,
        Elections elections,
        ClusterHealth health,
        Supplier<Reach> reach,
        String listener,
        Executor calls,
        Executor bulkCalls,
        Executor workers,
        Executor reads,
        ScheduledExecutorService timers,
        Time time,
        LongSupplier nanos,
        Duration requestTimeout,
        int maxResponseBytes,
        BrokerConfig config,
        KafkaTraffic traffic,
        ApiTimes times) {
    static final int NONE = -1;

    /** Maximum number of partitions or settings in a response that is built on the event loop. */
    static final int MAX_INLINE_ITEMS = 2_000;

    /** Maximum number of items of a request that uses the threads which all protocols share. */
    private static final int MAX_ORDINARY_ITEMS = 20;

    /** Returns the core for clients of another listener, which are told other addresses. */
    public KafkaCore of(String otherListener) {
        return new KafkaCore(
                core,
                elections,
                health,
                reach,
                otherListener,
                calls,
                bulkCalls,
                workers,
                reads,
                timers,
                time,
                nanos,
                requestTimeout,
                maxResponseBytes,
                config,
                traffic,
                times);
    }

    public ClusterImage image() {
        return core.partitions().image();
    }

    /** Returns the brokers that have this listener, also those that are down. */
    List<BrokerEntry> brokers() {
        return image().brokers().values().stream()
                .filter(broker -> broker.state() != BrokerEntry.State.REMOVED && broker.listener(listener) != null)
                .toList();
    }

    /**
     * Returns the brokers that are up. Admin clients send some requests to each of them, and fail if one is down. A
     * broker that may itself be cut off returns all, so that its clients keep the addresses of the others.
     *
     * @param leaders the brokers that the response names as leaders; clients need their addresses in any case
     */
    List<BrokerEntry> liveBrokers(Set<Integer> leaders) {
        Set<Integer> reachable = health.glance().reachable();
        if (mayBeCutOff(reachable)) {
            return brokers();
        }
        // librdkafka uses a transaction coordinator only if it is listed, and clients may reach one that this broker
        // does not.
        Set<Integer> behindCut =
                reach.get().unreachableShards().stream().map(this::leader).collect(Collectors.toSet());
        return brokers().stream()
                .filter(broker -> reachable.contains(broker.id())
                        || leaders.contains(broker.id())
                        || behindCut.contains(broker.id()))
                .toList();
    }

    /** The metadata is not current during an election either, but this broker then reaches a majority of its replicas. */
    private boolean mayBeCutOff(Set<Integer> reachable) {
        List<Integer> voters = replicas(ShardEntry.METADATA_SHARD);
        return !core.partitions().isCurrent()
                && 2 * voters.stream().filter(reachable::contains).count() <= voters.size();
    }

    /** Returns the address of a broker; null if Kafka clients cannot reach it. */
    BrokerEntry.@Nullable Listener address(int broker) {
        BrokerEntry entry = image().brokers().get(broker);
        return entry == null || entry.state() == BrokerEntry.State.REMOVED ? null : entry.listener(listener);
    }

    /** Returns the broker that leads a shard; {@link #NONE} if it is unknown, or if Kafka clients cannot reach it. */
    int leader(int shard) {
        int broker = core.partitions().leader(shard).broker();
        return broker == LeaderTable.UNKNOWN || address(broker) == null ? NONE : broker;
    }

    /**
     * Returns the leader of the metadata shard, which is the controller in Kafka's protocol. The last known leader does not
     * count once this broker has lost all contact with it, because the controller is listed among the brokers that are up.
     */
    int controller() {
        int leader = leader(ShardEntry.METADATA_SHARD);
        return core.partitions().isCurrent() || health.glance().reachable().contains(leader) ? leader : NONE;
    }

    /**
     * A leader with its epoch. Both are {@link #NONE} if no leader is known: an epoch without its leader would mislead
     * clients.
     */
    record Led(int broker, int epoch) {
        static final Led UNKNOWN = new Led(NONE, NONE);
    }

    Led led(Topic topic, int partition) {
        Topic.Partition found = topic.partitions().get(partition);
        return led(found, reachableLeader(found.shard()));
    }

    /** @param leader of the partition's shard, as {@link #reachableLeader} returned it */
    static Led led(Topic.Partition partition, @Nullable Leader leader) {
        if (leader == null) {
            return Led.UNKNOWN;
        }
        return new Led(leader.broker(), Math.toIntExact(partition.epochBase() + leader.term()));
    }

    /** Returns the leader of a shard; null if it is unknown, or if Kafka clients cannot reach it. */
    @Nullable
    Leader reachableLeader(int shard) {
        Leader leader = core.partitions().leader(shard);
        return leader.broker() == LeaderTable.UNKNOWN || address(leader.broker()) == null ? null : leader;
    }

    List<Integer> replicas(int shard) {
        ShardEntry entry = image().shards().get(shard);
        return entry == null ? List.of() : entry.replicas();
    }

    /** Returns the replicas of a shard on brokers that are down. */
    List<Integer> offline(int shard, int leader) {
        Set<Integer> reachable = health.glance().reachable();
        return replicas(shard).stream()
                .filter(broker -> broker != leader && !reachable.contains(broker))
                .toList();
    }

    /** Returns the replicas that keep up with the leader. As in Kafka, an offline replica is never among them. */
    List<Integer> inSync(int shard, int leader, List<Integer> offline) {
        return replicas(shard).stream()
                .filter(broker -> broker == leader || !(offline.contains(broker) || health.isOutOfSync(shard, broker)))
                .toList();
    }

    /** Returns the cluster id as 22 characters, which Kafka clients expect. */
    String clusterId() {
        UUID id = image().clusterId();
        UUID known = id == null ? new UUID(0, 0) : id;
        ByteBuffer bytes = ByteBuffer.allocate(16)
                .putLong(known.getMostSignificantBits())
                .putLong(known.getLeastSignificantBits());
        return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes.array());
    }

    TopicSettings settings() {
        return new TopicSettings(
                core.topics().configs(),
                image().replication() / 2 + 1,
                image().backups().current() != 0 || core.fetches().hasObjectStore());
    }

    static Uuid id(Topic topic) {
        return id(topic.id());
    }

    public static Uuid id(UUID topic) {
        return new Uuid(topic.getMostSignificantBits(), topic.getLeastSignificantBits());
    }

    /** Returns the id of a topic; null for Kafka's zero id, which means that the request contains the topic's name. */
    public static @Nullable UUID id(Uuid id) {
        return Uuid.ZERO_UUID.equals(id) ? null : new UUID(id.getMostSignificantBits(), id.getLeastSignificantBits());
    }

    /** Returns the deadline of a request: the client's own timeout, limited by that of the broker. */
    public long deadline(int timeoutMillis) {
        long most = requestTimeout.toMillis();
        return nanos.getAsLong()
                + Duration.ofMillis(timeoutMillis <= 0 ? most : Math.min(most, timeoutMillis))
                        .toNanos();
    }

    /** Runs work that may block. The future fails if the pool rejects the work. */
    public static <T> CompletableFuture<T> run(Executor pool, Supplier<T> work) {
        try {
            return CompletableFuture.supplyAsync(work, pool);
        } catch (RejectedExecutionException | FaultException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    /** Runs a request that may block. Requests with many items wait for each other, and delay no small ones. */
    <T> CompletableFuture<T> call(long items, Supplier<T> work) {
        return run(items <= MAX_ORDINARY_ITEMS ? calls : bulkCalls, work);
    }

    /**
     * Builds a response that needs no blocking call: at once if it is small, otherwise on another thread.
     *
     * @param items at least the number of partitions or settings that the work visits
     */
    <T> CompletableFuture<T> build(long items, Supplier<T> work) {
        return items <= MAX_INLINE_ITEMS ? CompletableFuture.completedFuture(work.get()) : run(workers, work);
    }

    /** Returns a LIVE topic that the client may describe. An illegal name is not an unknown one, which clients retry. */
    Topic liveTopic(Call call, String name) {
        requireLegal(call, Operation.DESCRIBE, name);
        return core.partitions().topic(call.caller(), name);
    }

    /** Throws INVALID_TOPIC_NAME for an illegal name. As in Kafka, a missing right takes precedence. */
    static void requireLegal(Call call, Operation operation, String name) {
        Fault fault = TopicName.isLegal(name) ? null : TopicName.fault(name);
        if (fault != null) {
            call.caller().requireTopic(operation, name);
            throw fault.asException();
        }
    }

    /** Returns a topic of the client's namespace, in any state; null: there is none. */
    public @Nullable Topic topic(Call call, String name) {
        return image().topic(call.caller().qualify(name));
    }

    /** Does the same by the topic's id. */
    public @Nullable Topic topic(Call call, UUID id) {
        return image().topic(call.caller().namespace(), id);
    }

    /** Returns the topics of the client's namespace, sorted by name. */
    List<Topic> topics(Call call) {
        return image().topicsByName(call.caller().namespace());
    }

    /**
     * Compares the leader epoch that a client knows with the current one. Returns no error for a topic that the client
     * may not see: the request is then refused as for an unknown topic.
     *
     * @param known the epoch that the client knows; below 0: the request has none
     */
    short epochError(Call call, @Nullable Topic topic, int partition, int known) {
        if (known < 0
                || topic == null
                || partition < 0
                || partition >= topic.partitions().size()
                || !call.caller().may(Operation.DESCRIBE, Resource.topic(topic.name()))) {
            return KafkaError.NONE;
        }
        int current = led(topic, partition).epoch();
        if (current == NONE || known == current) {
            return KafkaError.NONE;
        }
        return known < current ? KafkaError.FENCED_LEADER_EPOCH : KafkaError.UNKNOWN_LEADER_EPOCH;
    }
}
