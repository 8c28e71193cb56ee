package io.millrace.amqp.model;

import static io.millrace.testing.Simulation.MILLIS;
import static io.millrace.testing.Simulation.SECONDS;

import io.millrace.amqp.model.ModelQueue.Usage;
import io.millrace.broker.access.Caller;
import io.millrace.broker.metadata.routing.SimulatedReplica;
import io.millrace.broker.metadata.routing.SimulatedShard.WriteFaults;
import io.millrace.broker.queue.QueueDispatch;
import io.millrace.replication.state.queue.QueueChange;
import io.millrace.testing.Simulation;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;

/** The run of one seed: rounds of overlapping actions and faults, each followed by a rest. Then the queues are emptied, or one is deleted. */
final class Scenario {

    private static final int ACTIONS = 25;

    /** Longer than any delay of a write or a stream. */
    private static final long DELAY_NANOS = 3 * SECONDS;

    /** Longer than a lease. */
    private static final long RECOVERY_NANOS = 17 * SECONDS;

    /** A lane of this size admits one grant of each size class at a time, and has no room for a cache. */
    private static final int SCARCE_BYTES = 512;

    private enum Hazard {
        REFUSED_WRITES,
        UNKNOWN_WRITES,
        SLOW_WRITES,
        LATE_STREAMS,
        BROKEN_STREAMS,
        ELECTIONS,
        TRANSFERS,
        CRASHES
    }

    private final Simulation simulation;
    private final SimulatedCluster cluster;
    private final List<Hazard> hazards;
    private final int largePercent;
    private final int settlePercent;
    private final int rulePercent;
    private final List<ModelClient> clients = new ArrayList<>();

    /** Includes the closed ones. */
    private final List<ModelChannel> channels = new ArrayList<>();

    private final List<Request> requests = new ArrayList<>();
    private int workers;

    private record Request(SimulatedBroker broker, String name, CompletableFuture<?> answer) {}

    /** A race that random actions rarely cause: a new leader finds the lease of a message, but none of an earlier one. */
    static final class OvertakenLease {
        private OvertakenLease() {}

        static String failure(long seed) {
            return Scenario.failure(seed, Scenario::playOvertakenLease);
        }
    }

    private Scenario(Simulation simulation) {
        this.simulation = simulation;
        int hazardPercent = simulation.oneOf(List.of(0, 25, 60));
        this.hazards = Stream.of(Hazard.values())
                .filter(any -> simulation.chance(hazardPercent))
                .toList();
        this.largePercent = simulation.chance(10) ? 50 : 0;
        this.settlePercent = simulation.oneOf(List.of(35, 60, 85));
        this.rulePercent = simulation.chance(45) ? 25 : 0;
        // Queues that an old release has declared keep their scaled priorities.
        boolean isExact = simulation.chance(65) || simulation.oneOf(List.of(false, true));
        List<Usage> usages = new ArrayList<>();
        usages.add(simulation.oneOf(
                List.of(Usage.COMPETING, Usage.COMPETING, Usage.LONE, isExact ? Usage.SINGLE_ACTIVE : Usage.LONE)));
        if (largePercent > 0 || simulation.chance(35)) {
            usages.add(simulation.oneOf(List.of(Usage.COMPETING, Usage.KEYED)));
        }
        simulation.log("the faults are", hazards);
        this.cluster = new SimulatedCluster(
                simulation, usages, isExact, largePercent > 0 || simulation.chance(20) ? SCARCE_BYTES : 8 << 20);
    }

    /** Runs a seed. A failure has the trace of the run in its message. */
    static Simulation run(long seed) {
        return run(seed, Scenario::play);
    }

    private static Simulation run(long seed, Consumer<Scenario> script) {
        Simulation simulation = new Simulation(seed);
        try {
            LogCapture.during(simulation, () -> script.accept(new Scenario(simulation)));
        } catch (AssertionError | RuntimeException e) {
            throw new AssertionError(e.getMessage() + "\n" + simulation.trace(), e);
        }
        return simulation;
    }

