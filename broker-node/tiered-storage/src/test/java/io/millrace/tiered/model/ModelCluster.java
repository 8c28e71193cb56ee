package io.millrace.tiered.model;

import static io.millrace.testing.Simulation.SECONDS;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.millrace.broker.metadata.backup.BackupState;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.broker.metadata.image.Placement;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.replica.MetadataShard;
import io.millrace.broker.metadata.replica.RestoreEntries;
import io.millrace.broker.metadata.replica.SimulatedMetadata;
import io.millrace.broker.metadata.replica.TopicEntries;
import io.millrace.broker.metadata.routing.ItemResult;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.metadata.routing.SimulatedNetwork;
import io.millrace.broker.name.Namespace;
import io.millrace.error.FaultException;
import io.millrace.internal.v1.RestoreRow;
import io.millrace.objects.format.ManifestId;
import io.millrace.replication.TestBatches;
import io.millrace.replication.state.Partition;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.ShardCommand;
import io.millrace.replication.state.ShardCommand.CreatePartitions;
import io.millrace.replication.state.ShardCommand.NewPartition;
import io.millrace.replication.state.row.BlockRows;
import io.millrace.replication.state.row.PartitionRow;
import io.millrace.replication.state.tier.TieringCommand.BlocksChanged;
import io.millrace.replication.write.SteppedShard;
import io.millrace.storage.PackId;
import io.millrace.storage.PartitionIndex;
import io.millrace.storage.StorageException;
import io.millrace.storage.index.ExtentRow;
import io.millrace.testing.BlockingTasks;
import io.millrace.testing.Simulation;
import io.millrace.tiered.backup.StoreRegistration;
import io.millrace.tiered.repository.Repositories;
import io.millrace.tiered.restore.Restores;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/** The brokers, the metadata and the shards of one cluster, on a network of their own. Broker N leads shard N. */
final class ModelCluster {
    final ModelWorld world;
    final SimulatedNetwork network;
    final SimulatedMetadata metadata;
    final List<ModelShard> shards = new ArrayList<>();
    final List<ModelBroker> brokers = new ArrayList<>();
    final Rivalry rivalry = new Rivalry(this);

    /** The checks read the store through these, without faults. */
    final Repositories repositories;

    private final String name;
    private final Simulation simulation;
    private RestoreRow lastRestore;

    private ModelCluster(ModelWorld world, String name, Function<SimulatedNetwork, SimulatedMetadata> open) {
        this.world = world;
        this.name = name;
        simulation = world.simulation;
        network = new SimulatedNetwork(simulation);
        metadata = open.apply(network);
        repositories = new Repositories(world.objects, "memory:", metadata::image);
        lastRestore = metadata.image().backups().restore();
    }

    static ModelCluster form(ModelWorld world, String name, int brokers, int shards, int formats) {
        ModelCluster cluster =
                new ModelCluster(world, name, network -> new SimulatedMetadata(world.simulation, network));
        cluster.metadata.form(world.newId(), brokers, shards, formats);
        for (int id = 1; id <= brokers; id++) {
            new StoreRegistration(id, cluster.metadata.admin(), cluster.repositories).registerOrFail();
        }
        IntStream.rangeClosed(1, shards)
                .forEach(id -> cluster.shards.add(new ModelShard(
                        cluster,
                        time -> new SteppedShard(
                                id,
                                time,
                                result -> world.blockChanges +=
                                        result instanceof BlocksChanged blocks ? blocks.changed() : 0))));
        cluster.start(brokers);
        return cluster;
    }

    /** Starts a copy of the data directories. */
    ModelCluster copy() {
        ModelCluster clone = new ModelCluster(world, "clone", metadata::copy);
        shards.forEach(shard -> clone.shards.add(new ModelShard(clone, shard.rig()::copy)));
        rivalry.begin(clone.rivalry);
        clone.rivalry.begin(rivalry);
        clone.start(brokers.size());
        return clone;
    }

    private void start(int count) {
        metadata.onCommit(image -> committed(image.backups()));
        IntStream.rangeClosed(1, count).forEach(id -> brokers.add(newBroker(id)));
        elect(1);
    }

