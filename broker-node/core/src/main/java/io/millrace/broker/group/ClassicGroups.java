package io.millrace.broker.group;

import com.google.common.collect.Lists;
import io.millrace.broker.access.Caller;
import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import io.millrace.broker.coordinator.LeaderTerm;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.Formats;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.metadata.routing.PositionStanding;
import io.millrace.broker.metadata.routing.ShardCommands;
import io.millrace.broker.metadata.routing.Waiting;
import io.millrace.broker.name.GroupName;
import io.millrace.broker.name.QualifiedName;
import io.millrace.common.Faults;
import io.millrace.error.ErrorCode;
import io.millrace.replication.shard.Shard;
import io.millrace.replication.state.Group;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.ShardCommand;
import io.millrace.replication.state.row.MembersRow;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The replicated state of Kafka's groups. All their protocols use the kind CLASSIC. A
 * front-end coordinates them. Thread safe; calls block for up to their deadline, except where they return a future.
 */
public record ClassicGroups(
        Partitions partitions,
        HomeGroups groups,
        ShardCommands commands,
        GroupPositions positions,
        GroupCoordinator coordinator,
        ClassicLink link,
        ShareGroups shares,
        GroupMemory memory,
        RandomGenerator random,
        LongSupplier nanos) {
    /** Maximum number of positions in one log entry, so that its header stays small. */
    private static final int POSITIONS_AT_ONCE = 250;

    /** Maximum number of characters of metadata in one log entry, for the same reason. */
    private static final int METADATA_AT_ONCE = 16 << 10;

    /**
     * A group in its home shard, in a term in which this broker leads it.
     *
     * @param members as stored; their generation is not below any owner epoch of the group's positions
     */
    public record Opened(LeaderTerm term, UUID id, QualifiedName name, MembersRow.Stored members) {
        public Shard home() {
            return term.shard();
        }

        /** Whether the group was not deleted, and had no native members since. */
        public boolean isCurrent() {
            Group now = home().groups().get(name.key());
            return now != null
                    && now.id().equals(id)
                    && now.state() == Group.State.LIVE
                    && now.kind() == Group.Kind.CLASSIC;
        }

        private boolean isDeleted() {
            Group now = home().groups().get(name.key());
            return now == null || !now.id().equals(id) || now.state() == Group.State.DELETING;
        }
    }

    /**
     * Checks whether a caller may do this with a group.
     *
     * @throws io.millrace.error.FaultException INVALID_GROUP_NAME, NOT_AUTHORIZED
     */
    public void check(Caller caller, Operation operation, String name) {
        groups.check(caller.qualify(name));
        caller.require(operation, Resource.group(name));
    }

    /** Returns whether all brokers know the stored form of these groups: see {@link Formats}. */
    public boolean isAvailable() {
        return partitions.image().formats() >= Formats.SECOND;
    }

    /**
     * Returns a group that this broker coordinates, for callers whose rights were checked.
     *
     * @param create whether to create the group, or to make an existing one without members a classic one; otherwise
     *     the result is then null
     * @throws io.millrace.error.FaultException NOT_LEADER, SHARD_UNAVAILABLE, GROUP_NOT_READY,
     *     GROUP_HAS_MEMBERS: of the native protocol
     */
    public @Nullable Opened open(QualifiedName name, boolean create, long deadlineNanos) {
        Shard home = partitions.shard(partitions.home(name));
        LeaderTerm term = new LeaderTerm(home, home.leadership().term());
        Group group = home.groups().get(name.key());
        if (group == null) {
            if (!create) {
                return null;
            }
            group = commands.here(
                            home.id(),
                            new ShardCommand.CreateGroup(name.key(), new UUID(random.nextLong(), random.nextLong())),
                            GroupName.resource(name),
                            deadlineNanos)
                    .group();
        }
        if (group.state() != Group.State.LIVE) {
            throw Faults.failed(
                    ErrorCode.GROUP_NOT_READY, GroupName.resource(name), "The group is being deleted. Try again.");
        }
        MembersRow.Stored members =
                group.kind() == Group.Kind.CLASSIC ? home.groups().members(group.id()) : null;
        if (members == null && !create) {
            return null;
        }
        return new Opened(term, group.id(), name, members == null ? convert(home, group, deadlineNanos) : members);
    }

    /** Returns whether a group exists and is a classic one. Faults: those of its home shard. */
    public boolean exists(QualifiedName name) {
        Group group = partitions.shard(partitions.home(name)).groups().get(name.key());
        return group != null && group.kind() == Group.Kind.CLASSIC;
    }

    /** Returns whether a group has positions. Faults: those of its home shard, and of leaders that do not answer. */
    public boolean hasPositions(QualifiedName name, long deadlineNanos) {
        Group group = partitions.shard(partitions.home(name)).groups().get(name.key());
        return group != null
                && !positions(group.id(), dataShards(), deadlineNanos).isEmpty();
    }

    /** Makes a group without members a classic one. */
    private MembersRow.Stored convert(Shard home, Group group, long deadlineNanos) {
        refuseNativeMembers(home, group, deadlineNanos);
        // The row of earlier Kafka members outlives native ones, and refuses a lower generation.
        MembersRow.Stored earlier = home.groups().members(group.id());
        int ownerEpoch = (int) Math.min(Integer.MAX_VALUE, highestEpoch(group.id(), deadlineNanos));
        int generation = Math.max(ownerEpoch, earlier == null ? 0 : earlier.generation());
        String resource = GroupName.resource(QualifiedName.ofKey(group.name()));
        Waiting.await(
                        home.putMembers(group.id(), generation, 0, ByteBuffer.allocate(0), deadlineNanos),
                        resource,
                        deadlineNanos,
                        nanos)
                .orThrow(resource);
        return new MembersRow.Stored(generation, 0, new byte[0]);
    }

    private void refuseNativeMembers(Shard home, Group group, long deadlineNanos) {
        String resource = GroupName.resource(QualifiedName.ofKey(group.name()));
        var view = Waiting.await(coordinator.view(group.id()), resource, deadlineNanos, nanos);
        if ((view != null && !view.members().isEmpty())
                || home.groups().owners(group.id()).stream().anyMatch(one -> one.owner() != null)) {
            throw Faults.failed(
                    ErrorCode.GROUP_HAS_MEMBERS,
                    resource,
                    "The group has active members that use the Millrace protocol. Stop them, or use another group name.");
        }
    }

    /** Positions refuse generations below their owner epochs. */
    private long highestEpoch(UUID group, long deadlineNanos) {
        return positions(group, groups.dataShards(), deadlineNanos).stream()
                .mapToLong(PositionStanding::ownerEpoch)
                .max()
                .orElse(0);
    }

    /** Returns the names of the groups with members in a shard that this broker leads. */
    public List<QualifiedName> withMembers(Shard home) {
        List<QualifiedName> names = new ArrayList<>();
        for (Group group : home.groups().all()) {
            MembersRow.Stored members = group.kind() == Group.Kind.CLASSIC && group.state() == Group.State.LIVE
                    ? home.groups().members(group.id())
                    : null;
            if (members != null && members.count() > 0) {
                names.add(QualifiedName.ofKey(group.name()));
            }
        }
        return names;
    }

    /**
     * Sets positions of a group, also to lower offsets. A negative offset deletes the position. If the group is deleted
     * meanwhile, the positions are deleted again.
     *
     * @throws io.millrace.error.FaultException FENCED: a position has an owner epoch above the generation;
     *     METADATA_TOO_LARGE, UNKNOWN_PARTITION, NOT_LEADER, or those of a write
     */
    public void store(
            Opened group, int shard, long generation, List<ShardCommand.StoredPosition> stored, long deadlineNanos) {
        store(group, shard, generation, stored, command -> command, deadlineNanos);
    }

    /** As the other method, with commands that wrap the positions, such as those of a transaction. */
    public void store(
            Opened group,
            int shard,
            long generation,
            List<ShardCommand.StoredPosition> stored,
            Function<ShardCommand.StorePositions, ShardCommand<?>> wrap,
            long deadlineNanos) {
        for (List<ShardCommand.StoredPosition> some : entries(stored)) {
            try {
                execute(
                        group,
                        shard,
                        wrap.apply(new ShardCommand.StorePositions(group.id(), generation, some)),
                        deadlineNanos);
            } finally {
                if (group.isDeleted()) {
                    // The deletion may have passed this shard before the positions were written.
                    List<PartitionId> written = some.stream()
                            .map(ShardCommand.StoredPosition::partition)
                            .toList();
                    execute(group, shard, new ShardCommand.DropPositions(group.id(), written), deadlineNanos);
                }
            }
        }
        if (!group.term().isCurrent()) {
            // The next coordinator may have found no positions, and may have deleted the group as unused.
            throw Faults.unknown(
                    ErrorCode.NOT_LEADER,
                    GroupName.resource(group.name()),
                    "This broker is no longer the group's coordinator. Retry the commit.");
        }
    }

    /** Splits positions into parts that fit into one log entry each. */
    private static List<List<ShardCommand.StoredPosition>> entries(List<ShardCommand.StoredPosition> all) {
        List<List<ShardCommand.StoredPosition>> entries = new ArrayList<>();
        int from = 0;
        int metadata = 0;
        for (int to = 1; to <= all.size(); to++) {
            metadata += all.get(to - 1).metadata().length();
            if (to == all.size() || to - from == POSITIONS_AT_ONCE || metadata >= METADATA_AT_ONCE) {
                entries.add(all.subList(from, to));
                from = to;
                metadata = 0;
            }
        }
        return entries;
    }

    private void execute(Opened group, int shard, ShardCommand<?> command, long deadlineNanos) {
        commands.execute(shard, command, GroupName.resource(group.name()), deadlineNanos);
    }

    /** Deletes positions of a group. */
    public void drop(Opened group, Collection<PartitionId> dropped, long deadlineNanos) {
        ClusterImage image = partitions.image();
        Map<Integer, List<PartitionId>> byShard = new HashMap<>();
        for (PartitionId one : dropped) {
            Topic topic = image.topic(one.topic());
            if (topic != null) {
                byShard.computeIfAbsent(Partitions.shardOf(topic, one.number()), shard -> new ArrayList<>())
                        .add(one);
            }
        }
        byShard.forEach((shard, all) -> Lists.partition(all, POSITIONS_AT_ONCE)
                .forEach(some ->
                        execute(group, shard, new ShardCommand.DropPositions(group.id(), some), deadlineNanos)));
    }

    /**
     * As the other method, by name; returns none if the group does not exist. Faults: also those of its home shard.
     *
     * @param isStable whether a former leader must not answer. It may lack the offsets of a transaction
     */
    public List<PositionStanding> positions(
            Caller caller, String name, Collection<Integer> shards, boolean isStable, long deadlineNanos) {
        check(caller, Operation.DESCRIBE, name);
        QualifiedName qualified = caller.qualify(name);
        Shard home = partitions.shard(partitions.home(qualified));
        boolean confirms = isStable && partitions.image().formats() >= Formats.THIRD;
        if (confirms) {
            Waiting.await(
                    home.execute(new ShardCommand.ReadBarrier(), deadlineNanos),
                    GroupName.resource(name),
                    deadlineNanos,
                    nanos);
        }
        Group group = home.groups().get(qualified.key());
        if (group == null) {
            return List.of();
        }
        return confirms
                ? collect(group.id(), positions.confirmed(shards, group.id(), deadlineNanos), deadlineNanos)
                : positions(group.id(), shards, deadlineNanos);
    }

    /**
     * Returns the positions of a group in some shards.
     *
     * @throws io.millrace.error.FaultException the fault of a leader that does not answer
     */
    public List<PositionStanding> positions(UUID group, Collection<Integer> shards, long deadlineNanos) {
        return collect(group, positions.all(shards, group, deadlineNanos), deadlineNanos);
    }

    private List<PositionStanding> collect(
            UUID group, Map<Integer, CompletableFuture<List<PositionStanding>>> reads, long deadlineNanos) {
        List<PositionStanding> all = new ArrayList<>();
        for (CompletableFuture<List<PositionStanding>> one : reads.values()) {
            all.addAll(Waiting.await(one, GroupName.resource(group.toString()), deadlineNanos, nanos));
        }
        return all;
    }

    /** Returns all shards that may contain positions. */
    public List<Integer> dataShards() {
        return groups.dataShards();
    }
}