    /** Runs a seed, and returns the message of its failure; empty: it passes. */
    static String failure(long seed) {
        return failure(seed, Scenario::play);
    }

    private static String failure(long seed, Consumer<Scenario> script) {
        try {
            var _ = run(seed, script);
            return "";
        } catch (AssertionError e) {
            return String.valueOf(e.getMessage());
        }
    }

    /** Returns a failure without its trace. */
    static String summary(String failure) {
        return failure.lines().findFirst().orElse("");
    }

    private void play() {
        cluster.start();
        for (int rounds = simulation.chance(85) ? 1 : 3; rounds > 0; rounds--) {
            WriteFaults faults = new WriteFaults(
                    percent(Hazard.REFUSED_WRITES, 20),
                    percent(Hazard.UNKNOWN_WRITES, 5),
                    percent(Hazard.SLOW_WRITES, 5));
            for (ModelQueue queue : cluster.queues()) {
                queue.log().inject(faults);
                if (simulation.chance(50 + largePercent)) {
                    publish(queue);
                }
                if (queue.checker().consumers().isEmpty() && simulation.chance(85)) {
                    consume(queue);
                }
            }
            simulation.run(simulation.between(0, 40 * MILLIS));
            for (int i = 0; i < ACTIONS; i++) {
                act(simulation.oneOf(cluster.queues()));
                simulation.run(simulation.between(0, simulation.oneOf(List.of(0, 1, 4, 10, 150)) * MILLIS));
            }
            rest();
            probe(simulation.oneOf(cluster.queues()));
        }
        if (simulation.chance(rulePercent)) {
            delete(cluster.queues().get(0));
        } else {
            empty();
        }
        finish();
    }

    private void playOvertakenLease() {
        cluster.start();
        ModelQueue queue = cluster.queues().get(0);
        idleChannel().consume(queue, true, 0, 0);
        simulation.runUntilQuiet();
        queue.log().inject(new WriteFaults(50, 0, 0));
        for (int i = 0; i < 4; i++) {
            publish(queue);
            simulation.run(simulation.between(0, 2 * MILLIS));
        }
        simulation.run(simulation.between(0, 10 * MILLIS));
        queue.log().inject(WriteFaults.NONE);
        withOneOf(clients, this::close);
        cluster.changeLeader(queue);
        simulation.run(DELAY_NANOS);
        // A count loads the feed, which returns the message when its lease has expired.
        request(queue, "count", leader -> leader.count(Caller.BROKER, queue.name()));
        rest();
        cluster.changeLeader(queue);
        simulation.run(DELAY_NANOS);
        empty();
        finish();
    }

    private int percent(Hazard hazard, int percent) {
        return hazards.contains(hazard) ? percent : 0;
    }

    private void act(ModelQueue queue) {
        if (!hazards.isEmpty() && simulation.chance(15)) {
            inject(simulation.oneOf(hazards), queue);
        } else if (simulation.chance(rulePercent)) {
            useRules(queue);
        } else if (simulation.chance(30)) {
            publish(queue);
        } else if (simulation.chance(settlePercent)) {
            withOneOf(clients, ModelClient::settleSome);
        } else {
            actRarely(queue);
        }
    }

    private void publish(ModelQueue queue) {
        queue.publish(simulation, 1 + simulation.below(3), simulation.chance(largePercent));
    }

    private void useRules(ModelQueue queue) {
        if (simulation.chance(30)) {
            withOneOf(channels, channel -> channel.rejectOne(queue));
        } else if (simulation.chance(15)) {
            queue.passOnDeadLetters();
        } else if (simulation.chance(25)) {
            queue.rules().alterTtl();
            cluster.metadataChanged();
        } else {
            queue.rules().changePolicy();
            cluster.metadataChanged();
        }
    }