    private ModelBroker newBroker(int id) {
        return new ModelBroker(this, id, id <= shards.size() ? shards.get(id - 1) : null);
    }

    private void committed(BackupState state) {
        simulation.check(!state.isFenced() || rivalry.hasOtherWritten(), Invariant.FENCED, this);
        repositories.findCurrent().ifPresent(current -> world.history.keptFrom(current, state.oldestKept()));
        RestoreRow restore = state.restore();
        if (!restore.equals(lastRestore)) {
            lastRestore = restore;
            String error = restore.getError();
            simulation.log(this, "restores", restore.getBackup(), restore.getState(), error);
            simulation.check(
                    !error.contains(restore.getState() == RestoreRow.State.FAILED ? ModelStore.FAILURE : "Unexpected"),
                    Invariant.OUTAGE,
                    error);
            world.restores += restore.getState() == RestoreRow.State.DONE ? 1 : 0;
            world.checkSoon();
        }
    }

    BackupState state() {
        return metadata.image().backups();
    }

    BlockingTasks tasks() {
        return network.tasks();
    }

    ModelBroker broker(int id) {
        return brokers.get(id - 1);
    }

    ModelBroker leader() {
        return broker(metadata.leader().id());
    }

    ModelShard owner(PartitionId partition) {
        return shards.get(Partitions.shardOf(metadata.image(), partition) - 1);
    }

    void elect(int broker) {
        metadata.elect(broker);
        leader().backUpIfDue();
    }

    void electAny() {
        elect(1 + simulation.below(brokers.size()));
    }

    void restartAny() {
        int id = 1 + simulation.below(brokers.size());
        simulation.log(broker(id), "restarts");
        broker(id).member.node().crash();
        if (id <= shards.size()) {
            shards.get(id - 1).restart();
        }
        brokers.set(id - 1, newBroker(id));
        if (metadata.leader().id() == id) {
            electAny();
        }
    }

    /**
     * Repeats a change at the leader until it succeeds. Unlike the test's direct changes, it has its place in the order
     * of a snapshot.
     */
    CompletableFuture<Boolean> change(Consumer<MetadataShard> change) {
        CompletableFuture<Boolean> done = new CompletableFuture<>();
        attempt(change, done);
        return done;
    }

    private void attempt(Consumer<MetadataShard> change, CompletableFuture<Boolean> done) {
        if (done.isDone()) {
            return;
        }
        SimulatedMetadata.Member leader = metadata.leader();
        simulation.after(10 * SECONDS, () -> attempt(change, done));
        leader.node().pool().execute(() -> {
            try {
                change.accept(leader.metadata());
                done.complete(true);
            } catch (FaultException e) {
                simulation.log(this, e.fault());
            }
        });
    }

    /** Creates a topic. It never becomes ready if a fault loses one of its commands. */
    CompletableFuture<UUID> createTopic(int partitions) {
        UUID id = world.newId();
        var _ = metadata.admin()
                .topics()
                .create(List.of(new ClusterImage.NewTopic(
                        id,
                        Namespace.DEFAULT,
                        "t" + id,
                        partitions,
                        brokers.size(),
                        Placement.CLIENT,
                        Map.of(),
                        Map.of(),
                        List.of(),
                        null)))
                .get(0)
                .get();
        Topic topic = Objects.requireNonNull(metadata.image().topic(id));
        return CompletableFuture.allOf(IntStream.range(0, partitions)
                        .mapToObj(number -> new PartitionId(id, number))
                        .map(partition -> owner(partition)
                                .shard()
                                .execute(new CreatePartitions(List.of(new NewPartition(partition, 0, 0))), 0))
                        .toArray(CompletableFuture<?>[]::new))
                .thenCompose(created ->
                        change(leader -> leader.topics().ready(List.of(topic)).forEach(ItemResult::get)))
                .thenApply(ready -> id);
    }

