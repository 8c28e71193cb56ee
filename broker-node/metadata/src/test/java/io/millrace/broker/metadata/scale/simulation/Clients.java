package io.millrace.broker.metadata.scale.simulation;

import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.replication.TestBatches;
import io.millrace.replication.shard.Shard;
import io.millrace.replication.state.CommandResult;
import io.millrace.replication.state.MessageIds;
import io.millrace.replication.state.NewBatch;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.ShardCommand;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntFunction;

/** Routes requests by metadata that may be old. Runs a producer with sequence numbers, and one with message ids. */
final class Clients {
    private static final PartitionId SEQUENCED = new PartitionId(SimulatedCluster.MAIN, 0);
    private static final PartitionId IDENTIFIED = new PartitionId(SimulatedCluster.BESIDE, 0);

    /** What a shard may answer for a unit that it does not hold. It cannot tell the slot of a group's id. */
    private static final Set<ErrorCode> WITHOUT_AUTHORITY =
            Set.of(ErrorCode.SHARD_UNAVAILABLE, ErrorCode.UNKNOWN_OUTCOME, ErrorCode.UNKNOWN_GROUP);

    private final SimulatedCluster cluster;
    private final Network network;
    private final List<String> sequenced = new ArrayList<>();
    private final List<String> identified = new ArrayList<>();

    Clients(SimulatedCluster cluster) {
        this.cluster = cluster;
        this.network = cluster.network;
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
            if (!network.isCalm()) {
                network.after(network.random.nextInt(25), () -> produce(acknowledged, batches));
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

    /** Sends a request about a unit, which only its holder may decide. */
    <T> void send(
            Object unit, Function<Shard, CompletableFuture<T>> request, Consumer<T> onResult, Consumer<Fault> onFault) {
        Shard shard = cluster.shard(SimulatedCluster.owner(cluster.staleImage(), unit));
        network.call(
                () -> CompletableFuture.completedFuture(shard)
                        .thenCompose(request)
                        .whenComplete((result, failure) -> {
                            if (!cluster.invariants.holds(shard.id(), unit)
                                    && !cluster.isDeleted(unit)
                                    && (failure == null
                                            || !WITHOUT_AUTHORITY.contains(
                                                    Network.fault(failure).code()))) {
                                network.after(0, () -> {
                                    throw new AssertionError(
                                            "a shard answers for what it does not hold: " + result, failure);
                                });
                            }
                        }),
                onResult,
                onFault);
    }

    /** Repeats a request until it succeeds. */
    <T> void retried(Object unit, Function<Shard, CompletableFuture<T>> request, Consumer<T> onResult) {
        send(unit, request, onResult, fault -> {
            Invariants.require(
                    fault.code().isRetryable() || fault.code() == ErrorCode.UNKNOWN_OUTCOME, fault.message());
            network.after(3, () -> retried(unit, request, onResult));
        });
    }

    /** Sends a request to one shard after the other, and starts again if one of them fails. */
    <T> void everywhere(
            Function<ClusterImage, Collection<Integer>> shards,
            Function<Shard, CompletableFuture<T>> request,
            Consumer<List<T>> onResults) {
        ClusterImage known = cluster.staleImage();
        Function<Shard, CompletableFuture<T>> checked =
                shard -> request.apply(shard).thenApply(result -> {
                    shard.reassignments().checkRouting(known.version());
                    return result;
                });
        each(
                shards.apply(known).iterator(),
                checked,
                new ArrayList<>(),
                onResults,
                fault -> network.after(3, () -> everywhere(shards, request, onResults)));
    }

    private <T> void each(
            Iterator<Integer> shards,
            Function<Shard, CompletableFuture<T>> request,
            List<T> results,
            Consumer<List<T>> onResults,
            Consumer<Fault> onFault) {
        if (!shards.hasNext()) {
            onResults.accept(results);
            return;
        }
        Shard shard = cluster.shard(shards.next());
        network.call(
                () -> request.apply(shard),
                result -> {
                    results.add(result);
                    each(shards, request, results, onResults, onFault);
                },
                onFault);
    }

    static Function<ClusterImage, Collection<Integer>> shardsOf(UUID topic) {
        return image -> Objects.requireNonNull(image.topic(topic)).shards();
    }
}
