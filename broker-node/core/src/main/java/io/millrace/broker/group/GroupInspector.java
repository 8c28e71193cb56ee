package io.millrace.broker.group;

import com.google.common.util.concurrent.Uninterruptibles;
import io.millrace.broker.access.Caller;
import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import io.millrace.broker.group.HomeGroups.HomeGroup;
import io.millrace.broker.group.state.GroupView;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.routing.Bounds;
import io.millrace.broker.metadata.routing.Numbers;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.metadata.routing.PositionStanding;
import io.millrace.broker.metadata.routing.ShardCommands;
import io.millrace.broker.metadata.routing.Waiting;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import io.millrace.internal.v1.GroupMembers;
import io.millrace.protocol.Faults;
import io.millrace.replication.state.Group;
import io.millrace.replication.state.Ownership;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.Subscription;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.IntSummaryStatistics;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Semaphore;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Describes groups whose home shards this broker leads. Thread safe; calls block for up to their deadline. Faults:
 * those of {@link HomeGroups}.
 *
 * @param listings limits the concurrent listings, each of which has all groups in memory
 */
public record GroupInspector(
        Partitions partitions,
        HomeGroups groups,
        ShardCommands commands,
        GroupPositions positions,
        GroupCoordinator coordinator,
        ClassicLink classic,
        ShareGroups shares,
        Semaphore listings,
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
        if (!Uninterruptibles.tryAcquireUninterruptibly(
                listings, Duration.ofNanos(deadlineNanos - nanos.getAsLong()))) {
            throw Faults.failed(ErrorCode.OVERLOADED, "", "Too many concurrent requests to list groups. Try again.");
        }
        try {
            return summaries(caller, deadlineNanos);
        } finally {
            listings.release();
        }
    }

    private List<GroupSummary> summaries(Caller caller, long deadlineNanos) {
        return groups.all().stream()
                .filter(known -> known.name().namespace().equals(caller.namespace()))
                .filter(known -> caller.may(
                        Operation.DESCRIBE, Resource.group(known.name().name())))
                .map(known -> members(known, deadlineNanos).summary())
                .sorted(Comparator.comparing(GroupSummary::name))
                .toList();
    }

    /** Returns a group with its members, and without its partitions. */
    public Description members(Caller caller, String name, long deadlineNanos) {
        caller.require(Operation.DESCRIBE, Resource.group(name));
        return members(groups.get(caller.qualify(name)), deadlineNanos);
    }

    Description members(HomeGroup known, long deadlineNanos) {
        ClassicLink.Members members = classic.members(known, deadlineNanos);
        if (members != null) {
            GroupView view = members.group().getMembersCount() == 0
                    ? null
                    : ClassicView.of(known.name().namespace(), members, partitions.image());
            int owned = view == null ? 0 : view.partitions().size();
            return new Description(summary(known, view, owned, members.group()), view, List.of());
        }
        GroupView view = Waiting.await(coordinator.view(known.id()), known.resource(), deadlineNanos, nanos);
        int owned = (int) known.home().groups().owners(known.id()).stream()
                .filter(one -> one.owner() != null)
                .count();
        return new Description(summary(known, view, owned, null), view, List.of());
    }

    /** Returns the paused partitions. Kafka's clients ignore a pause from the time before they used the group. */
    static Set<PartitionId> paused(HomeGroup known) {
        return known.group().kind() == Group.Kind.CLASSIC
                ? Set.of()
                : known.home().groups().owners(known.id()).stream()
                        .filter(Ownership::paused)
                        .map(Ownership::partition)
                        .collect(Collectors.toSet());
    }

    /** @param kafka null: the group is a native one */
    private static GroupSummary summary(
            HomeGroup known, @Nullable GroupView view, int owned, @Nullable GroupMembers kafka) {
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
                owned,
                paused(known).size(),
                known.group().kind() == Group.Kind.CLASSIC,
                kafka == null ? "consumer" : kafka.getProtocolType(),
                kafka != null && kafka.hasConsumer());
    }

    public Description describe(Caller caller, String name, long deadlineNanos) {
        caller.require(Operation.DESCRIBE, Resource.group(name));
        HomeGroup known = groups.get(caller.qualify(name));
        Description group = members(known, deadlineNanos);
        if (group.summary().isShare()) {
            return new Description(group.summary(), group.view(), shares.offsets(caller, name, deadlineNanos));
        }
        List<GroupPartition> visible = partitions(known, group.view(), deadlineNanos).stream()
                .filter(one -> caller.may(Operation.DESCRIBE, Resource.topic(one.topic())))
                .toList();
        return new Description(group.summary(), group.view(), visible);
    }

    /** Returns an explainer of why partitions of the group deliver nothing. */
    public Explainer explainer(Description group) {
        return new Explainer(group.view(), group.summary().isShare(), wallClock.millis());
    }

    private List<GroupPartition> partitions(HomeGroup known, @Nullable GroupView view, long deadlineNanos) {
        ClusterImage image = partitions.image();
        Map<Integer, Fault> silent = new HashMap<>();
        Map<PartitionId, PositionStanding> standings = standings(known, silent, deadlineNanos);
        Map<PartitionId, GroupView.SeatView> seats = new HashMap<>();
        if (view != null) {
            view.partitions().forEach(seat -> seats.put(seat.partition(), seat));
        }
        if (view != null && !view.claims()) {
            addUncommitted(standings, seats.keySet(), silent, deadlineNanos);
        }
        failIfNoneAnswered(standings, silent);
        Set<PartitionId> paused = paused(known);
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
        Map<Integer, Fault> silent = new HashMap<>();
        Map<PartitionId, PositionStanding> standings = standings(known, silent, deadlineNanos);
        failIfNoneAnswered(standings, silent);
        return standings;
    }

    /** @param silent receives the faults of the shards that do not answer */
    private Map<PartitionId, PositionStanding> standings(
            HomeGroup known, Map<Integer, Fault> silent, long deadlineNanos) {
        // Keeps the order of the answers. Each of them is sorted, so the final sort is fast.
        Map<PartitionId, PositionStanding> standings = new LinkedHashMap<>();
        ClusterImage image;
        do {
            image = partitions.image();
            silent.clear();
            positions
                    .byShard(image, image.servingShards(), known.id(), false, deadlineNanos)
                    .forEach((shard, answer) -> {
                        if (answer.fault() == null) {
                            answer.get().forEach(one -> standings.put(one.partition(), one));
                        } else {
                            silent.put(shard, answer.fault());
                        }
                    });
        } while (!silent.isEmpty() && commands.router().mayRepeat(image, deadlineNanos));
        for (Subscription one : known.home().groups().subscriptions(known.id())) {
            Topic topic = partitions.image().topic(known.name().namespace().qualify(one.topic()));
            if (topic != null) {
                addMissing(standings, topic, silent);
            }
        }
        if (!silent.isEmpty()) {
            addUnanswered(standings, silent);
        }
        return standings;
    }

    /** Adds the partitions in silent shards of the topics that the group reads: it may have positions there. */
    private void addUnanswered(Map<PartitionId, PositionStanding> standings, Map<Integer, Fault> silent) {
        for (UUID id : standings.keySet().stream().map(PartitionId::topic).collect(Collectors.toSet())) {
            Topic topic = partitions.image().topic(id);
            for (int number = 0; topic != null && number < topic.partitions().size(); number++) {
                Fault fault = silent.get(Partitions.shardOf(topic, number));
                if (fault != null) {
                    standings.computeIfAbsent(new PartitionId(id, number), one -> PositionStanding.failed(one, fault));
                }
            }
        }
    }

    /** An empty result would mean that the group has no positions and no lag. */
    private static void failIfNoneAnswered(Map<PartitionId, PositionStanding> standings, Map<Integer, Fault> silent) {
        if (standings.isEmpty() && !silent.isEmpty()) {
            throw silent.values().iterator().next().asException();
        }
    }

    /** Adds the assigned partitions without a position. Kafka's clients create a position by their first commit. */
    private void addUncommitted(
            Map<PartitionId, PositionStanding> standings,
            Set<PartitionId> assigned,
            Map<Integer, Fault> silent,
            long deadlineNanos) {
        Map<UUID, List<PartitionId>> byTopic = assigned.stream()
                .filter(one -> !standings.containsKey(one))
                .collect(Collectors.groupingBy(PartitionId::topic));
        byTopic.forEach((id, missing) -> {
            Topic topic = partitions.image().topic(id);
            if (topic != null) {
                uncommitted(topic, missing, silent, deadlineNanos).forEach(one -> standings.put(one.partition(), one));
            }
        });
    }

    private List<PositionStanding> uncommitted(
            Topic topic, List<PartitionId> missing, Map<Integer, Fault> silent, long deadlineNanos) {
        IntSummaryStatistics numbers =
                missing.stream().mapToInt(PartitionId::number).summaryStatistics();
        Map<Integer, Bounds> bounds;
        try {
            bounds = commands.bounds(topic, new Numbers(numbers.getMin(), numbers.getMax() + 1), deadlineNanos);
        } catch (FaultException e) {
            return missing.stream()
                    .map(one -> PositionStanding.failed(one, e.fault()))
                    .toList();
        }
        List<PositionStanding> standings = new ArrayList<>();
        for (PartitionId one : missing) {
            Fault fault = silent.get(Partitions.shardOf(topic, one.number()));
            Bounds found = bounds.get(one.number());
            if (fault != null) {
                standings.add(PositionStanding.failed(one, fault));
            } else if (found != null) {
                standings.add(atLogStart(one, found));
            }
        }
        return standings;
    }

    /** The broker does not know where a consumer began, so all records count as unread. */
    private PositionStanding atLogStart(PartitionId partition, Bounds bounds) {
        long records = Math.max(0, bounds.logEnd() - bounds.logStart());
        long oldestMillis = bounds.retention().oldestMillis();
        PositionStanding.Lag lag = records == 0
                ? PositionStanding.Lag.NONE
                : new PositionStanding.Lag(
                        records,
                        bounds.bytes(),
                        oldestMillis == 0 ? 0 : Math.max(0, wallClock.millis() - oldestMillis));
        return new PositionStanding(
                partition,
                null,
                bounds.logStart(),
                bounds.logStart(),
                0,
                null,
                bounds.logStart(),
                bounds.logEnd(),
                lag,
                0,
                0,
                PositionStanding.Commit.NONE);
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
                                                "The group has no committed offset for this partition yet.")));
            }
        }
    }
}
