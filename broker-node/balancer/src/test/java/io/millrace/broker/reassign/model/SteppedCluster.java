package io.millrace.broker.reassign.model;

import io.millrace.broker.cluster.LeaderTable;
import io.millrace.broker.metadata.replica.SimulatedMetadata;
import io.millrace.broker.metadata.routing.SimulatedNetwork;
import io.millrace.broker.ops.Metrics;
import io.millrace.replication.state.CommandResult;
import io.millrace.replication.write.SteppedShard;
import io.millrace.testing.ManualTime;
import io.millrace.testing.Simulation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Three brokers on a {@link SimulatedNetwork}, with elections and crashes. Its shards advance in ticks, and have two entries
 * in flight, so that requests queue behind a fence or a change of the write mode.
 */
public final class SteppedCluster implements AutoCloseable {
    private static final int BROKERS = 3;
    private static final long MAX_DEPOSED_NANOS = 8 * Simulation.SECONDS;

    public final SimulatedNetwork network;
    public final SimulatedMetadata metadata;
    public final Metrics metrics = new Metrics();

    private final Simulation simulation;
    private final BrokerLog log;
    private final Observer observer;
    private final List<SteppedBroker> brokers = new ArrayList<>();

    // These lists have an element for each data shard.
    private final List<SteppedShard> shards = new ArrayList<>();
    private final List<SteppedBroker> leaders = new ArrayList<>();
    private final List<ManualTime> clocks = new ArrayList<>();

    /** What a model adds to the cluster. */
    public interface Observer {
        /** Starts the coordinators of a new process. */
        void started(SteppedBroker broker);

        /** Follows an election that a replica has won which has only the stored rows. */
        default void reopened(int shard) {}

        default void applied(CommandResult result) {}
    }

    public SteppedCluster(Simulation simulation, int dataShards, Observer observer) {
        this.simulation = simulation;
        this.observer = observer;
        log = new BrokerLog(simulation);
        network = new SimulatedNetwork(simulation);
        metadata = new SimulatedMetadata(simulation, network);
        metadata.form(BROKERS, dataShards);
        for (int id = 1; id <= dataShards; id++) {
            clocks.add(new ManualTime());
            clock(id).advance(Duration.ofMillis(simulation.below(3_000)));
            shards.add(new SteppedShard(id, clock(id), observer::applied));
            shard(id).lead(0);
        }
    }

    /** Starts the brokers, and elects the first leaders. */
    public void start() {
        for (int id = 1; id <= BROKERS; id++) {
            brokers.add(new SteppedBroker(id, simulation, metadata, metrics));
        }
        for (SteppedShard shard : shards) {
            leaders.add(anyBroker());
            leader(shard.shard.id()).lead(shard);
        }
        brokers.forEach(this::join);
        electController();
    }

    private void join(SteppedBroker broker) {
        announceTo(broker.leaders);
        observer.started(broker);
    }

    /** Enters the current leaders of the data shards in a table. */
    public void announceTo(LeaderTable table) {
        for (int id = 1; id <= shards.size(); id++) {
            table.announced(
                    id, shard(id).shard.leadership().term(), leader(id).member.id());
        }
    }

    /** Sets the probability of each fault of a call or of a change of the metadata. */
    public void setFaultPercent(int percent) {
        network.setFaultPercent(percent);
        metadata.setFaultPercent(percent);
    }

    /** Lets time pass. Then each shard may propose an entry, and may apply one. */
    public void tick(Duration duration) {
        clocks.forEach(clock -> clock.advance(duration));
        brokers.forEach(SteppedBroker::followMetadata);
        simulation.run(duration.toNanos());
        for (SteppedShard shard : shards) {
            if (simulation.chance(90)) {
                shard.propose();
            }
            if (simulation.chance(70)) {
                shard.apply();
            }
        }
    }

    /** Elects any broker as the leader of the metadata. */
    public void electController() {
        metadata.elect(anyBroker().member.id());
    }

    /** Elects any broker as the leader of a data shard. The former leader may learn of that late. */
    public void elect(int id, int skippedTerms) {
        elect(id, anyBroker(), skippedTerms, simulation.chance(50) ? 0 : simulation.between(0, MAX_DEPOSED_NANOS));
    }

    /** @param deposedNanos for how long the former leader believes that it leads */
    public void elect(int id, SteppedBroker next, int skippedTerms, long deposedNanos) {
        simulation.log("broker", next.member.id(), "leads shard", id);
        SteppedShard replica = shard(id);
        replica.elect(simulation.below(3));
        SteppedBroker former = leaders.set(id - 1, next);
        if (!former.equals(next)) {
            shards.set(id - 1, replica.successor());
            observer.reopened(id);
            simulation.after(deposedNanos, () -> {
                replica.stepDown();
                former.shards.changed();
            });
        }
        shard(id).lead(skippedTerms);
        next.lead(shard(id));
        long term = shard(id).shard.leadership().term();
        for (SteppedBroker broker : brokers) {
            boolean isLate = !broker.equals(next) && (broker.equals(former) || simulation.chance(20));
            simulation.after(isLate ? deposedNanos : 0, () -> broker.leaders.announced(id, term, next.member.id()));
        }
    }

    /** Crashes any broker, starts it again, and elects leaders for its shards. */
    public void restart() {
        SteppedBroker crashed = anyBroker();
        int id = crashed.member.id();
        simulation.log("broker", id, "restarts");
        brokers.set(id - 1, new SteppedBroker(id, simulation, metadata, metrics));
        join(broker(id));
        while (leaders.contains(crashed)) {
            elect(leaders.indexOf(crashed) + 1, 0);
        }
        if (metadata.leader().id() == id) {
            electController();
        }
    }

    public SteppedBroker broker(int id) {
        return brokers.get(id - 1);
    }

    public SteppedBroker anyBroker() {
        return simulation.oneOf(brokers);
    }

    public SteppedBroker leader(int shard) {
        return leaders.get(shard - 1);
    }

    /** Returns the replica that can commit. */
    public SteppedShard shard(int id) {
        return shards.get(id - 1);
    }

    ManualTime clock(int shard) {
        return clocks.get(shard - 1);
    }

    @Override
    public void close() {
        try (log;
                metrics) {
            network.close();
        }
    }
}
