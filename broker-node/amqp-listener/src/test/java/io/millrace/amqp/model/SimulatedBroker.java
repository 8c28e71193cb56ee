package io.millrace.amqp.model;

import static io.millrace.testing.Simulation.MICROS;

import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.millrace.amqp.queue.AmqpQueue;
import io.millrace.amqp.queue.QueueLeader;
import io.millrace.broker.access.Caller;
import io.millrace.broker.admission.Admission;
import io.millrace.broker.admission.Lane;
import io.millrace.broker.cluster.LeaderTable;
import io.millrace.broker.coordinator.CoordinatorThread;
import io.millrace.broker.coordinator.LocalShards;
import io.millrace.broker.forward.WorkRelays;
import io.millrace.broker.leader.Retry;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.metadata.routing.Router;
import io.millrace.broker.metadata.routing.Routes;
import io.millrace.broker.metadata.routing.SimulatedReplica;
import io.millrace.broker.queue.QueueDispatch;
import io.millrace.broker.queue.source.RecordLoader;
import io.millrace.broker.queue.worker.SendWindow;
import io.millrace.broker.queue.worker.WorkerListener;
import io.millrace.broker.queue.worker.WorkerOptions;
import io.millrace.broker.rpc.queue.WorkStreams;
import io.millrace.replication.ShardListener;
import io.millrace.replication.shard.Shard;
import io.millrace.storage.index.MemoryPartitionIndex;
import io.millrace.testing.SimulatedThread;
import io.millrace.testing.Simulation;
import io.millrace.time.Time;
import io.millrace.v1.WorkRequest;
import io.millrace.v1.WorkResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** One process of a broker: the real delivery code, on simulated threads. */
final class SimulatedBroker {
    private final Simulation simulation;
    private final SimulatedCluster cluster;
    private final int id;
    private final Admission admission;
    private final List<SimulatedReplica> replicas = new ArrayList<>();
    private final LeaderTable leaders = new LeaderTable();
    private final LocalShards shards =
            new LocalShards(() -> replicas.stream().map(SimulatedReplica::shard).toList());
    private final Partitions partitions;
    private final QueueDispatch dispatch;
    private final WorkStreams streams;

    /** The leader table would call these in an order that differs between runs. */
    private final List<Runnable> leaderListeners = new ArrayList<>();

    private boolean isAlive = true;

    SimulatedBroker(
            Simulation simulation,
            SimulatedCluster cluster,
            int id,
            long laneBytes,
            Function<ModelQueue, MemoryPartitionIndex> indexes) {
        this.simulation = simulation;
        this.cluster = cluster;
        this.id = id;
        this.admission = new Admission(2 * laneBytes, 2 * laneBytes, Duration.ofSeconds(30));
        cluster.queues()
                .forEach(queue -> replicas.add(new SimulatedReplica(
                        simulation, queue.log(), id, indexes.apply(queue), ShardListener.NONE, this::checkReadGrant)));
        Routes routes = Routes.inCluster(
                id, number -> shard(number).leadership(), leaders, cluster::image, () -> true, () -> false);
        this.partitions = new Partitions(cluster::image, this::shard, routes);
        RecordLoader loader =
                new RecordLoader(admission, read -> newThread(2_000 * MICROS).execute(read), Runnable::run);
        Time time = Time.of(simulation::instant, simulation::nanos);
        this.dispatch = QueueDispatch.start(
                partitions,
                new CoordinatorThread(newThread(300 * MICROS), time, simulation::nanos),
                shards,
                loader,
                (parent, queue, child) -> new CompletableFuture<>(),
                cluster.feedMemory());
        this.streams = new WorkStreams(id, partitions, dispatch, loader);
    }

    private Shard shard(int number) {
        return replicas.get(number - 1).shard();
    }

    int id() {
        return id;
    }

    SimulatedReplica replica(ModelQueue queue) {
        return replicas.get(queue.shard() - 1);
    }

    QueueDispatch dispatch() {
        return dispatch;
    }

    boolean isAlive() {
        return isAlive;
    }

    void kill() {
        isAlive = false;
    }

    SimulatedThread newThread(long maxDelayNanos) {
        return new SimulatedThread(simulation, maxDelayNanos, this::isAlive);
    }

    SendWindow newWindow() {
        return new SendWindow(admission, Caller.BROKER, why -> {});
    }

    StreamObserver<WorkRequest> accept(ServerCallStreamObserver<WorkResponse> responses) {
        return streams.accept(responses);
    }

    void metadataChanged() {
        shards.changed();
    }

    void learnLeader(ModelQueue queue, long term, int leader) {
        if (isAlive) {
            replica(queue).follow(term);
            leaders.announced(queue.shard(), term, leader);
            shards.changed();
            List.copyOf(leaderListeners).forEach(Runnable::run);
        }
    }

    void checkReadGrant() {
        simulation.check(admission.usedBytes(Lane.QUEUE_READ) > 0, Invariant.MEMORY, this, "reads without a grant");
    }

    void checkMemoryIsFree() {
        for (Lane lane : Lane.values()) {
            long used = admission.usedBytes(lane);
            simulation.check(
                    used == 0 && admission.waiting(lane) == 0, Invariant.MEMORY, this, "keeps", used, "bytes of", lane);
        }
    }

    /** Returns the way from this broker to the leader of a queue. */
    QueueLeader route(ModelQueue queue) {
        return new QueueLeader() {
            @Override
            public int leader() {
                return hasLeader() ? partitions.leader(queue.shard()).broker() : id;
            }

            @Override
            public boolean hasLeader() {
                return partitions.leader(queue.shard()).broker() != LeaderTable.UNKNOWN;
            }

            @Override
            public void listen(Runnable listener) {
                leaderListeners.add(listener);
            }

            @Override
            public void unlisten(Runnable listener) {
                leaderListeners.remove(listener);
            }

            @Override
            public Retry retry() {
                return Router.standalone(() -> ClusterImage.EMPTY, simulation::nanos)
                        .retry(queue.shard());
            }

            @Override
            public AmqpQueue current(AmqpQueue known) {
                return queue.declared();
            }

            @Override
            public boolean exists() {
                return !queue.declared().entry().isDeleted();
            }

            @Override
            public QueueDispatch.Session join(int leader, UUID worker, WorkerOptions options, WorkerListener listener) {
                simulation.log(SimulatedBroker.this, "joins", queue, "at broker", leader);
                return leader == id
                        ? dispatch.join(Caller.BROKER, queue.name(), worker, options, listener)
                        : WorkRelays.join(
                                id,
                                leader,
                                cluster.connect(SimulatedBroker.this, leader, queue),
                                queue.name(),
                                worker,
                                options,
                                listener);
            }
        };
    }

    @Override
    public String toString() {
        return "broker " + id;
    }
}
