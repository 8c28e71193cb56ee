package io.millrace.kafka.model;

import static io.millrace.testing.Simulation.MICROS;

import com.google.common.primitives.Primitives;
import io.millrace.broker.access.Caller;
import io.millrace.broker.admission.HeapPressure;
import io.millrace.broker.cluster.FullDisks;
import io.millrace.broker.cluster.LeaderTable;
import io.millrace.broker.config.BrokerConfig;
import io.millrace.broker.config.ConfigLoader;
import io.millrace.broker.config.Security;
import io.millrace.broker.coordinator.CoordinatorThread;
import io.millrace.broker.coordinator.LocalShards;
import io.millrace.broker.core.Core;
import io.millrace.broker.group.GroupCore;
import io.millrace.broker.group.GroupMemory;
import io.millrace.broker.login.ClientLogins;
import io.millrace.broker.login.Logins;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.replica.MetadataShard;
import io.millrace.broker.metadata.replica.MetadataView;
import io.millrace.broker.metadata.replica.ProducerIds;
import io.millrace.broker.metadata.routing.Groups;
import io.millrace.broker.metadata.routing.MetadataChange;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.metadata.routing.Router;
import io.millrace.broker.metadata.routing.Routes;
import io.millrace.broker.metadata.routing.ShardCommands;
import io.millrace.broker.metadata.routing.SimulatedNetwork;
import io.millrace.broker.metadata.routing.SimulatedReplica;
import io.millrace.broker.metadata.topic.TopicConfigs;
import io.millrace.broker.metadata.topic.Topics;
import io.millrace.broker.ops.TopicBytes;
import io.millrace.broker.produce.Appends;
import io.millrace.broker.produce.BatchLimits;
import io.millrace.broker.produce.DiskSpace;
import io.millrace.broker.produce.PlainRecords;
import io.millrace.broker.transaction.NativeCommits;
import io.millrace.broker.transaction.NativeTransactions;
import io.millrace.broker.transaction.ParticipantWrites;
import io.millrace.broker.transaction.ShardCalls;
import io.millrace.broker.transaction.TransactionCoordinator;
import io.millrace.broker.transaction.TransactionStats;
import io.millrace.broker.transaction.WriteResolver;
import io.millrace.kafka.api.Api;
import io.millrace.kafka.api.KafkaCore;
import io.millrace.kafka.api.call.Call;
import io.millrace.kafka.api.group.GroupApis;
import io.millrace.kafka.group.KafkaGroupCoordinator;
import io.millrace.kafka.group.state.ClassicGroup;
import io.millrace.kafka.metrics.Rebalances;
import io.millrace.kafka.security.ConnectionLogin;
import io.millrace.replication.shard.Shard;
import io.millrace.replication.state.Retention;
import io.millrace.testing.SimulatedThread;
import io.millrace.testing.Simulation;
import io.millrace.time.Time;
import java.lang.reflect.Constructor;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.LongConsumer;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.ApiMessage;

/** One process of a broker, with the real coordinators of transactions and groups, and a replica of each shard. */
final class ModelBroker {
    static final int MAX_BATCH_BYTES = 1_024;

    private static final Duration TIMEOUT = Duration.ofSeconds(10);
    private static final BrokerConfig CONFIG =
            new ConfigLoader(2, 1L << 30).set("data-directory", "unused").load();

    static final ConnectionLogin LOGIN = new ConnectionLogin(
            partial(
                    ClientLogins.class,
                    partial(Logins.class, Security.OFF, BrokerConfig.Oidc.NONE),
                    InstantSource.system(),
                    new SecureRandom()),
            null);
    static final Caller CALLER = LOGIN.caller();

    final int id;
    final SimulatedNetwork.Node node;
    final Partitions partitions;
    final Appends appends;
    final TransactionCoordinator transactions;
    final NativeTransactions natives;
    final KafkaGroupCoordinator groups;

    /** Starts the blocking calls of the group coordinator, such as its writes of offsets. */
    final SimulatedThread groupCalls;

    private final Simulation simulation;
    private final ModelCluster cluster;
    private final Time time;
    private final List<SimulatedReplica> replicas;
    private final LocalShards shards;
    private final LeaderTable leaders = new LeaderTable();
    private final MetadataView view = new MetadataView(() -> {});
    private final List<Api> groupApis;

