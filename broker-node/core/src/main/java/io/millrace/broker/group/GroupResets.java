package io.millrace.broker.group;

import com.google.common.collect.Lists;
import io.millrace.broker.access.Audit;
import io.millrace.broker.access.Caller;
import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import io.millrace.broker.group.HomeGroups.HomeGroup;
import io.millrace.broker.group.state.GroupEvent;
import io.millrace.broker.group.state.Held;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.metadata.routing.PositionOrder;
import io.millrace.broker.metadata.routing.PositionStanding;
import io.millrace.error.ErrorCode;
import io.millrace.error.FaultException;
import io.millrace.member.Progress;
import io.millrace.protocol.Faults;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.Subscription;
import io.millrace.replication.state.row.OffsetGaps;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.IntToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Resets and rewinds the positions of groups on request of an operator. Only the broker that leads a group's home shard
 * does so; others answer NOT_LEADER. Thread safe; calls block for up to their deadline.
 */
public record GroupResets(
        Partitions partitions,
        HomeGroups groups,
        GroupInspector inspector,
        GroupPositions positions,
        PositionCompletion completion,
        GroupCoordinator coordinator,
        ClassicLink classic) {
    /** Where a reset leads. {@code values}: the offset or time, by partition number. */
    private record Target(Subscription.Start start, IntToLongFunction values, boolean onlyBack, String description) {
        PositionOrder order(PartitionId partition, PositionOrder.Kind kind) {
            return new PositionOrder(partition, start, values.applyAsLong(partition.number()), kind);
        }
    }

    /** The result of resetting a position, or in a dry run the expected one. */
    public record Reset(String topic, PositionStanding standing) {
        /** Returns the maximum number of stored records that the group skips; negative if it reads them again. */
        public long skippedRecords() {
            long next = Math.max(standing.logStart(), Math.min(standing.logEnd(), standing.before()));
            return standing.position() == standing.before() ? 0 : OffsetGaps.written(standing.position() - next);
        }

        /** In a dry run, whether records after the new position were finished out of order. A reset forgets that. */
        public boolean repeatsFinished() {
            return standing.fault() == null
                    && Progress.parse(standing.before(), standing.commit().metadata())
                                    .end()
                            > Math.max(standing.before(), standing.position());
        }

        private Audit.Result audited() {
            return Audit.Result.of(topic + "/" + standing.partition().number(), standing.fault());
        }
    }

    /**
     * Resets positions, also while members are active. Their owners are fenced, and are then assigned the same
     * partitions again. All members of a classic group are fenced, and it rebalances.
     *
     * @param onlyBack whether the positions that are not beyond their target keep their offsets
     */
    public List<Reset> reset(
            Caller caller,
            String name,
            GroupSelection selection,
            Subscription.Start start,
            long value,
            boolean onlyBack,
            boolean dryRun,
            long deadlineNanos) {
        Target target = new Target(start, number -> value, onlyBack, start + " " + value);
        return resetAudited(caller, name, selection, target, dryRun, deadlineNanos);
    }

    /** As {@link #reset}, with an offset for each of some partitions of a topic. */
    public List<Reset> resetToOffsets(
            Caller caller, String name, String topic, Map<Integer, Long> offsets, boolean dryRun, long deadlineNanos) {
        Target target = new Target(
                Subscription.Start.AT_OFFSET,
                number -> Objects.requireNonNull(offsets.get(number)),
                false,
                "offsets " + new TreeMap<>(offsets));
        return resetAudited(
                caller, name, new GroupSelection(topic, List.copyOf(offsets.keySet())), target, dryRun, deadlineNanos);
    }

    private List<Reset> resetAudited(
            Caller caller, String name, GroupSelection selection, Target target, boolean dryRun, long deadlineNanos) {
        if (dryRun) {
            caller.check(Operation.READ, Resource.group(name));
            return resetSelected(caller, name, selection, target, true, deadlineNanos);
        }
        return caller.change(Operation.READ, Resource.group(name))
                .with("reset " + selection + " to " + target.description())
                .getItems(
                        () -> resetSelected(caller, name, selection, target, false, deadlineNanos),
                        results -> Audit.Result.joined(results.stream().map(Reset::audited)));
    }

    private List<Reset> resetSelected(
            Caller caller, String name, GroupSelection selection, Target target, boolean dryRun, long deadlineNanos) {
        HomeGroup known = groups.get(caller.qualify(name));
        if (ShareGroups.isShare(classic.members(known, deadlineNanos))) {
            throw Faults.invalid(
                    known.resource(),
                    "A share group has no committed offsets. Use kafka-share-groups.sh --reset-offsets, or rewind its queue.");
        }
        List<PartitionId> selected = new ArrayList<>();
        ClusterImage image = partitions.image();
        for (PartitionId partition : selection.resolve(caller, known, inspector, true, deadlineNanos)) {
            Topic topic = image.topic(partition.topic());
            if (topic != null) {
                caller.requireTopic(Operation.READ, topic.name());
                selected.add(partition);
            }
        }
        if (target.start() == Subscription.Start.AT_OFFSET
                && selection.numbers().isEmpty()
                && selected.size() > 1) {
            throw Faults.offsetWithoutPartition(known.resource(), selected.size());
        }
        Map<PartitionId, PositionStanding> results = new HashMap<>();
        Map<PartitionId, PositionOrder> orders = new HashMap<>();
        selected.forEach(id -> orders.put(id, target.order(id, PositionOrder.Kind.RESET)));
        if (dryRun || target.onlyBack()) {
            List<PositionOrder> plans =
                    Lists.transform(selected, id -> target.order(id, PositionOrder.Kind.PLAN_RESET));
            for (PositionStanding one : positions.carryOut(known.id(), plans, deadlineNanos)) {
                boolean stays = target.onlyBack() && one.position() >= one.before();
                results.put(one.partition(), stays ? staying(known, one) : one);
                if (stays) {
                    orders.compute(one.partition(), (id, order) -> inPlace(known, one));
                }
            }
        }
        if (!dryRun && !orders.isEmpty()) {
            classic.suspended(known.name(), deadlineNanos, () -> reset(known, orders, deadlineNanos))
                    .forEach(one -> results.put(one.partition(), one));
        }
        return results.values().stream()
                .map(one -> new Reset(
                        Objects.requireNonNull(image.topic(one.partition().topic()))
                                .name(),
                        one))
                .sorted(Comparator.comparing(Reset::topic)
                        .thenComparingInt(one -> one.standing().partition().number()))
                .toList();
    }

    /** Returns the result of a rewind for a position that is not beyond its target. */
    private static PositionStanding staying(HomeGroup known, PositionStanding planned) {
        return known.hidesOffset(planned) ? planned.unmoved().withoutOffset() : planned.unmoved();
    }

    /**
     * Returns a reset to the present offset, if the next reader would otherwise miss records from the target of a rewind on:
     * Kafka's consumers see no offset, or such records are marked as finished. Null: the position needs no change.
     */
    private static @Nullable PositionOrder inPlace(HomeGroup known, PositionStanding planned) {
        PositionStanding stays = staying(known, planned);
        if (stays.fault() != null || stays.isOutOfRange()) {
            return null;
        }
        long finishedEnd =
                Progress.parse(stays.position(), stays.commit().metadata()).end();
        return known.hidesOffset(planned) || finishedEnd > planned.position()
                ? new PositionOrder(
                        stays.partition(), Subscription.Start.AT_OFFSET, stays.position(), PositionOrder.Kind.RESET)
                : null;
    }

    private List<PositionStanding> reset(HomeGroup known, Map<PartitionId, PositionOrder> orders, long deadlineNanos) {
        List<PositionStanding> results = new ArrayList<>();
        Map<UUID, List<PositionOrder>> missing = new HashMap<>();
        for (PositionStanding one : positions.carryOut(known.id(), List.copyOf(orders.values()), deadlineNanos)) {
            if (one.fault() != null && one.fault().code() == ErrorCode.POSITION_NOT_READY) {
                missing.computeIfAbsent(one.partition().topic(), id -> new ArrayList<>())
                        .add(Objects.requireNonNull(orders.get(one.partition())));
            } else {
                results.add(one);
            }
        }
        missing.forEach((topic, some) -> results.addAll(resetMissing(known, topic, some, deadlineNanos)));
        List<Held> taken = results.stream()
                .filter(one -> one.fault() == null)
                .map(one -> new Held(one.partition(), one.ownerEpoch()))
                .toList();
        coordinator.publish(known.id(), new GroupEvent.Reset(taken));
        taken.stream().mapToLong(Held::epoch).max().ifPresent(epoch -> classic.fence(known.name(), epoch));
        return results;
    }

    private List<PositionStanding> resetMissing(
            HomeGroup known, UUID topicId, List<PositionOrder> missing, long deadlineNanos) {
        try {
            Topic topic = partitions.image().topic(topicId);
            if (topic != null) {
                completion.begin(known, topic, Subscription.Start.AT_START, 0, deadlineNanos);
            }
            return positions.carryOut(known.id(), missing, deadlineNanos);
        } catch (FaultException e) {
            return Lists.transform(missing, order -> PositionStanding.failed(order.partition(), e.fault()));
        }
    }
}
