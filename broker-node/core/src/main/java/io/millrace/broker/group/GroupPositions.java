package io.millrace.broker.group;

import io.millrace.broker.leader.CallScope;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.routing.CallPolicy;
import io.millrace.broker.metadata.routing.ItemResult;
import io.millrace.broker.metadata.routing.PositionOrder;
import io.millrace.broker.metadata.routing.PositionStanding;
import io.millrace.broker.metadata.routing.Route;
import io.millrace.broker.metadata.routing.ShardCommands;
import io.millrace.broker.metadata.routing.Steps;
import io.millrace.broker.metadata.routing.Waiting;
import io.millrace.error.FaultException;
import io.millrace.replication.state.PartitionId;
import java.time.Duration;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads and changes the positions of a group in all shards, at any leader. Thread safe.
 *
 * @param executor continues the operations for which no thread waits
 */
record GroupPositions(ShardCommands commands, PositionCalls calls, Executor executor) {
    private static final Logger LOG = LoggerFactory.getLogger(GroupPositions.class);
    private static final Duration TIMEOUT = Duration.ofSeconds(10);
    private static final Duration TIMEOUT_PER_ORDER = Duration.ofMillis(2);

    /** Creates positions. Returns at once; {@code made} is called once, from another thread, with the created positions and the faults. */
    void open(UUID group, List<PositionOrder> orders, Consumer<List<PositionStanding>> made) {
        inBackground(
                TIMEOUT.plus(TIMEOUT_PER_ORDER.multipliedBy(orders.size())),
                scope -> carryOut(scope, group, orders),
                made);
    }

    /**
     * Measures the lag of a group. Returns at once; {@code known} is called once, from another thread, with the number of
     * unread records of each partition whose leader answers.
     */
    void lags(UUID group, ClusterImage image, Collection<Integer> shards, Consumer<Map<PartitionId, Long>> known) {
        inBackground(
                TIMEOUT,
                scope -> byShard(scope, image, shards, group, false)
                        .thenApply(results -> flatten(ItemResult.succeeded(results))),
                standings -> known.accept(standings.stream()
                        .collect(Collectors.toMap(
                                PositionStanding::partition, one -> one.lag().records(), Math::max))));
    }

    private void inBackground(
            Duration timeout,
            Function<CallScope, CompletableFuture<List<PositionStanding>>> operation,
            Consumer<List<PositionStanding>> then) {
        CallScope scope = commands.router().scope(executor, timeout);
        // The first attempt may read the disk, which the coordinator's thread must not wait for.
        var unused = scope.start(() -> operation.apply(scope.withTimeout(timeout)))
                .exceptionally(failure -> {
                    LOG.debug("Failed to get the offsets of a group: {}", Waiting.faultOf(failure, ""));
                    return List.of();
                })
                .thenAcceptAsync(then, executor);
    }

    /** Executes orders in the shards of their partitions, and returns their results in any order. */
    CompletableFuture<List<PositionStanding>> carryOut(CallScope scope, UUID group, List<PositionOrder> orders) {
        Map<PartitionId, PositionOrder> byPartition = new LinkedHashMap<>();
        orders.forEach(order -> byPartition.put(order.partition(), order));
        return commands.positions(
                scope,
                byPartition.keySet(),
                (leader, some) -> calls.call(
                        leader, group, some.stream().map(byPartition::get).toList(), false));
    }

    /** Returns all positions of a group in each of some shards, or the fault of that shard. Blocks. */
    Map<Integer, ItemResult<List<PositionStanding>>> byShard(
            ClusterImage image, Collection<Integer> shards, UUID group, boolean isConfirmed, long deadlineNanos) {
        return commands.router().await(deadlineNanos, scope -> byShard(scope, image, shards, group, isConfirmed));
    }

    private CompletableFuture<Map<Integer, ItemResult<List<PositionStanding>>>> byShard(
            CallScope scope, ClusterImage image, Collection<Integer> shards, UUID group, boolean isConfirmed) {
        return Steps.each(
                shards,
                shard -> commands.router()
                        .atLeader(
                                scope,
                                new Route(shard, image),
                                CallPolicy.QUICK_FAILOVER,
                                leader -> calls.call(leader, group, List.of(), isConfirmed)));
    }

    /**
     * Returns the positions of a group in some shards. Blocks.
     *
     * @param isConfirmed whether the leaders confirm their leadership first
     * @throws FaultException the fault of a leader that does not answer
     */
    List<PositionStanding> read(
            UUID group, Function<ClusterImage, Collection<Integer>> shards, boolean isConfirmed, long deadlineNanos) {
        return commands.router()
                .run(
                        deadlineNanos,
                        image -> flatten(ItemResult.orThrow(
                                byShard(image, shards.apply(image), group, isConfirmed, deadlineNanos))));
    }

    private static List<PositionStanding> flatten(Map<Integer, List<PositionStanding>> byShard) {
        return byShard.values().stream().flatMap(List::stream).toList();
    }
}
