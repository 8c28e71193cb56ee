package io.millrace.broker.group;

import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.Formats;
import io.millrace.broker.metadata.routing.PositionOrder;
import io.millrace.broker.metadata.routing.PositionStanding;
import io.millrace.broker.metadata.routing.Route;
import io.millrace.broker.metadata.routing.Router;
import io.millrace.broker.metadata.routing.Waiting;
import io.millrace.broker.name.GroupName;
import io.millrace.error.FaultException;
import io.millrace.replication.state.PartitionId;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads and changes the positions of a group in all shards, at any leader. Thread safe.
 *
 * @param executor runs calls that block
 */
record GroupPositions(Router router, PositionCalls calls, Executor executor, LongSupplier nanos) {
    private static final Logger LOG = LoggerFactory.getLogger(GroupPositions.class);

    private static final long OPEN_NANOS = TimeUnit.SECONDS.toNanos(10);

    /**
     * Creates positions. Returns at once; {@code made} is called once, from another thread, with the created positions
     * and the faults.
     */
    void open(UUID group, List<PositionOrder> orders, Consumer<List<PositionStanding>> made) {
        executor.execute(() -> {
            List<PositionStanding> all = new ArrayList<>();
            try {
                all.addAll(carryOut(group, orders, () -> nanos.getAsLong() + OPEN_NANOS));
            } finally {
                made.accept(all);
            }
        });
    }

    /**
     * Measures the lag of a group. Returns at once; {@code known} is called once, from another thread, with the number
     * of unread records of each partition whose leader answers.
     */
    void lags(UUID group, ClusterImage image, Collection<Integer> shards, Consumer<Map<PartitionId, Long>> known) {
        executor.execute(() -> {
            Map<PartitionId, Long> lags = new HashMap<>();
            for (int shard : shards) {
                try {
                    all(new Route(shard, image), group, nanos.getAsLong() + OPEN_NANOS)
                            .forEach(one -> lags.put(one.partition(), one.lag().records()));
                } catch (FaultException e) {
                    LOG.debug("Failed to get the lag of group {} in shard {}: {}", group, shard, e.getMessage());
                }
            }
            known.accept(lags);
        });
    }

    /**
     * Executes orders in the shards of their partitions, and returns their results in any order. Blocks.
     *
     * @param deadlines returns the deadline of the next call
     */
    List<PositionStanding> carryOut(UUID group, List<PositionOrder> orders, LongSupplier deadlines) {
        Map<PartitionId, PositionOrder> byPartition = new LinkedHashMap<>();
        orders.forEach(order -> byPartition.put(order.partition(), order));
        return router.each(
                List.copyOf(byPartition.keySet()),
                deadlines.getAsLong(),
                (route, some) -> calls.call(
                        route, group, some.stream().map(byPartition::get).toList(), deadlines.getAsLong()));
    }

    /**
     * Returns all positions of the group in a shard. Blocks. @throws FaultException the fault of its leader, or that
     * there is no leader
     */
    List<PositionStanding> all(Route route, UUID group, long deadlineNanos) {
        return calls.call(route, group, List.of(), deadlineNanos);
    }

    /** Requests all positions of the group in several shards at the same time. Returns at once. */
    Map<Integer, CompletableFuture<List<PositionStanding>>> all(
            ClusterImage image, Collection<Integer> shards, UUID group, long deadlineNanos) {
        return each(shards, shard -> all(new Route(shard, image), group, deadlineNanos));
    }

    /**
     * Returns the positions of a group in some shards. Blocks.
     *
     * @param isConfirmed whether the leaders confirm their leadership first, as they can from formats 3 on
     * @throws FaultException the fault of a leader that does not answer
     */
    List<PositionStanding> read(
            UUID group, Function<ClusterImage, Collection<Integer>> shards, boolean isConfirmed, long deadlineNanos) {
        return router.run(deadlineNanos, image -> {
            var reads = isConfirmed && image.formats() >= Formats.THIRD
                    ? each(shards.apply(image), shard -> calls.confirmed(new Route(shard, image), group, deadlineNanos))
                    : all(image, shards.apply(image), group, deadlineNanos);
            return reads.values().stream()
                    .flatMap(one ->
                            Waiting.await(one, GroupName.resource(group.toString()), deadlineNanos, nanos).stream())
                    .toList();
        });
    }

    private Map<Integer, CompletableFuture<List<PositionStanding>>> each(
            Collection<Integer> shards, IntFunction<List<PositionStanding>> read) {
        Map<Integer, CompletableFuture<List<PositionStanding>>> asked = new LinkedHashMap<>();
        for (int shard : shards) {
            asked.put(shard, CompletableFuture.supplyAsync(() -> read.apply(shard), executor));
        }
        return asked;
    }
}
