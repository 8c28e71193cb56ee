package io.millrace.broker.reassign.model;

import io.grpc.MethodDescriptor;
import io.millrace.broker.cluster.LeaderTable;
import io.millrace.broker.leader.CallScope;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.routing.CallPolicy;
import io.millrace.broker.metadata.routing.CallTarget;
import io.millrace.broker.metadata.routing.Destination;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.metadata.routing.Route;
import io.millrace.broker.metadata.routing.Router;
import io.millrace.broker.metadata.routing.Routes;
import io.millrace.broker.metadata.routing.ShardCommands;
import io.millrace.broker.metadata.routing.SimulatedNetwork;
import io.millrace.broker.metadata.routing.Waiting;
import io.millrace.common.Futures;
import io.millrace.error.Effect;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import io.millrace.replication.TestBatches;
import io.millrace.replication.shard.Shard;
import io.millrace.replication.state.CommandResult;
import io.millrace.replication.state.MessageIds;
import io.millrace.replication.state.NewBatch;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.ShardCommand;
import io.millrace.replication.state.command.CommandTypes;
import io.millrace.testing.SimulatedThread;
import io.millrace.testing.Simulation;
import java.io.InputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntFunction;

/**
 * Sends requests through a real {@link Router} whose metadata may be old. Runs a producer with sequence numbers, and one with
 * message ids.
 */
final class Clients {
    private static final PartitionId SEQUENCED = new PartitionId(SimulatedCluster.MAIN, 0);
    private static final PartitionId IDENTIFIED = new PartitionId(SimulatedCluster.BESIDE, 0);

    /** What a shard may answer for a unit that it does not hold. It cannot tell the slot of a group's id. */
    private static final Set<ErrorCode> WITHOUT_AUTHORITY =
            Set.of(ErrorCode.SHARD_UNAVAILABLE, ErrorCode.UNKNOWN_OUTCOME, ErrorCode.UNKNOWN_GROUP);

    private static final int NODE = 99;
    private static final Duration TIMEOUT = SimulatedCluster.TICK.multipliedBy(12);

    /** Replaces the protocols of clients. The simulated network passes objects, so nothing is encoded. */
    private static final MethodDescriptor<Request, Object> REQUEST = MethodDescriptor.<Request, Object>newBuilder(
                    new Unencoded<>(), new Unencoded<>())
            .setType(MethodDescriptor.MethodType.UNARY)
            .setFullMethodName("model/Request")
            .build();

    private final SimulatedCluster cluster;
    private final Simulation simulation;
    private final List<String> sequenced = new ArrayList<>();
    private final List<String> identified = new ArrayList<>();

    private final LeaderTable leaders = new LeaderTable();
    private final SimulatedNetwork.Node node;
    private final Router router;
    private final ShardCommands commands;
    private final Executor thread;
    private ClusterImage known = ClusterImage.EMPTY;
    private int unfinished;

    /** What the receiving broker does. */
    private interface Request {
        CompletableFuture<?> serve(Partitions partitions, CallScope scope);
    }

    private static final class Unencoded<T> implements MethodDescriptor.Marshaller<T> {
        @Override
        public InputStream stream(T value) {
            throw new UnsupportedOperationException();
        }

        @Override
        public T parse(InputStream stream) {
            throw new UnsupportedOperationException();
        }
    }

    Clients(SimulatedCluster cluster) {
        this.cluster = cluster;
        simulation = cluster.simulation;
        node = cluster.brokers.network.start(NODE, leaders, () -> known);
        router = node.router();
        Routes routes = Routes.inCluster(NODE, id -> null, leaders, router::image, () -> true, () -> false);
        commands = new ShardCommands(new Partitions(router::image, id -> null, routes), 10_000, router, node);
        thread = new SimulatedThread(simulation, Simulation.MICROS, node::isAlive);
    }

    void connect(SteppedBroker broker) {
        broker.node
                .router()
                .handlers()
                .registerAsync(
                        REQUEST,
                        (request, scope) ->
                                request.serve(broker.partitions, scope).thenApply(result -> result));
    }

