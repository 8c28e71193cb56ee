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
import io.millrace.broker.metadata.routing.Route;
import io.millrace.broker.metadata.routing.ShardCommands;
import io.millrace.broker.metadata.routing.Waiting;
import io.millrace.broker.name.QualifiedName;
import io.millrace.error.ErrorCode;
import io.millrace.error.FaultException;
import io.millrace.member.Progress;
import io.millrace.protocol.Faults;
import io.millrace.replication.state.Group;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.ShardCommand;
import io.millrace.replication.state.Subscription;
import io.millrace.replication.state.row.OffsetGaps;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.IntToLongFunction;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Resets, pauses and deletes groups on request of an operator. Only the broker that leads a group's home shard does so;
 * others answer NOT_LEADER. Thread safe; calls block for up to their deadline.
 */
public record GroupAdmin(
        Partitions partitions,
        HomeGroups groups,
        GroupInspector inspector,
        ShardCommands commands,
        GroupPositions positions,
        PositionCompletion completion,
        GroupCoordinator coordinator,
        ClassicLink classic,
        ShareGroups shares,
        LongSupplier nanos) {
    private static final Logger LOG = LoggerFactory.getLogger(GroupAdmin.class);

    /** Maximum number of partitions in one log entry, so that its header stays small. */
    private static final int PARTITIONS_AT_ONCE = 1_000;

    /** Some partitions of a group. {@code topic} empty: all; {@code numbers} empty: all of the topic. */
    public record Selection(String topic, List<Integer> numbers) {
        public Selection {
            numbers = List.copyOf(numbers);
        }

        @Override
        public String toString() {
            return topic.isEmpty()
                    ? "all topics"
                    : topic + (numbers.isEmpty() ? "" : " (" + numbers.size() + " partitions)");
        }
    }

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
            Selection selection,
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
                caller, name, new Selection(topic, List.copyOf(offsets.keySet())), target, dryRun, deadlineNanos);
    }

    private List<Reset> resetAudited(
            Caller caller, String name, Selection selection, Target target, boolean dryRun, long deadlineNanos) {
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
            Caller caller, String name, Selection selection, Target target, boolean dryRun, long deadlineNanos) {
        HomeGroup known = groups.get(caller.qualify(name));
        if (ShareGroups.isShare(classic.members(known, deadlineNanos))) {
            throw Faults.invalid(
                    known.resource(),
                    "A share group has no committed offsets. Use kafka-share-groups.sh --reset-offsets, or rewind its queue.");
        }
        List<PartitionId> selected = new ArrayList<>();
        ClusterImage image = partitions.image();
        for (PartitionId partition : selected(caller, known, selection, true, deadlineNanos)) {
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
                        .thenComparing(one -> one.standing().partition().number()))
                .toList();
    }

    /** Returns the result of a rewind for a position that is not beyond its target. */
    private static PositionStanding staying(HomeGroup known, PositionStanding planned) {
        return isHidden(known, planned) ? planned.unmoved().withoutOffset() : planned.unmoved();
    }

    private static boolean isHidden(HomeGroup known, PositionStanding position) {
        return known.group().kind() == Group.Kind.CLASSIC && !position.isChosen();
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
        return isHidden(known, planned) || finishedEnd > planned.position()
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

    private List<PartitionId> selected(
            Caller caller, HomeGroup known, Selection selection, boolean isStrict, long deadlineNanos) {
        if (selection.topic().isEmpty()) {
            return inspector.partitionsOf(known, isStrict, deadlineNanos);
        }
        Topic topic = partitions.topic(caller, selection.topic());
        List<Integer> numbers = partitions.numbers(topic, selection.numbers());
        for (int number : numbers) {
            if (number < 0 || number >= topic.partitions().size()) {
                throw Faults.failed(
                        ErrorCode.UNKNOWN_PARTITION,
                        Topic.resource(topic.name(), number),
                        "The partition does not exist. The topic has partitions 0 to "
                                + (topic.partitions().size() - 1) + ".");
            }
        }
        return numbers.stream()
                .map(number -> new PartitionId(topic.id(), number))
                .toList();
    }

    /**
     * Pauses or resumes partitions, and returns how many partitions of the group are paused now.
     *
     * @throws FaultException also INVALID_REQUEST: a classic group cannot be paused
     */
    public int pause(Caller caller, String name, Selection selection, boolean paused, long deadlineNanos) {
        return caller.change(Operation.ALTER, Resource.group(name))
                .with((paused ? "pause " : "resume ") + selection)
                .get(() -> setPaused(caller, name, selection, paused, deadlineNanos));
    }

    private int setPaused(Caller caller, String name, Selection selection, boolean paused, long deadlineNanos) {
        HomeGroup known = groups.get(caller.qualify(name));
        if (paused && known.group().kind() == Group.Kind.CLASSIC) {
            throw Faults.invalid(
                    known.resource(),
                    "Cannot pause a group of Kafka consumers, because their fetch requests do not identify the group."
                            + " Stop the consumers, or call pause() on them.");
        }
        List<PartitionId> selected = selected(caller, known, selection, false, deadlineNanos);
        for (int from = 0; from < selected.size(); from += PARTITIONS_AT_ONCE) {
            List<PartitionId> some = selected.subList(from, Math.min(selected.size(), from + PARTITIONS_AT_ONCE));
            change(known, new ShardCommand.PausePartitions(known.id(), some, paused), deadlineNanos);
            coordinator.publish(known.id(), new GroupEvent.Paused(Set.copyOf(some), paused));
        }
        return GroupInspector.paused(known).size();
    }

    void change(HomeGroup known, ShardCommand<?> command, long deadlineNanos) {
        String resource = known.resource();
        Waiting.await(known.home().execute(command, deadlineNanos), resource, deadlineNanos, nanos)
                .orThrow(resource);
    }

    /**
     * Deletes a group and its positions. This is a saga: the intent is committed in the home shard, then every shard
     * deletes its state of the group, the home shard last.
     *
     * @param force deletes the group even if it has members
     */
    public void delete(Caller caller, String name, boolean force, long deadlineNanos) {
        QualifiedName qualified = caller.qualify(name);
        caller.change(Operation.DELETE, Resource.group(name))
                .run(() -> classic.suspended(qualified, deadlineNanos, () -> {
                    HomeGroup known = groups.get(qualified);
                    if (!force) {
                        refuseMembers(known, deadlineNanos);
                    }
                    delete(known, deadlineNanos);
                    return true;
                }));
    }

    private void refuseMembers(HomeGroup known, long deadlineNanos) {
        int members = inspector.members(known, deadlineNanos).summary().members();
        if (members > 0) {
            throw Faults.failed(
                    ErrorCode.GROUP_HAS_MEMBERS,
                    known.resource(),
                    "The group has " + members + " members. Stop them, or force the deletion.");
        }
    }

    private void delete(HomeGroup known, long deadlineNanos) {
        change(known, new ShardCommand.RetireGroup(known.id()), deadlineNanos);
        finishDeletion(known, deadlineNanos);
    }

    /** Deletes a classic group if it has no members, used positions, queues or settings, and returns whether it did. */
    boolean deleteIfUnused(HomeGroup seen, long deadlineNanos) {
        // The first check keeps groups that are in use from being suspended.
        return isUnused(seen, deadlineNanos)
                && classic.suspended(seen.name(), deadlineNanos, () -> {
                    HomeGroup known = groups.get(seen.name());
                    if (!isUnused(known, deadlineNanos)) {
                        return false;
                    }
                    delete(known, deadlineNanos);
                    return true;
                });
    }

    private boolean isUnused(HomeGroup known, long deadlineNanos) {
        ClassicLink.Members members = classic.members(known, deadlineNanos);
        return members != null
                && members.isIdle()
                && known.home().groups().settings(known.id()).isEmpty()
                && !(ShareGroups.isShare(members) && shares.hasQueues(known.name()))
                && commands.router()
                        .run(
                                deadlineNanos,
                                image -> image.servingShards().stream()
                                        .allMatch(shard -> positions
                                                .byShard(
                                                        image,
                                                        List.of(shard),
                                                        List.of(known.id()),
                                                        false,
                                                        deadlineNanos)
                                                .values()
                                                .stream()
                                                .allMatch(one -> one.get().get(0).stream()
                                                        .noneMatch(PositionStanding::isUsed))))
                // The cheaper reads above may come from former leaders.
                && positions.read(known.id(), ClusterImage::servingShards, true, deadlineNanos).stream()
                        .noneMatch(PositionStanding::isUsed)
                // A native member may have joined, which owns no partition yet.
                && Waiting.await(coordinator.view(known.id()), known.resource(), deadlineNanos, nanos) == null;
    }

    private void finishDeletion(HomeGroup known, long deadlineNanos) {
        UUID id = known.id();
        String resource = known.resource();
        var unusedEnd = Waiting.await(coordinator.delete(id), resource, deadlineNanos, nanos);
        // No position is created for a retired group, but one may be under way.
        completion.locked(known, deadlineNanos, () -> {});
        if (ShareGroups.isShare(classic.members(known, deadlineNanos))) {
            shares.deleteQueues(known.name(), deadlineNanos);
        }

        var unused = commands.router().run(deadlineNanos, image -> {
            int home = image.homeShard(known.name());
            for (int shard : image.servingShards()) {
                if (shard != home) {
                    commands.execute(new Route(shard, image), new ShardCommand.DropGroup(id), resource, deadlineNanos);
                }
            }
            return commands.execute(new Route(home, image), new ShardCommand.DropGroup(id), resource, deadlineNanos);
        });
        LOG.info("Deleted group {} (id {})", known.name(), id);
    }

    /**
     * Finishes interrupted deletions of groups whose home shards this broker leads. A fault is logged, and the group is
     * left for the next call.
     */
    public void reconcile(long timeoutNanos) {
        for (HomeGroup known : groups.all()) {
            if (known.group().state() == Group.State.DELETING) {
                try {
                    finishDeletion(known, nanos.getAsLong() + timeoutNanos);
                } catch (FaultException e) {
                    LOG.warn("Failed to delete group {}; will retry: {}", known.name(), e.getMessage());
                }
            }
        }
    }
}
