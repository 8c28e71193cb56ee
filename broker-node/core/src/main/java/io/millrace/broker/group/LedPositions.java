package io.millrace.broker.group;

import io.millrace.broker.access.Caller;
import io.millrace.broker.fetch.Fetches;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.metadata.routing.Partitions.Place;
import io.millrace.broker.metadata.routing.PositionOrder;
import io.millrace.broker.metadata.routing.PositionStanding;
import io.millrace.broker.metadata.routing.Waiting;
import io.millrace.error.ErrorCode;
import io.millrace.error.FaultException;
import io.millrace.protocol.Faults;
import io.millrace.replication.GroupStanding;
import io.millrace.replication.PartitionStatus;
import io.millrace.replication.shard.Shard;
import io.millrace.replication.state.CommandOutcome;
import io.millrace.replication.state.CommandResult;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.Position;
import io.millrace.replication.state.ShardCommand;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Positions of groups in shards that this broker leads. Coordinators at any broker use it to create, read and reset
 * positions. Thread safe; calls block for up to their deadline. A fault of one partition is the answer for that
 * partition.
 */
public record LedPositions(Partitions partitions, Fetches fetches, LongSupplier nanos) {
    /** Maximum number of attempts of a reset, each of which may conflict with a claim. */
    private static final int MAX_ATTEMPTS = 5;

    /**
     * Executes orders and returns their results, in the same order. Without orders it returns all positions of the
     * group in the shard. Faults: NOT_LEADER, SHARD_UNAVAILABLE.
     */
    public List<PositionStanding> answer(int shard, UUID group, List<PositionOrder> orders, long deadlineNanos) {
        if (orders.isEmpty()) {
            Shard led = partitions.shard(shard);
            return led.groups().standings(group).stream()
                    .map(one -> standing(led, one))
                    .toList();
        }
        // Send all orders before waiting for the first.
        List<Supplier<PositionStanding>> sent = new ArrayList<>();
        for (PositionOrder order : orders) {
            sent.add(attempt(
                    order,
                    () -> order.kind() == PositionOrder.Kind.OPEN
                            ? open(group, order, deadlineNanos)
                            : reset(group, order, deadlineNanos)));
        }
        return sent.stream().map(Supplier::get).toList();
    }

    private static PositionStanding standing(Shard shard, GroupStanding one) {
        PartitionStatus partition = one.partition();
        long nowMillis = TimeUnit.MICROSECONDS.toMillis(
                shard.time().date(TimeUnit.MILLISECONDS.toMicros(shard.time().nowMillis())));
        long millis = one.nextMillis() < 0 ? 0 : Math.max(0, nowMillis - one.nextMillis());
        return new PositionStanding(
                partition.id(),
                null,
                one.position().offset(),
                one.position().offset(),
                one.position().ownerEpoch(),
                one.position().owner(),
                partition.logStart(),
                partition.logEnd(),
                new PositionStanding.Lag(one.lagRecords(), one.lagBytes(), millis),
                shard.time().date(one.position().changedAtMicros()),
                shard.time().ageMillis(one.position().changedAtMicros()),
                commit(shard, partition.id(), one.position()));
    }

    private static PositionStanding.Commit commit(Shard shard, PartitionId partition, Position position) {
        return new PositionStanding.Commit(
                position.leaderEpoch(),
                position.metadata(),
                position.origin() != Position.Origin.INITIAL,
                !position.pending().isEmpty(),
                position.isReset() ? shard.starts().first(partition) : 0);
    }

    private static Supplier<PositionStanding> attempt(PositionOrder order, Supplier<Supplier<PositionStanding>> send) {
        Supplier<PositionStanding> waiting;
        try {
            waiting = send.get();
        } catch (FaultException e) {
            return () -> PositionStanding.failed(order.partition(), e.fault());
        }
        return () -> {
            try {
                return waiting.get();
            } catch (FaultException e) {
                return PositionStanding.failed(order.partition(), e.fault());
            }
        };
    }

    private Place place(PositionOrder order) {
        return partitions.place(order.partition());
    }

    private Supplier<PositionStanding> open(UUID group, PositionOrder order, long deadlineNanos) {
        Place place = place(order);
        Position known = place.shard().groups().position(place.id(), group);
        if (known != null) {
            return () -> told(place, known);
        }
        var made = place.shard()
                .execute(
                        new ShardCommand.InitPosition(place.status().handle(), group, offset(place, order)),
                        deadlineNanos);
        return () -> told(
                place,
                Waiting.await(made, place.resource(), deadlineNanos, nanos)
                        .orThrow(place.resource())
                        .position());
    }

    private Supplier<PositionStanding> reset(UUID group, PositionOrder order, long deadlineNanos) {
        Place place = place(order);
        Position known = position(place, group);
        long offset = offset(place, order);
        if (order.kind() == PositionOrder.Kind.PLAN_RESET) {
            return () -> told(place, known, offset, known.offset());
        }
        var set = set(place, group, known, offset, deadlineNanos);
        return () -> {
            Position before = known;
            var result = Waiting.await(set, place.resource(), deadlineNanos, nanos);
            for (int attempts = 1; isOvertaken(result.refusal()) && attempts < MAX_ATTEMPTS; attempts++) {
                before = position(place, group);
                result = Waiting.await(
                        set(place, group, before, offset, deadlineNanos), place.resource(), deadlineNanos, nanos);
            }
            result.orThrow(place.resource());
            return told(place, position(place, group), offset, before.offset());
        };
    }

    private static CompletableFuture<CommandOutcome<ShardCommand.PositionSet>> set(
            Place place, UUID group, Position known, long offset, long deadlineNanos) {
        return place.shard()
                .execute(
                        new ShardCommand.SetPosition(place.status().handle(), group, known.ownerEpoch() + 1, offset),
                        deadlineNanos);
    }

    /** Whether a member claimed the partition in the meantime. */
    private static boolean isOvertaken(CommandResult.@Nullable Refused refused) {
        return refused != null && refused.code() == ErrorCode.FENCED;
    }

    private static Position position(Place place, UUID group) {
        Position known = place.shard().groups().position(place.id(), group);
        if (known == null) {
            throw Faults.failed(
                    ErrorCode.POSITION_NOT_READY,
                    place.resource(),
                    "The group has no committed offset for this partition yet.");
        }
        return known;
    }

    /** Returns the offset at which the order starts, within the partition's bounds. */
    private long offset(Place place, PositionOrder order) {
        return switch (order.start()) {
            case AT_START -> place.shard().starts().first(place.id());
            case AT_END -> place.status().lastStableOffset();
            case AT_TIME ->
                fetches.find(Caller.BROKER, place, new Fetches.StartPoint.AtTime(order.value()))
                        .offset();
            case AT_OFFSET -> {
                PartitionStatus status = place.status();
                yield Math.max(status.logStart(), Math.min(status.logEnd(), order.value()));
            }
        };
    }

    private static PositionStanding told(Place place, Position position, long offset, long before) {
        PartitionStatus status = place.status();
        return new PositionStanding(
                status.id(),
                null,
                offset,
                before,
                position.ownerEpoch(),
                position.owner(),
                status.logStart(),
                status.logEnd(),
                PositionStanding.Lag.NONE,
                place.shard().time().date(position.changedAtMicros()),
                place.shard().time().ageMillis(position.changedAtMicros()),
                commit(place.shard(), place.id(), position));
    }

    private static PositionStanding told(Place place, Position position) {
        return told(place, position, position.offset(), position.offset());
    }
}