    /** Continues with the metadata of another broker, which may be older. */
    void refresh() {
        known = cluster.staleImage();
        if (simulation.chance(50)) {
            cluster.brokers.announceTo(leaders);
        }
    }

    boolean areIdle() {
        return unfinished == 0;
    }

    void start() {
        refresh();
        produce(
                sequenced,
                number -> new NewBatch(SEQUENCED, TestBatches.by(1, 0, number, "" + number), NewBatch.ANY_END));
        produce(
                identified,
                number -> new NewBatch(
                        IDENTIFIED,
                        TestBatches.plain("" + number),
                        NewBatch.ANY_END,
                        new MessageIds(1L << 40, new long[] {1, number}),
                        false));
    }

    private void produce(List<String> acknowledged, IntFunction<NewBatch> batches) {
        NewBatch batch = batches.apply(acknowledged.size());
        retried(batch.partition(), shard -> shard.append(batch, 0), appended -> {
            acknowledged.add("" + acknowledged.size());
            if (!cluster.isCalm()) {
                after(simulation.below(25), () -> produce(acknowledged, batches));
            }
        });
    }

    void checkAtRest() {
        Invariants.require(cluster.values(SEQUENCED).equals(sequenced), "a record is lost or doubled");
        Invariants.require(cluster.values(IDENTIFIED).equals(identified), "a message with an id is lost or doubled");
    }

    static <R extends CommandResult> CompletableFuture<R> execute(Shard shard, ShardCommand<R> command) {
        return shard.execute(command, 0).thenApply(outcome -> outcome.orThrow(""));
    }

    /** Sends a request about a unit, which only its holder may decide. It may arrive again much later. */
    <T> void send(
            Object unit, Function<Shard, CompletableFuture<T>> request, Consumer<T> onResult, Consumer<Fault> onFault) {
        if (!cluster.isCalm() && simulation.chance(10)) {
            Route route = new Route(SimulatedCluster.owner(known, unit), known);
            after(
                    simulation.below(simulation.chance(50) ? 4 : 80),
                    () -> run(scope -> call(scope, route, false, checked(unit, request)), result -> {}, fault -> {}));
        }
        run(scope -> call(scope, target(unit), false, checked(unit, request)), onResult, onFault);
    }

    /** Repeats a request until it succeeds. */
    <T> void retried(Object unit, Function<Shard, CompletableFuture<T>> request, Consumer<T> onResult) {
        send(unit, request, onResult, fault -> retry(fault, () -> retried(unit, request, onResult)));
    }

    /** Repeats a command until it succeeds. A broker may forward it. */
    <R extends CommandResult> void submit(Object unit, ShardCommand<R> command, Consumer<R> onResult) {
        if (CommandTypes.isForwardable(command) && simulation.chance(50)) {
            run(
                    scope -> commands.submit(scope, target(unit), command, ""),
                    onResult,
                    fault -> retry(fault, () -> submit(unit, command, onResult)));
        } else {
            retried(unit, shard -> execute(shard, command), onResult);
        }
    }

    /** Repeats a read until a leader that is not deposed has answered. */
    <T> void read(Object unit, Function<Shard, T> read, Consumer<T> onResult) {
        run(
                scope -> call(
                        scope,
                        target(unit),
                        true,
                        checked(unit, shard -> CompletableFuture.completedFuture(read.apply(shard)))),
                onResult,
                fault -> retry(fault, () -> read(unit, read, onResult)));
    }

    /** Executes a command in one shard after the other, and starts again if one of them fails. */
    <R extends CommandResult> void everywhere(
            Function<ClusterImage, Collection<Integer>> shards,
            IntFunction<ShardCommand<R>> command,
            Consumer<List<R>> onResults) {
        inShards(
                shards,
                route -> commands.execute(route, command.apply(route.shard()), "", router.deadline(TIMEOUT)),
                onResults);
    }

