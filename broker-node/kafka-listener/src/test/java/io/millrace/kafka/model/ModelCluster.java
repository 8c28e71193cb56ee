package io.millrace.kafka.model;

import static io.millrace.kafka.model.ModelTopic.INPUT;
import static io.millrace.kafka.model.ModelTopic.NEW_OUTPUT;
import static io.millrace.kafka.model.ModelTopic.OUTPUT;
import static io.millrace.kafka.model.ModelTopic.SCRATCH;
import static io.millrace.testing.Simulation.MILLIS;
import static io.millrace.testing.Simulation.SECONDS;

import com.google.common.collect.Maps;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.ClusterImage.Outcome;
import io.millrace.broker.metadata.image.Formats;
import io.millrace.broker.metadata.image.ShardEntry;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.image.TopicSet;
import io.millrace.broker.metadata.routing.SimulatedNetwork;
import io.millrace.broker.metadata.routing.SimulatedReplica;
import io.millrace.broker.metadata.routing.SimulatedShard;
import io.millrace.broker.metadata.routing.SimulatedShard.WriteFaults;
import io.millrace.broker.name.Namespace;
import io.millrace.replication.PartitionStatus;
import io.millrace.replication.ShardListener;
import io.millrace.replication.apply.ShardMachine;
import io.millrace.replication.shard.Shard;
import io.millrace.replication.state.ShardCommand;
import io.millrace.replication.state.row.Slots;
import io.millrace.replication.state.row.TransactionRows;
import io.millrace.replication.state.transaction.ProducerEpoch;
import io.millrace.replication.state.transaction.Transaction;
import io.millrace.storage.index.MemoryPartitionIndex;
import io.millrace.testing.Simulation;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.IntFunction;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;

/** Three brokers and three shards, and their faults. A shard always has a leader, but brokers learn of it late. */
final class ModelCluster implements AutoCloseable {
    /** The IDs of the brokers, and those of the shards. */
    static final List<Integer> IDS = List.of(1, 2, 3);

    /** This transactional ID soon runs out of epochs. */
    private static final Transaction OLD =
            Transaction.unused("a").withProducer(new ProducerEpoch(1, (short) 32_760), ProducerEpoch.NONE, 1);

    final SimulatedNetwork network;

    private final Simulation simulation;
    private final List<SimulatedShard> shards = new ArrayList<>();
    private final List<ModelBroker> brokers = new ArrayList<>();
    private final List<ClusterImage> images = new ArrayList<>();
    private long nextProducerId = 100;
    private boolean isCalm = true;

    ModelCluster(Simulation simulation) {
        this.simulation = simulation;
        this.network = new SimulatedNetwork(simulation);
    }

    void start(SimulatedShard.Observer observer) {
        publish(INPUT.entry(), OUTPUT.entry(), SCRATCH.entry());
        publish(INPUT.entry(), OUTPUT.entry(), SCRATCH.entry(), NEW_OUTPUT.entryIn(INPUT.shard));
        publish(INPUT.entry(), OUTPUT.entry(), SCRATCH.entry(), NEW_OUTPUT.entry());
        IDS.forEach(id -> shards.add(new SimulatedShard(simulation, id, observer)));
        for (ModelTopic topic : ModelTopic.values()) {
            shards.get(topic.shard - 1)
                    .initialize(List.of(new ShardCommand.CreatePartitions(
                            List.of(new ShardCommand.NewPartition(topic.partition(), 0, 0)))));
        }
        IDS.forEach(id -> brokers.add(newProcess(id, image(), shard -> new MemoryPartitionIndex())));
        IDS.forEach(this::elect);
        simulation.run(MILLIS);
    }

    private void publish(Topic... topics) {
        ClusterImage last = images.isEmpty() ? formed() : image();
        ClusterImage next = last.next().topics(TopicSet.of(List.of(topics))).build();
        images.add(next);
        brokers.forEach(broker -> simulation.after(noticeNanos(), () -> broker.learnMetadata(next)));
    }

    private static ClusterImage formed() {
        return ((Outcome.Changed) ClusterImage.EMPTY.raiseFormats(Formats.NEWEST))
                .image()
                .next()
                .shards(new TreeMap<>(Maps.toMap(IDS, id -> new ShardEntry(id, ShardEntry.Kind.DATA, IDS))))
                .slots(IntStream.range(0, Slots.COUNT)
                        .mapToObj(slot -> IDS.get(slot % IDS.size()))
                        .toList())
                .build();
    }

    private ModelBroker newProcess(int id, ClusterImage known, IntFunction<MemoryPartitionIndex> indexes) {
        List<SimulatedReplica> replicas = shards.stream()
                .map(shard -> new SimulatedReplica(
                        simulation, shard, id, indexes.apply(shard.id()), ShardListener.NONE, () -> {}))
                .toList();
        ModelBroker broker = new ModelBroker(simulation, this, id, replicas);
        broker.learnMetadata(known);
        Shard home = broker.shard(home(OLD.id()));
        if (home.transactions().describe(OLD.id()) == null) {
            ((ShardMachine) home.machine()).amend(rows -> TransactionRows.put(rows, OLD));
        }
        return broker;
    }