    private void actRarely(ModelQueue queue) {
        switch (simulation.below(14)) {
            case 0, 1, 2 -> {
                if (queue.usage() != Usage.LONE) {
                    consume(queue);
                }
            }
            case 3, 4 -> {
                if (queue.usage() == Usage.COMPETING) {
                    idleChannel().get(queue, simulation.chance(80));
                }
            }
            case 5 -> idleChannel().cancelOne();
            case 6, 7 -> idleChannel().qos(simulation.below(5));
            case 8 -> withOneOf(clients, this::close);
            case 9 ->
                withOneOf(channels, simulation.chance(60) ? ModelChannel::stallSocket : ModelChannel::resumeSocket);
            case 10 -> request(queue, "count", leader -> leader.count(Caller.BROKER, queue.name()));
            case 11 -> {
                queue.reference().purgeRequested();
                request(queue, "purge", leader -> leader.purge(Caller.BROKER, queue.name()));
            }
            case 12 -> {
                if (simulation.chance(30)) {
                    withOneOf(clients, ModelClient::ackAlways);
                }
            }
            default -> {}
        }
    }

    private void inject(Hazard hazard, ModelQueue queue) {
        switch (hazard) {
            case LATE_STREAMS -> delayStreams(queue);
            case BROKEN_STREAMS -> withOneOf(cluster.openStreams(), SimulatedStream::disconnect);
            case ELECTIONS -> cluster.changeLeader(queue);
            case TRANSFERS -> cluster.transfer(queue);
            case CRASHES -> crash(simulation.oneOf(cluster.brokers()));
            case REFUSED_WRITES, UNKNOWN_WRITES, SLOW_WRITES -> {} // the replicas inject these
        }
    }

    /** Delays streams. The leader may then change, so that a new stream overtakes the deliveries on an old one. */
    private void delayStreams(ModelQueue queue) {
        cluster.openStreams().forEach(SimulatedStream::delay);
        publish(queue);
        simulation.run(10 * MILLIS);
        if (simulation.chance(50)) {
            cluster.changeLeader(queue);
        }
    }

    /** Crashes a broker. A consumer that was alone connects again, once the leader has noticed its end. */
    private void crash(SimulatedBroker broker) {
        ModelQueue first = cluster.queues().get(0);
        List<ModelConsumer> before = List.copyOf(first.checker().consumers());
        cluster.crash(broker);
        clients.stream().filter(client -> client.broker() == broker).forEach(ModelClient::disconnected);
        clients.removeIf(client -> client.broker() == broker);
        if (!before.isEmpty() && first.checker().consumers().isEmpty()) {
            simulation.run(100 * MILLIS);
            first.checker().crashed(before);
            consume(first);
        }
    }

    private <T> void withOneOf(List<T> choices, Consumer<T> action) {
        if (!choices.isEmpty()) {
            action.accept(simulation.oneOf(choices));
        }
    }

    private ModelChannel idleChannel() {
        List<ModelChannel> idle = channels.stream().filter(ModelChannel::isIdle).toList();
        if (!idle.isEmpty() && simulation.chance(80)) {
            return simulation.oneOf(idle);
        }
        ModelChannel channel =
                new ModelChannel(simulation, cluster, channels.size() + 1, simulation.oneOf(cluster.brokers()));
        channels.add(channel);
        clients.add(channel);
        return channel;
    }

    private void consume(ModelQueue queue) {
        if (queue.usage() == Usage.KEYED) {
            clients.add(new NativeWorker(simulation, ++workers, simulation.oneOf(cluster.brokers()), queue));
        } else {
            int priority = simulation.chance(30) ? simulation.below(5) - 2 : 0;
            idleChannel()
                    .consume(queue, simulation.chance(92), simulation.oneOf(List.of(0, 0, 1, 1, 1, 2, 3, 5)), priority);
        }
    }

    private void close(ModelClient client) {
        clients.remove(client);
        client.close();
    }