    /** Reads whatever some shards have. */
    <T> void readEverywhere(
            Function<ClusterImage, Collection<Integer>> shards, Function<Shard, T> read, Consumer<List<T>> onResults) {
        inShards(
                shards,
                route -> router.await(
                        router.deadline(TIMEOUT),
                        scope -> router.<T>atLeader(
                                scope,
                                route,
                                CallPolicy.ONCE,
                                leader -> serveAt(
                                        leader,
                                        (partitions, there) -> partitions
                                                .readable(there, route, true)
                                                .thenCompose(confirmed -> partitions.covering(
                                                        route,
                                                        led -> CompletableFuture.completedFuture(read.apply(led))))))),
                onResults);
    }

    private <T> void inShards(
            Function<ClusterImage, Collection<Integer>> shards, Function<Route, T> step, Consumer<List<T>> onResults) {
        Function<ClusterImage, List<T>> steps = image -> shards.apply(image).stream()
                .map(shard -> step.apply(new Route(shard, image)))
                .toList();
        run(
                scope -> CompletableFuture.supplyAsync(() -> router.run(scope.deadlineNanos(), steps), node.pool()),
                onResults,
                fault -> after(3, () -> inShards(shards, step, onResults)));
    }

    private static CallTarget target(Object unit) {
        return image -> SimulatedCluster.owner(image, unit);
    }

    private <T> CompletableFuture<T> call(
            CallScope scope, CallTarget target, boolean isConfirmed, Function<Shard, CompletableFuture<T>> request) {
        return router.atLeader(
                scope,
                target,
                CallPolicy.ONCE,
                leader -> serveAt(
                        leader,
                        (partitions, there) -> isConfirmed
                                ? partitions
                                        .readable(there, leader.route(), true)
                                        .thenCompose(request)
                                : request.apply(partitions.shard(leader.shard()))));
    }

    @SuppressWarnings("unchecked") // The response is the result of the request itself.
    private static <T> CompletableFuture<T> serveAt(
            Destination leader, BiFunction<Partitions, CallScope, CompletableFuture<T>> request) {
        return (CompletableFuture<T>) leader.call(REQUEST, request::apply);
    }

    /** A deposed leader may still serve reads from its old state. */
    private <T> Function<Shard, CompletableFuture<T>> checked(
            Object unit, Function<Shard, CompletableFuture<T>> request) {
        return shard -> CompletableFuture.completedFuture(shard)
                .thenCompose(request)
                .whenComplete((result, failure) -> {
                    if (cluster.isLeader(shard)
                            && !cluster.invariants.holds(shard.id(), unit)
                            && !cluster.isDeleted(unit)
                            && (failure == null
                                    || !WITHOUT_AUTHORITY.contains(
                                            Waiting.faultOf(failure, "").code()))) {
                        after(0, () -> {
                            throw new AssertionError("a shard answers for what it does not hold: " + result, failure);
                        });
                    }
                });
    }

    /** The callbacks run outside the future, which would hide their violations. */
    private <T> void run(
            Function<CallScope, CompletableFuture<T>> operation, Consumer<T> onResult, Consumer<Fault> onFault) {
        unfinished++;
        var _ = operation
                .apply(router.scope(thread, TIMEOUT))
                .whenComplete((result, failure) -> after(0, () -> {
                    unfinished--;
                    if (failure == null) {
                        onResult.accept(result);
                    } else if (Futures.unwrap(failure) instanceof FaultException e) {
                        onFault.accept(e.fault());
                    } else {
                        throw new AssertionError(failure);
                    }
                }));
    }

    private void retry(Fault fault, Runnable again) {
        Invariants.require(fault.code().isRetryable() || fault.effect() == Effect.UNKNOWN, fault.message());
        after(3, again);
    }

    private void after(int ticks, Runnable task) {
        unfinished++;
        cluster.after(ticks, () -> {
            unfinished--;
            task.run();
        });
    }

    static Function<ClusterImage, Collection<Integer>> shardsOf(UUID topic) {
        return image -> Objects.requireNonNull(image.topic(topic)).shards();
    }
}
