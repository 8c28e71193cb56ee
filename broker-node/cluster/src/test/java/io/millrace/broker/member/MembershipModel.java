package io.millrace.broker.member;

import static io.millrace.testing.Simulation.MILLIS;
import static io.millrace.testing.Simulation.SECONDS;
import static java.util.Objects.requireNonNull;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import io.millrace.broker.cluster.Address;
import io.millrace.broker.cluster.Formation;
import io.millrace.broker.cluster.Peer;
import io.millrace.broker.config.BrokerConfig;
import io.millrace.broker.metadata.image.BrokerEntry;
import io.millrace.broker.metadata.routing.SimulatedNetwork;
import io.millrace.testing.Simulation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * Forms a cluster of one or three seeds and three further brokers, while processes crash, lose their disks, get new
 * addresses, are cut off, and lose calls. It checks each {@link Invariant}.
 *
 * <p>The operator follows the manual. A majority of the voters keeps its disks. One seed is marked with
 * {@code cluster init} until the cluster exists. Later an empty seed is marked only by mistake, and only if a member can
 * call it during the form delay.
 */
final class MembershipModel {
    private static final Duration FORM_DELAY = Duration.ofSeconds(3);
    private static final int ACTIONS = 30;
    private static final int RECOVERY_SECONDS = 30;

    /** Longer than the network delays a registration, and the leader then checks it. */
    private static final long LONGEST_CALL_NANOS = 11 * SECONDS;

    final Simulation simulation;
    final SimulatedNetwork network;
    private final List<Machine> machines = new ArrayList<>();
    private final List<Machine> seeds;
    private final Machine firstMarked;
    private final Map<Integer, ModelBroker> running = new TreeMap<>();
    private @Nullable ModelRaft raft;
    private int incarnations;
    private boolean hasLostDiskWhileForming;

    /** What remains of a broker between its processes. */
    private final class Machine {
        final int id;
        int port;
        ModelDisk disk = newDisk();
        boolean hasMoved;
        boolean hasLostDisk;

        Machine(int id) {
            this.id = id;
            port = id;
        }

        Peer peer() {
            return new Peer(id, disk.incarnation, "host", port, port, port);
        }
    }

    MembershipModel(long seed) {
        simulation = new Simulation(seed);
        network = new SimulatedNetwork(simulation);
        int seedCount = simulation.chance(50) ? 1 : 3;
        IntStream.rangeClosed(1, seedCount + 3).forEach(id -> machines.add(new Machine(id)));
        seeds = List.copyOf(machines.subList(0, seedCount));
        firstMarked = simulation.oneOf(seeds);
    }

    /** Returns the first violation with the trace that led to it, or an empty text. */
    static String failure(long seed) {
        MembershipModel model = new MembershipModel(seed);
        try {
            model.run();
            return "";
        } catch (AssertionError e) {
            return e.getMessage() + "\n" + model.simulation.trace().replaceAll("(?m)^.* model/Call .*\n", "");
        }
    }

    void run() {
        Logger logger = (Logger) LoggerFactory.getLogger(MembershipModel.class.getPackageName());
        logger.setLevel(Level.OFF);
        try (network) {
            network.setFaultPercent(simulation.oneOf(List.of(0, 3, 10, 20)));
            stepRaft(simulation.chance(50));
            startAll();
            for (int i = 0; i < ACTIONS; i++) {
                simulation.run(simulation.between(1, 2 * SECONDS));
                act(simulation.oneOf(machines));
            }
            recover();
        } finally {
            logger.setLevel(null);
        }
    }

    private void stepRaft(boolean drainsSeeds) {
        if (raft != null) {
            raft.step(broker -> !drainsSeeds || broker.broker() > seeds.size());
        }
        simulation.after(200 * MILLIS, () -> stepRaft(drainsSeeds));
    }

    private void act(Machine machine) {
        switch (simulation.below(12)) {
            case 0, 1, 2 -> start(machine);
            case 3, 4 -> {
                startAll();
                running().forEach(broker -> broker.setCutOff(false));
                simulation.run(simulation.between(1, 10 * SECONDS));
            }
            case 5 -> crash(machine);
            case 6 -> machines.stream().filter(any -> simulation.chance(80)).forEach(this::crash);
            case 7 -> replaceDisks(List.of(machine));
            case 8 -> replaceDisks(seeds);
            case 9 -> {
                if (simulation.chance(50)) {
                    move(machine);
                }
            }
            default ->
                Optional.ofNullable(running.get(machine.id)).ifPresent(broker -> {
                    simulation.log("broker", machine.id, broker.isUp() ? "is cut off" : "is connected again");
                    broker.setCutOff(broker.isUp());
                });
        }
    }

    private void startAll() {
        machines.forEach(this::start);
    }

    private void start(Machine machine) {
        start(machine, seeds);
    }