    private void request(ModelQueue queue, String name, Function<QueueDispatch, CompletableFuture<?>> call) {
        SimulatedReplica leader = queue.log().leader();
        if (leader != null && queue.usage() != Usage.KEYED) {
            simulation.log(name, queue);
            SimulatedBroker broker = cluster.broker(leader.broker());
            requests.add(new Request(broker, name, call.apply(broker.dispatch())));
        }
    }

    /** Ends all faults, and lets the brokers finish their work. */
    private void rest() {
        simulation.log("rest");
        cluster.queues().forEach(queue -> queue.log().inject(WriteFaults.NONE));
        channels.forEach(ModelChannel::resumeSocket);
        simulation.run(hazards.isEmpty() ? 0 : DELAY_NANOS);
        if (isDisturbed()
                || cluster.queues().stream().anyMatch(queue -> queue.reference().hasExpiries())
                || simulation.chance(5)) {
            simulation.run(RECOVERY_NANOS);
        }
        simulation.runUntilQuiet();
        channels.forEach(ModelChannel::checkAnswered);
        for (Request request : requests) {
            simulation.check(
                    request.answer().isDone() || !request.broker().isAlive(),
                    Invariant.PROGRESS,
                    request.name(),
                    "has no answer");
        }
        for (ModelQueue queue : cluster.queues()) {
            queue.checker().checkAtRest();
            queue.checker().checkExpired();
            new QueueProbe(simulation, cluster, queue).rows();
            // Without consumers, a new leader may leave the recovery for later.
            if (!queue.reference().isDisturbed() || !queue.checker().consumers().isEmpty()) {
                queue.reference().rested();
            }
        }
    }

    private boolean isDisturbed() {
        return cluster.queues().stream().anyMatch(queue -> queue.reference().isDisturbed());
    }

    private void probe(ModelQueue queue) {
        if (queue.usage() == Usage.KEYED) {
            return;
        }
        QueueProbe probe = new QueueProbe(simulation, cluster, queue);
        if (!queue.reference().isDisturbed() && !queue.reference().hasExpiries()) {
            withOneOf(channels, probe::requeue);
            probe.publish();
            if (simulation.chance(15)) {
                probe.purge();
            } else if (queue.usage() == Usage.COMPETING) {
                probe.get(idleChannel());
            }
        }
        probe.count();
    }

    /** Deletes a queue while messages are dying. Its rows must stay until all dead letters are passed on. */
    private void delete(ModelQueue queue) {
        publish(queue);
        channels.forEach(channel -> channel.rejectOne(queue));
        simulation.run(simulation.between(0, 5 * MILLIS));
        cluster.queues().forEach(one -> one.reference().disturb());
        queue.rules().delete();
        cluster.metadataChanged();
        for (int attempt = 0; attempt < 5 && !queue.reference().isDetached(); attempt++) {
            queue.order(new QueueChange.Detach(true));
            if (attempt == 0 && hazards.contains(Hazard.ELECTIONS)) {
                cluster.changeLeader(queue);
            }
            simulation.runUntilQuiet();
            queue.passOnDeadLetters();
        }
        simulation.check(queue.reference().isDetached(), Invariant.PROGRESS, queue, "is not deleted");
        simulation.run(RECOVERY_NANOS);
    }

    private void empty() {
        cluster.queues().stream()
                .filter(queue -> queue.checker().consumers().isEmpty())
                .forEach(this::consume);
        clients.forEach(ModelClient::ackAlways);
        if (isDisturbed()) {
            rest();
        }
        simulation.runUntilQuiet();
        for (ModelQueue queue : cluster.queues()) {
            queue.reference()
                    .messages()
                    .forEach(one -> simulation.check(!one.isOpen(), Invariant.NO_LOSS, queue, "has lost", one));
            new QueueProbe(simulation, cluster, queue).rows();
        }
    }

    private void finish() {
        clients.forEach(ModelClient::close);
        simulation.runUntilQuiet();
        channels.forEach(ModelChannel::checkAnswered);
        cluster.unload();
        cluster.brokers().forEach(SimulatedBroker::checkMemoryIsFree);
        simulation.run(0);
    }
}