    ClusterImage image() {
        return images.get(images.size() - 1);
    }

    boolean exists(ModelTopic topic) {
        return image().topic(topic.partition().topic()) != null;
    }

    /** Returns the home shard of a group or a transactional ID. */
    int home(String name) {
        return image().homeShard(Namespace.DEFAULT.qualify(name));
    }

    long takeProducerIds(int count) {
        nextProducerId += count;
        return nextProducerId - count;
    }

    /** Returns the replica that has all committed entries of a shard. */
    SimulatedReplica leader(int shard) {
        return Objects.requireNonNull(shards.get(shard - 1).leader());
    }

    Shard shard(ModelTopic topic) {
        return leader(topic.shard).shard();
    }

    PartitionStatus status(ModelTopic topic) {
        return Objects.requireNonNull(shard(topic).partition(topic.partition()));
    }

    /** Returns one of the brokers that believe that they lead a shard, in most cases the one that does. */
    ModelBroker anyLeader(int shard) {
        return simulation.chance(70)
                ? brokers.get(leader(shard).broker() - 1)
                : simulation.oneOf(brokers.stream()
                        .filter(broker -> broker.shard(shard).leadership().leading())
                        .toList());
    }

    /** Commits a command at once. */
    void execute(int shard, ShardCommand<?> command) {
        leader(shard).immediately(led -> led.execute(command, Long.MAX_VALUE).join());
    }

    void beginFaults() {
        isCalm = false;
        network.setFaultPercent(simulation.below(3));
        network.setRepeatPercent(20);
        shards.forEach(
                shard -> shard.inject(new WriteFaults(simulation.below(4), simulation.below(4), simulation.below(2))));
    }

    void endFaults() {
        isCalm = true;
        network.setFaultPercent(0);
        network.setRepeatPercent(0);
        shards.forEach(shard -> shard.inject(WriteFaults.NONE));
    }

    boolean isCalm() {
        return isCalm;
    }

    /** Returns a delay that lasts for several transactions, with some probability, or else zero. */
    long stallNanos(int percent) {
        return !isCalm && simulation.chance(percent) ? simulation.between(0, 400 * MILLIS) : 0;
    }

    private long noticeNanos() {
        return isCalm ? 0 : simulation.between(0, simulation.chance(50) ? 20 * MILLIS : 2 * SECONDS);
    }

    /** Elects any broker. The former leader keeps running until it learns of that. */
    void elect(int shard) {
        changeLeader(shard, simulation.oneOf(brokers), broker -> noticeNanos());
    }

    /** Elects a broker. All brokers learn of that at once. */
    void transfer(int shard, int leader) {
        changeLeader(shard, brokers.get(leader - 1), broker -> 0);
    }

    /** Elects another broker. Only the former leader learns of that late. */
    void depose(int shard) {
        int former = leader(shard).broker();
        long unawareNanos = simulation.between(400 * MILLIS, SECONDS);
        changeLeader(
                shard,
                simulation.oneOf(
                        brokers.stream().filter(broker -> broker.id != former).toList()),
                broker -> broker.id == former ? unawareNanos : 0);
    }

    private void changeLeader(int id, ModelBroker leader, ToLongFunction<ModelBroker> noticeNanos) {
        SimulatedShard shard = shards.get(id - 1);
        simulation.log("broker", leader.id, "leads", shard);
        shard.depose();
        shard.elect(leader.replica(id));
        long term = shard.term();
        for (ModelBroker broker : brokers) {
            simulation.after(
                    broker == leader ? 0 : noticeNanos.applyAsLong(broker),
                    () -> broker.learnLeader(id, term, leader.id));
        }
    }

    /** Replaces the process of a broker. The next one begins with any earlier metadata. */
    void crash(int id) {
        simulation.log("broker", id, "crashes");
        ModelBroker crashed = brokers.get(id - 1);
        crashed.node.crash();
        ModelBroker next = newProcess(
                id, simulation.oneOf(images), shard -> crashed.replica(shard).recoveredIndex());
        brokers.set(id - 1, next);
        simulation.after(noticeNanos(), () -> next.learnMetadata(image()));
        for (SimulatedShard shard : shards) {
            int leader = leader(shard.id()).broker();
            if (leader == id) {
                elect(shard.id());
            } else {
                next.learnLeader(shard.id(), shard.term(), leader);
            }
        }
    }

    void deleteScratch() {
        execute(
                SCRATCH.shard,
                new ShardCommand.DropPartitions(SCRATCH.partition().topic()));
        publish(INPUT.entry(), OUTPUT.entry(), NEW_OUTPUT.entry());
    }

    @Override
    public void close() {
        network.close();
    }
}