    ModelBroker(Simulation simulation, ModelCluster cluster, int id, List<SimulatedReplica> replicas) {
        this.simulation = simulation;
        this.cluster = cluster;
        this.id = id;
        this.replicas = replicas;
        time = Time.of(simulation::instant, simulation::nanos);
        node = cluster.network.start(id, leaders, view::image);
        shards = new LocalShards(
                () -> replicas.stream().map(SimulatedReplica::shard).toList());
        partitions = new Partitions(
                view::image,
                this::shard,
                Routes.inCluster(
                        id,
                        shard -> shard(shard).leadership(),
                        leaders,
                        view::image,
                        () -> view.image().version() == cluster.image().version(),
                        () -> false));
        ShardCommands commands = new ShardCommands(partitions, 100, node.router(), node);
        Random random = new Random(id);
        Groups groupIds = new Groups(partitions, commands, random);
        Topics topics = partial(Topics.class, new TopicConfigs(MAX_BATCH_BYTES, Retention.FOREVER));
        appends = partial(
                Appends.class,
                partitions,
                topics,
                new BatchLimits(CONFIG.limits()),
                new DiskSpace(() -> Long.MAX_VALUE, 0, id, node),
                new FullDisks(node),
                node,
                time,
                (LongConsumer) nanos -> {},
                new TopicBytes());

        ShardCalls calls = new ShardCalls(commands, producerIds(), stalling(newThread()));
        transactions = new TransactionCoordinator(
                partitions, calls, coordinatorThread(), CONFIG.limits(), new TransactionStats());
        natives = new NativeTransactions(
                transactions,
                new WriteResolver(
                        partitions, new PlainRecords(partitions, topics, appends, time, node), groupIds, random),
                new ParticipantWrites(partitions, appends, calls),
                new NativeCommits(transactions, node.router()),
                calls);
        transactions.start(shards, node.pool(), CONFIG.limits()::producerExpiry);

        groupCalls = newThread();
        GroupCore groupCore = groupCore(groupIds, commands, random);
        groups = new KafkaGroupCoordinator(
                groupCore.classic(),
                coordinatorThread(),
                shards,
                task -> groupCalls.execute(() -> node.pool().execute(task)),
                newThread(),
                new ClassicGroup.Limits(100, 0),
                new Rebalances());
        groups.start();
        Core core = partial(Core.class, partitions, groupCore, transactions);
        groupApis = GroupApis.all(partial(KafkaCore.class, core, node.pool(), node, TIMEOUT, 1 << 20), groups);
    }

    @SuppressWarnings("NullAway") // The model has no share groups, and searches no offsets by time.
    private GroupCore groupCore(Groups groupIds, ShardCommands commands, Random random) {
        return GroupCore.of(
                partitions,
                groupIds,
                null,
                commands,
                null,
                coordinatorThread(),
                shards,
                node.pool(),
                new GroupMemory(16 << 20, new HeapPressure(), node),
                time,
                node,
                random);
    }

    private ProducerIds producerIds() {
        return new ProducerIds(MetadataShard.inCluster(
                view,
                entry -> new MetadataChange(
                        0, cluster.takeProducerIds(entry.getTakeProducerIds().getCount())),
                Router.standalone(view::image, node),
                TIMEOUT,
                node));
    }

    /** Creates a service from the parts that transactions use. Each parameter gets the first part of its type, or null. */
    private static <T> T partial(Class<T> type, Object... parts) {
        Constructor<?> constructor = Stream.of(type.getConstructors())
                .max(Comparator.comparingInt(Constructor::getParameterCount))
                .orElseThrow();
        Object[] arguments = Stream.of(constructor.getParameterTypes())
                .map(parameter -> Stream.of(parts)
                        .filter(Primitives.wrap(parameter)::isInstance)
                        .findFirst()
                        .orElse(null))
                .toArray();
        try {
            return type.cast(constructor.newInstance(arguments));
        } catch (ReflectiveOperationException e) {
            throw new IllegalArgumentException("Cannot create " + type + " from these parts", e);
        }
    }

    private SimulatedThread newThread() {
        return new SimulatedThread(simulation, 100 * MICROS, node::isAlive);
    }

    private CoordinatorThread coordinatorThread() {
        return new CoordinatorThread(newThread(), time, node);
    }

    private Executor stalling(Executor executor) {
        return task -> simulation.after(cluster.stallNanos(1), () -> executor.execute(task));
    }

    SimulatedReplica replica(int shard) {
        return replicas.get(shard - 1);
    }

    Shard shard(int shard) {
        return replica(shard).shard();
    }

    long deadline() {
        return node.router().deadline(TIMEOUT);
    }

    /** Passes a request to the handler of one of Kafka's group APIs. */
    <R> CompletableFuture<R> answer(ApiMessage request, int version, Class<R> response) {
        Api api = groupApis.stream()
                .filter(one -> one.key() == request.apiKey())
                .findFirst()
                .orElseThrow();
        return api.handler()
                .answer(request, partial(Call.class, (short) version, LOGIN, false))
                .thenApply(response::cast);
    }

    void learnMetadata(ClusterImage image) {
        view.offer(image);
        shards.changed();
    }

    void learnLeader(int shard, long term, int leader) {
        if (node.isAlive()) {
            replica(shard).follow(term);
            leaders.announced(shard, term, leader);
            shards.changed();
        }
    }
}