    /** Creates a topic with one record. */
    @CanIgnoreReturnValue
    CompletableFuture<?> addTopic() {
        return createTopic(1)
                .thenApply(id -> new PartitionId(id, 0))
                .thenCompose(partition -> owner(partition).shard().append(partition, TestBatches.keyed("k", ""), 0));
    }

    List<Topic> topics(Topic.State state) {
        return metadata.image().topics().all().stream()
                .filter(topic -> topic.state() == state)
                .sorted(Comparator.comparing(Topic::id))
                .toList();
    }

    /** Deletes some live topics, and the remains of failed restores. */
    void deleteTopics(Predicate<Topic> isDeleted) {
        TopicEntries entries = metadata.admin().topics();
        entries.delete(topics(Topic.State.LIVE).stream().filter(isDeleted).toList())
                .forEach(ItemResult::get);
        entries.gone(topics(Topic.State.DELETING)).forEach(ItemResult::get);
        for (ModelShard shard : shards) {
            shard.shard()
                    .table()
                    .all()
                    .map(partition -> partition.id().topic())
                    .filter(topic -> metadata.image().topic(topic) == null)
                    .distinct()
                    .sorted()
                    .forEach(topic -> shard.send(new ShardCommand.DropPartitions(topic)));
        }
    }

    boolean isRestoring() {
        return state().restore().getState() == RestoreRow.State.RUNNING;
    }

    /** Records the request to restore any topic of a restore point under a new name. */
    void beginRestore(ModelHistory.Point point) {
        UUID id = world.newId();
        ManifestId manifest = point.manifest().id();
        RestoreRow restore = RestoreRow.newBuilder()
                .setId(IdBytes.of(id))
                .setRepository(IdBytes.of(UUID.fromString(point.repository().id())))
                .setBackup(manifest.number())
                .setTimeMillis(manifest.timeMillis())
                .setToken(manifest.token())
                .setTopic(RestoreRow.OneTopic.newBuilder()
                        .setSource(simulation
                                .oneOf(point.sections())
                                .topic()
                                .qualifiedName()
                                .key())
                        .setTarget(Namespace.DEFAULT.qualify("t" + id).key()))
                .build();
        new RestoreEntries(metadata.admin(), restore.getId())
                .begin(
                        restore,
                        point.manifest().repositories().values().stream()
                                .map(UUID::fromString)
                                .toList());
    }

    void cancelRestore() {
        new Restores(metadata.admin(), repositories, world.configs, () -> false, world.ids).cancel();
    }

    /** Deletes all topics, and then the cluster's locks, as an operator does who no longer needs a restored cluster. */
    void clear() {
        deleteTopics(topic -> true);
        String id = String.valueOf(metadata.image().clusterId());
        state().repositories().stream()
                .map(repositories::get)
                .forEach(repository -> repository.locks().stream()
                        .filter(lock -> lock.clusterId().equals(id))
                        .forEach(lock -> repository.delete(repository.lockKey(lock.id()))));
    }

    private String packKey(ExtentRow block) {
        PackId pack = block.location().pack();
        return repositories.get(pack.repository()).packKey(Repositories.objectId(pack));
    }

    boolean isStored(ExtentRow block) {
        return world.objects.has(packKey(block));
    }

    ByteBuffer bytes(ExtentRow block) {
        if (!isStored(block)) {
            throw new StorageException(StorageException.Kind.CORRUPT, "the pack does not exist");
        }
        return ByteBuffer.wrap(
                world.objects.get(packKey(block), block.location().position(), block.length()));
    }

    /** Checks that the store has the blocks of all live topics. */
    void checkPacks(Invariant invariant) {
        for (ModelShard shard : shards) {
            try (PartitionIndex.View view = shard.rig().index.view()) {
                for (Partition partition : PartitionRow.all(view)) {
                    Topic topic = metadata.image().topic(partition.id().topic());
                    if (topic != null && topic.state() == Topic.State.LIVE) {
                        BlockRows.all(view, partition).stream()
                                .map(this::packKey)
                                .forEach(key ->
                                        simulation.check(world.objects.has(key), invariant, key, "of the", this));
                    }
                }
            }
        }
    }

    @Override
    public String toString() {
        return name;
    }
}
