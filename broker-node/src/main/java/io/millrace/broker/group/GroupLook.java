package io.millrace.broker.group;

import io.millrace.broker.access.Caller;
import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import io.millrace.broker.group.HomeGroups.HomeGroup;
import io.millrace.broker.group.state.GroupView;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.metadata.routing.PositionStanding;
import io.millrace.broker.metadata.routing.Waiting;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import io.millrace.replication.state.Group;
import io.millrace.replication.state.Ownership;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.Subscription;
import io.millrace.replication.state.row.MembersRow;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Describes groups whose home shards this broker leads. Thread safe; calls block for up to their deadline. Faults:
 * those of {@link HomeGroups}.
 */
public record GroupLook(
        Partitions partitions,
        HomeGroups groups,
        GroupPositions positions,
        GroupCoordinator coordinator,
        LastHeard heard,
        InstantSource wallClock,
        LongSupplier nanos) {
    /** @param view null: the group has no members */
    public record Description(
            GroupSummary summary, @Nullable GroupView view, List<GroupPartition> partitions) {
        public Description {
            partitions = List.copyOf(partitions);
        }

        /** Returns the lag over all partitions whose leaders answered. */
        public PositionStanding.Lag lag() {
            return partitions.stream()
                    .map(one -> one.standing().lag())
                    .reduce(PositionStanding.Lag.NONE, PositionStanding.Lag::and);
        }
    }

    /** Returns the groups of the caller's namespace that this broker coordinates, sorted by name. */
    public List<GroupSummary> ledHere(Caller caller, long deadlineNanos) {
        return groups.all().stream()
                .filter(known -> known.name().namespace().equals(caller.namespace()))
                .filter(known -> caller.may(
                        Operation.DESCRIBE, Resource.group(known.name().name())))
                .map(known -> summary(known, owners(known), view(known, deadlineNanos)))
                .sorted(Comparator.comparing(GroupSummary::name))
                .toList();
    }

    /** Returns the coordinator's view; null: the group has no members. */
    @Nullable
    GroupView view(HomeGroup known, long deadlineNanos) {
        return view(known, Map.of(), deadlineNanos);
    }

    /** @param heard for classic groups: the time since each member was heard, by its id */
    private @Nullable GroupView view(HomeGroup known, Map<String, Long> heard, long deadlineNanos) {
        MembersRow.Stored classic = known.group().kind() == Group.Kind.CLASSIC
                ? known.home().groups().members(known.id())
                : null;
        if (classic != null) {
            return classic.count() == 0
                    ? null
                    : ClassicView.of(known.name().namespace(), classic, heard, partitions.image());
        }
        return Waiting.await(coordinator.view(known.id()), known.resource(), deadlineNanos, nanos);
    }

    private static List<Ownership> owners(HomeGroup known) {
        return known.home().groups().owners(known.id());
    }

    private static GroupSummary summary(HomeGroup known, List<Ownership> owners, @Nullable GroupView view) {
        GroupSummary.State state = known.group().state() == Group.State.DELETING
                ? GroupSummary.State.DELETING
                : view == null || view.members().isEmpty()
                        ? GroupSummary.State.EMPTY
                        : view.isHandingOver() ? GroupSummary.State.HANDING_OVER : GroupSummary.State.STABLE;
        return new GroupSummary(
                known.name().name(),
                known.id(),
                state,
                view == null ? 0 : view.members().size(),
                known.group().kind() == Group.Kind.CLASSIC
                        ? view == null ? 0 : view.partitions().size()
                        : (int) owners.stream()
                                .filter(one -> one.owner() != null)
                                .count(),
                (int) owners.stream().filter(Ownership::paused).count());
    }

    public Description describe(Caller caller, String name, long deadlineNanos) {
        caller.require(Operation.DESCRIBE, Resource.group(name));
        HomeGroup known = groups.get(caller.qualify(name));
        Map<String, Long> heardNanosAgo = known.group().kind() == Group.Kind.CLASSIC
                ? Waiting.await(heard.of(known.name()), known.resource(), deadlineNanos, nanos)
                : Map.of();
        GroupView view = view(known, heardNanosAgo, deadlineNanos);
        List<Ownership> owners = owners(known);
        List<GroupPartition> visible = partitions(known, owners, view, deadlineNanos).stream()
                .filter(one -> caller.may(Operation.DESCRIBE, Resource.topic(one.topic())))
                .toList();
        return new Description(summary(known, owners, view), view, visible);
    }

    /** Returns an explainer of why partitions of the group deliver nothing. */
    public Explainer explainer(Description group) {
        return new Explainer(group.view(), wallClock.millis());
    }

    private List<GroupPartition> partitions(
            HomeGroup known, List<Ownership> owners, @Nullable GroupView view, long deadlineNanos) {
        ClusterImage image = partitions.image();
        Map<PartitionId, PositionStanding> standings = standings(known, deadlineNanos);
        Map<PartitionId, GroupView.SeatView> seats = new HashMap<>();
        if (view != null) {
            view.partitions().forEach(seat -> seats.put(seat.partition(), seat));
        }
        Set<PartitionId> paused = owners.stream()
                .filter(Ownership::paused)
                .map(Ownership::partition)
                .collect(Collectors.toSet());
        List<GroupPartition> all = new ArrayList<>();
        standings.forEach((partition, standing) -> {
            Topic topic = image.topic(partition.topic());
            if (topic != null) {
                all.add(new GroupPartition(topic.name(), standing, seats.get(partition), paused.contains(partition)));
            }
        });
        all.sort(Comparator.comparing(GroupPartition::topic)
                .thenComparingInt(one -> one.standing().partition().number()));
        return all;
    }

    /**
     * Returns the positions on all partitions on which the group has a position or will get one. If a leader does not
     * answer, its partitions have the fault.
     */
    Map<PartitionId, PositionStanding> standings(HomeGroup known, long deadlineNanos) {
        // Keeps the order of the answers. Each of them is sorted, so the final sort is fast.
        Map<PartitionId, PositionStanding> standings = new LinkedHashMap<>();
        Map<Integer, Fault> silent = new HashMap<>();
        positions.all(groups.dataShards(), known.id(), deadlineNanos).forEach((shard, answer) -> {
            try {
                Waiting.await(answer, known.resource(), deadlineNanos, nanos)
                        .forEach(one -> standings.put(one.partition(), one));
            } catch (FaultException e) {
                silent.put(shard, e.fault());
            }
        });
        for (Subscription one : known.home().groups().subscriptions(known.id())) {
            Topic topic = partitions.image().topic(known.name().namespace().qualify(one.topic()));
            if (topic != null) {
                addMissing(standings, topic, silent);
            }
        }
        return standings;
    }

    private static void addMissing(
            Map<PartitionId, PositionStanding> standings, Topic topic, Map<Integer, Fault> silent) {
        for (int number = 0; number < topic.partitions().size(); number++) {
            PartitionId partition = new PartitionId(topic.id(), number);
            if (!standings.containsKey(partition)) {
                Fault fault = silent.get(topic.partitions().get(number).shard());
                standings.put(
                        partition,
                        PositionStanding.failed(
                                partition,
                                fault != null
                                        ? fault
                                        : Fault.of(
                                                ErrorCode.POSITION_NOT_READY,
                                                Topic.resource(topic.name(), number),
                                                "The group has no position here yet.")));
            }
        }
    }
}
