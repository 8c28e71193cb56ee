package io.millrace.amqp.model;

import static io.millrace.testing.Simulation.MILLIS;

import io.millrace.broker.access.AccessImage;
import io.millrace.broker.cluster.LeaderTable;
import io.millrace.broker.metadata.backup.BackupState;
import io.millrace.broker.metadata.exchange.NamespaceSet;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.Formats;
import io.millrace.broker.metadata.image.ShardEntry;
import io.millrace.broker.metadata.image.TopicSet;
import io.millrace.broker.metadata.layout.Layout;
import io.millrace.broker.metadata.quota.QuotaSet;
import io.millrace.broker.metadata.routing.SimulatedReplica;
import io.millrace.broker.queue.QueueDispatch;
import io.millrace.broker.queue.state.FeedMemory;
import io.millrace.storage.index.MemoryPartitionIndex;
import io.millrace.testing.Simulation;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;

/** Two or three brokers with one or two queues, and the faults that can happen to them. */
final class SimulatedCluster {

    private final Simulation simulation;
    private final long laneBytes;
    private final FeedMemory.Limits feedMemory;
    private final List<Integer> brokerIds;
    private final List<ModelQueue> queues = new ArrayList<>();
    private final List<SimulatedBroker> brokers = new ArrayList<>();
    private final List<SimulatedStream> streams = new ArrayList<>();
    private ClusterImage image;

    /** @param laneBytes the size of each lane of a broker's memory */
    SimulatedCluster(Simulation simulation, List<ModelQueue.Usage> usages, boolean isExact, long laneBytes) {
        this.simulation = simulation;
        this.laneBytes = laneBytes;
        // Without memory for reading ahead, even the short queues of the model are read in parts.
        this.feedMemory = simulation.chance(30)
                ? new FeedMemory.Limits(0, 1 << 20, 1, 1 + simulation.below(2))
                : FeedMemory.Limits.ofHeap(1 << 30);
        simulation.log("the feeds have", feedMemory);
        this.brokerIds = simulation.chance(70) ? List.of(1, 2) : List.of(1, 2, 3);
        for (ModelQueue.Usage usage : usages) {
            queues.add(ModelQueue.random(simulation, queues.size() + 1, usage, isExact));
        }
        this.image = newImage();
    }

    void start() {
        brokerIds.forEach(id ->
                brokers.add(new SimulatedBroker(simulation, this, id, laneBytes, any -> new MemoryPartitionIndex())));
        for (ModelQueue queue : queues) {
            queue.create();
            queue.log().depose();
            elect(queue, broker(queue.shard()), 0);
        }
        simulation.run(20 * MILLIS);
    }

    private ClusterImage newImage() {
        TreeMap<Integer, ShardEntry> shards = new TreeMap<>();
        queues.forEach(
                queue -> shards.put(queue.shard(), new ShardEntry(queue.shard(), ShardEntry.Kind.DATA, brokerIds)));
        TopicSet topics = TopicSet.of(
                queues.stream().map(queue -> queue.declared().topic()).toList());
        return new ClusterImage(
                null,
                Formats.NEWEST,
                new TreeMap<>(),
                shards,
                topics,
                List.of(),
                0,
                Formats.NEWEST,
                AccessImage.EMPTY,
                NamespaceSet.ONLY_DEFAULT,
                Layout.INITIAL,
                QuotaSet.EMPTY,
                BackupState.NONE,
                ClusterImage.EMPTY.links(),
                0);
    }

    FeedMemory.Limits feedMemory() {
        return feedMemory;
    }

    ClusterImage image() {
        return image;
    }

    List<ModelQueue> queues() {
        return queues;
    }

    List<SimulatedBroker> brokers() {
        return brokers;
    }

    SimulatedBroker broker(int id) {
        return brokers.get(id - 1);
    }

    SimulatedStream connect(SimulatedBroker client, int server, ModelQueue queue) {
        SimulatedStream stream = new SimulatedStream(simulation, client, broker(server), queue.reference()::disturb);
        streams.add(stream);
        return stream;
    }

    List<SimulatedStream> openStreams() {
        streams.removeIf(stream -> !stream.isOpen());
        return List.copyOf(streams);
    }

    void metadataChanged() {
        queues.forEach(queue -> queue.reference().rulesChanged());
        image = newImage();
        brokers.forEach(SimulatedBroker::metadataChanged);
    }

    /** Ends the term of a queue's leader. A moment later any broker is elected. */
    void changeLeader(ModelQueue queue) {
        queue.reference().disturb();
        queue.log().depose();
        simulation.log(queue, "loses its leader");
        long term = queue.log().term();
        simulation.after(simulation.between(0, 20 * MILLIS), () -> {
            if (queue.log().term() == term) {
                elect(queue, simulation.oneOf(brokers), simulation.chance(80) ? 10 * MILLIS : 500 * MILLIS);
            }
        });
    }

    /** Changes the leader after it has stopped dispatch, as before a planned stop. */
    void transfer(ModelQueue queue) {
        SimulatedReplica leader = queue.log().leader();
        if (leader != null) {
            simulation.log(broker(leader.broker()), "suspends", queue);
            QueueDispatch dispatch = broker(leader.broker()).dispatch();
            var _ = dispatch.suspend(queue.shard());
            simulation.run(20 * MILLIS);
            if (simulation.chance(80)) {
                changeLeader(queue);
            }
            dispatch.resume(queue.shard());
        }
    }

    private void elect(ModelQueue queue, SimulatedBroker leader, long maxNoticeNanos) {
        long term = queue.log().term();
        simulation.log(leader, "leads", queue);
        queue.log().elect(leader.replica(queue));
        for (SimulatedBroker broker : brokers) {
            simulation.after(
                    broker == leader ? 0 : simulation.between(0, maxNoticeNanos),
                    () -> broker.learnLeader(queue, term, leader.id()));
        }
    }

    /** Leaves all queues without a leader, so that the brokers clear their caches. */
    void unload() {
        for (ModelQueue queue : queues) {
            queue.log().depose();
            brokers.forEach(broker -> broker.learnLeader(queue, queue.log().term(), LeaderTable.UNKNOWN));
        }
        simulation.runUntilQuiet();
    }

    /** Kills the process of a broker, and starts another one. */
    void crash(SimulatedBroker broker) {
        simulation.log(broker, "crashes");
        broker.kill();
        openStreams().stream().filter(stream -> stream.connects(broker)).forEach(SimulatedStream::disconnect);
        for (ModelQueue queue : queues) {
            if (queue.log().leader() == broker.replica(queue)) {
                changeLeader(queue);
            }
        }
        SimulatedBroker next = new SimulatedBroker(
                simulation,
                this,
                broker.id(),
                laneBytes,
                queue -> broker.replica(queue).recoveredIndex());
        brokers.set(broker.id() - 1, next);
        for (ModelQueue queue : queues) {
            SimulatedReplica leader = queue.log().leader();
            if (leader != null) {
                next.learnLeader(queue, queue.log().term(), leader.broker());
            }
        }
    }
}
