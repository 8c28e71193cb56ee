package io.millrace.broker.group;

import io.millrace.broker.metadata.routing.PositionOrder;
import io.millrace.broker.metadata.routing.PositionStanding;
import io.millrace.error.Fault;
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
import java.util.function.IntFunction;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads and changes the positions of a group in all shards, at any leader. Thread safe.
 *
 * @param executor runs calls that block
 */
record GroupPositions(PositionCalls calls, Executor executor, LongSupplier nanos) {
    private static final Logger LOG = LoggerFactory.getLogger(GroupPositions.class);

    /** Maximum number of orders in one call, so that an entry's header stays small. */
    private static final int ORDERS_AT_ONCE = 500;

    private static final long OPEN_NANOS = TimeUnit.SECONDS.toNanos(10);

    /**
     * Creates positions. Returns at once; {@code made} is called once, from another thread, with the created positions
     * and the faults.
     */
    void open(UUID group, Map<Integer, List<PositionOrder>> orders, Consumer<List<PositionStanding>> made) {
        executor.execute(() -> {
            List<PositionStanding> all = new ArrayList<>();
            try {
                orders.forEach(
                        (shard, some) -> all.addAll(carryOut(shard, group, some, nanos.getAsLong() + OPEN_NANOS)));
            } finally {
                made.accept(all);
            }
        });
    }

    /**
     * Measures the lag of a group. Returns at once; {@code known} is called once, from another thread, with the number
     * of unread records of each partition whose leader answers.
     */
    void lags(UUID group, Collection<Integer> shards, Consumer<Map<PartitionId, Long>> known) {
        executor.execute(() -> {
            Map<PartitionId, Long> lags = new HashMap<>();
            for (int shard : shards) {
                try {
                    all(shard, group, nanos.getAsLong() + OPEN_NANOS)
                            .forEach(one -> lags.put(one.partition(), one.lag().records()));
                } catch (FaultException e) {
                    LOG.debug("Failed to get the lag of group {} in shard {}: {}", group, shard, e.getMessage());
                }
            }
            known.accept(lags);
        });
    }

    /** Executes orders and returns their results, in the same order. Blocks. */
    List<PositionStanding> carryOut(int shard, UUID group, List<PositionOrder> orders, long deadlineNanos) {
        List<PositionStanding> all = new ArrayList<>();
        for (int from = 0; from < orders.size(); from += ORDERS_AT_ONCE) {
            List<PositionOrder> some = orders.subList(from, Math.min(orders.size(), from + ORDERS_AT_ONCE));
            try {
                all.addAll(calls.call(shard, group, some, deadlineNanos));
            } catch (FaultException e) {
                Fault fault = e.fault();
                some.forEach(order -> all.add(PositionStanding.failed(order.partition(), fault)));
            }
        }
        return all;
    }

    /**
     * Returns all positions of the group in a shard. Blocks. @throws FaultException the fault of its leader, or that
     * there is no leader
     */
    List<PositionStanding> all(int shard, UUID group, long deadlineNanos) {
        return calls.call(shard, group, List.of(), deadlineNanos);
    }

    /** Requests all positions of the group in several shards at the same time. Returns at once. */
    Map<Integer, CompletableFuture<List<PositionStanding>>> all(
            Collection<Integer> shards, UUID group, long deadlineNanos) {
        return each(shards, shard -> all(shard, group, deadlineNanos));
    }

    /** As {@link #all(Collection, UUID, long)}, from leaders that confirm their leadership first. */
    Map<Integer, CompletableFuture<List<PositionStanding>>> confirmed(
            Collection<Integer> shards, UUID group, long deadlineNanos) {
        return each(shards, shard -> calls.confirmed(shard, group, deadlineNanos));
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