    private void start(Machine machine, List<Machine> listed) {
        if (running.containsKey(machine.id)) {
            return;
        }
        boolean hasCluster = machines.stream().anyMatch(other -> other.disk.formation() != null);
        boolean mayFormAgain = hasCluster && listed.contains(machine) && machine.disk.formation() == null;
        boolean willBeCalled = seeds.contains(machine)
                && !machine.hasMoved
                && running().stream().anyMatch(ModelBroker::isGreeting);
        boolean isMistaken = mayFormAgain && willBeCalled && simulation.chance(50);
        machine.disk.isMarked = isMistaken || (!hasCluster && machine == firstMarked);
        List<Address> addresses =
                listed.stream().map(seed -> seed.peer().address()).toList();
        simulation.log(
                "starting", machine.peer(), "with the seeds", addresses, machine.disk.isMarked ? "and a marker" : "");
        int port = machine.port;
        BrokerConfig.Peers config =
                new BrokerConfig.Peers(addresses, List.of(), FORM_DELAY, "host", "", port, port, port);
        running.put(machine.id, new ModelBroker(this, machine.peer(), machine.disk, config));
        if (isMistaken) {
            simulation.run(FORM_DELAY.toNanos());
            machine.disk.isMarked = false;
        }
    }

    private void crash(Machine machine) {
        ModelBroker broker = running.remove(machine.id);
        if (broker != null) {
            simulation.log("broker", machine.id, "crashes");
            broker.crash();
        }
    }

    /** The new address may be one that another broker has had. */
    private void move(Machine machine) {
        crash(machine);
        machine.port = simulation.oneOf(IntStream.rangeClosed(1, machines.size() + 3)
                .filter(port -> machines.stream().noneMatch(other -> other.port == port))
                .boxed()
                .toList());
        machine.hasMoved = true;
        start(machine);
    }

    private void replaceDisks(List<Machine> lost) {
        lost.forEach(this::crash);
        // The metadata cannot order two unregistered directories of a broker, so a call of the first must not outlast
        // it.
        if (lost.stream().anyMatch(one -> one.disk.formation() != null && !raft().isRegistered(one.peer()))) {
            simulation.run(LONGEST_CALL_NANOS);
        }
        for (Machine machine : lost) {
            boolean isSafe = hasHadLeader()
                    ? raft().hasMajority(voter -> voter.broker() != machine.id && hasDisk(voter))
                    : !hasLostDiskWhileForming && seeds.size() > 1;
            if (isSafe) {
                simulation.log("broker", machine.id, "loses its disk");
                hasLostDiskWhileForming |= !hasHadLeader();
                machine.hasLostDisk = true;
                machine.disk = newDisk();
            }
        }
        lost.forEach(this::start);
    }

    private boolean hasDisk(Peer voter) {
        return machines.get(voter.broker() - 1).peer().isSame(voter);
    }

    private ModelDisk newDisk() {
        return new ModelDisk(++incarnations, this::joined);
    }

    private void joined(Formation formation) {
        simulation.log("a broker stores cluster", formation.clusterId());
        for (Machine other : machines) {
            Formation stored = other.disk.formation();
            simulation.check(
                    stored == null || stored.equals(formation),
                    Invariant.ONE_CLUSTER,
                    "broker",
                    other.id,
                    "has another cluster");
        }
        if (raft == null || !raft.formation.equals(formation)) {
            raft = new ModelRaft(this, formation);
        }
    }

    /** Ends the faults. The operator intervenes only where the manual requires it. */
    private void recover() {
        simulation.log("the faults end");
        network.setFaultPercent(0);
        running().forEach(broker -> broker.setCutOff(false));
        startAll();
        boolean areSeedsOutdated = seeds.stream().anyMatch(seed -> seed.hasMoved);
        boolean hasLostContact = machines.stream().anyMatch(one -> one.hasMoved)
                && seeds.stream().anyMatch(seed -> seed.hasLostDisk);
        if (!awaitComplete() && (areSeedsOutdated || hasLostDiskWhileForming)) {
            restartUnregistered(seeds);
        }
        if (!awaitComplete() && hasLostContact) {
            restartUnregistered(machines);
        }
        simulation.check(awaitComplete(), Invariant.COMPLETE, flaw());
        simulation.run(1);
    }

    private void restartUnregistered(List<Machine> listed) {
        List<Machine> unregistered = machines.stream()
                .filter(machine -> !requireNonNull(running.get(machine.id)).isRegistered())
                .toList();
        unregistered.forEach(this::crash);
        unregistered.forEach(machine -> start(machine, listed));
    }

    private boolean awaitComplete() {
        for (int i = 0; i < RECOVERY_SECONDS && !flaw().isEmpty(); i++) {
            simulation.run(SECONDS);
        }
        return flaw().isEmpty();
    }

    private String flaw() {
        for (ModelBroker broker : running()) {
            if (!broker.isRegistered()) {
                return "broker " + broker.id + " is not registered";
            }
            BrokerEntry entry = raft().image().brokers().get(broker.id);
            if (entry == null || !broker.peer.equals(entry.peer())) {
                return "the metadata lacks " + broker.peer;
            }
            if (!broker.isCurrent()
                    || broker.view.image().version() != raft().image().version()) {
                return "broker " + broker.id + " lacks the metadata";
            }
            if (running().stream().anyMatch(other -> broker.reached(other.id) == null)) {
                return "broker " + broker.id + " lacks an address";
            }
        }
        return "";
    }

    private boolean hasHadLeader() {
        return raft != null && raft.hasHadLeader();
    }

    ModelRaft raft() {
        return requireNonNull(raft);
    }

    List<ModelBroker> running() {
        return List.copyOf(running.values());
    }

    /** Returns the process that listens at an address, or null. */
    @Nullable
    ModelBroker at(Address address) {
        for (ModelBroker broker : running.values()) {
            if (broker.peer.clusterPort() == address.port()) {
                return broker;
            }
        }
        return null;
    }
}
