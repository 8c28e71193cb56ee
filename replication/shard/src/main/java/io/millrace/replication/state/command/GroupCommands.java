package io.millrace.replication.state.command;

import static io.millrace.replication.state.command.WireValues.bytes;
import static io.millrace.replication.state.command.WireValues.map;
import static io.millrace.replication.state.command.WireValues.partition;
import static io.millrace.replication.state.command.WireValues.uuid;
import static io.millrace.replication.state.command.WireValues.uuidOrNull;
import static io.millrace.replication.state.command.WireValues.wire;

import io.millrace.error.ErrorCode;
import io.millrace.replication.state.CommandResult;
import io.millrace.replication.state.CommandResult.Refused;
import io.millrace.replication.state.Group;
import io.millrace.replication.state.Instance;
import io.millrace.replication.state.Ownership;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.ShardCommand.CreateGroup;
import io.millrace.replication.state.ShardCommand.DropGroup;
import io.millrace.replication.state.ShardCommand.GroupChanged;
import io.millrace.replication.state.ShardCommand.GroupCreated;
import io.millrace.replication.state.ShardCommand.GroupDropped;
import io.millrace.replication.state.ShardCommand.NameInstance;
import io.millrace.replication.state.ShardCommand.NewOwner;
import io.millrace.replication.state.ShardCommand.OwnersSet;
import io.millrace.replication.state.ShardCommand.PausePartitions;
import io.millrace.replication.state.ShardCommand.PutGroupSettings;
import io.millrace.replication.state.ShardCommand.PutMembers;
import io.millrace.replication.state.ShardCommand.RetireGroup;
import io.millrace.replication.state.ShardCommand.SetOwners;
import io.millrace.replication.state.ShardCommand.Subscribe;
import io.millrace.replication.state.Subscription;
import io.millrace.replication.state.UnknownEntryException;
import io.millrace.replication.state.reassignment.Fences;
import io.millrace.replication.state.row.GroupRow;
import io.millrace.replication.state.row.GroupSettingsRow;
import io.millrace.replication.state.row.InstanceRow;
import io.millrace.replication.state.row.MembersRow;
import io.millrace.replication.state.row.OwnershipRow;
import io.millrace.replication.state.row.PositionRow;
import io.millrace.replication.state.row.RowBytes;
import io.millrace.replication.state.row.SubscriptionRow;
import io.millrace.storage.Rows;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Commands about groups, applied in their home shard. Positions are stored in the shards of their partitions, so
 * {@link #drop} is sent to those shards too.
 */
public final class GroupCommands {
    /** The start of a subscription that ends. Earlier releases refuse it, whereas they would ignore a new field. */
    private static final int ENDED = 5;

    static final List<CommandType<?, ?>> TYPES = List.of(
            CommandType.of(
                            CreateGroup.class,
                            wire -> wire.getCreateGroupBuilder(),
                            (c, out) -> out.setName(c.name()).setGroupId(bytes(c.group())),
                            in -> new CreateGroup(in.getName(), uuid(in.getGroupId())),
                            (c, context) -> create(c, context.rows()))
                    .forwarded(
                            wire -> wire.getGroupCreatedBuilder(),
                            (r, out) -> out.setGroupId(bytes(r.group().id()))
                                    .setName(r.group().name())
                                    .setCreated(r.created()),
                            in -> new GroupCreated(
                                    new Group(
                                            uuid(in.getGroupId()),
                                            in.getName(),
                                            Group.Kind.MILLRACE,
                                            0,
                                            Group.State.LIVE),
                                    in.getCreated())),
            CommandType.of(
                    RetireGroup.class,
                    wire -> wire.getRetireGroupBuilder(),
                    (c, out) -> out.setGroupId(bytes(c.group())),
                    in -> new RetireGroup(uuid(in.getGroupId())),
                    (c, context) -> retire(c, context.rows())),
            CommandType.of(
                            DropGroup.class,
                            wire -> wire.getDropGroupBuilder(),
                            (c, out) -> out.setGroupId(bytes(c.group())),
                            in -> new DropGroup(uuid(in.getGroupId())),
                            (c, context) -> drop(c, context.rows()))
                    .forwarded(
                            wire -> wire.getGroupDroppedBuilder(),
                            (r, out) -> out.setExisted(r.existed()).setPositions(r.positions()),
                            in -> new GroupDropped(in.getExisted(), in.getPositions())),
            CommandType.of(
                    Subscribe.class,
                    wire -> wire.getSubscribeBuilder(),
                    GroupCommands::encodeSubscribe,
                    GroupCommands::decodeSubscribe,
                    (c, context) -> subscribe(c, context.rows())),
            CommandType.of(
                    SetOwners.class,
                    wire -> wire.getSetOwnersBuilder(),
                    GroupCommands::encodeOwners,
                    in -> new SetOwners(
                            uuid(in.getGroupId()),
                            map(in.getOwnersList(), GroupCommands::owner),
                            map(in.getGoneList(), WireValues::partition)),
                    (c, context) -> setOwners(c, context.rows())),
            CommandType.of(
                    NameInstance.class,
                    wire -> wire.getNameInstanceBuilder(),
                    (c, out) -> out.setGroupId(bytes(c.group()))
                            .setName(c.name())
                            .setMemberId(bytes(c.member()))
                            .setSessionMillis(c.sessionMillis()),
                    in -> new NameInstance(
                            uuid(in.getGroupId()), in.getName(), uuidOrNull(in.getMemberId()), in.getSessionMillis()),
                    (c, context) -> nameInstance(c, context.rows())),
            CommandType.of(
                    PausePartitions.class,
                    wire -> wire.getPausePartitionsBuilder(),
                    (c, out) -> out.setGroupId(bytes(c.group()))
                            .addAllPartitions(map(c.partitions(), WireValues::wire))
                            .setPaused(c.paused()),
                    in -> new PausePartitions(
                            uuid(in.getGroupId()), map(in.getPartitionsList(), WireValues::partition), in.getPaused()),
                    (c, context) -> pause(c, context.rows())),
            CommandType.of(
                    PutMembers.class,
                    wire -> wire.getPutMembersBuilder(),
                    (c, out) -> out.setGroupId(bytes(c.group()))
                            .setGeneration(c.generation())
                            .setCount(c.count())
                            .setLength(c.length()),
                    in -> decode(in.build()),
                    GroupCommands::putMembers),
            CommandType.of(
                    PutGroupSettings.class,
                    wire -> wire.getPutGroupSettingsBuilder(),
                    GroupCommands::encodeSettings,
                    GroupCommands::decodeSettings,
                    (c, context) -> putSettings(c, context.rows())));

    private GroupCommands() {}

    private static CommandResult create(CreateGroup command, Rows rows) {
        int nameBytes = RowBytes.utf8(command.name()).length;
        if (nameBytes > GroupRow.MAX_NAME_BYTES) {
            return new Refused(
                    ErrorCode.INVALID_GROUP_NAME,
                    "the group name has " + nameBytes + " bytes; the maximum is " + GroupRow.MAX_NAME_BYTES,
                    null);
        }
        Group named = GroupRow.find(rows, command.name());
        if (named != null) {
            return named.state() == Group.State.LIVE ? new GroupCreated(named, false) : notReady();
        }
        if (GroupRow.get(rows, command.group()) != null) {
            return new Refused(
                    ErrorCode.INVALID_REQUEST, "the group id is already used by a group with a different name", null);
        }
        Group group = new Group(command.group(), command.name(), Group.Kind.MILLRACE, 0, Group.State.LIVE);
        GroupRow.put(rows, group);
        return new GroupCreated(group, true);
    }

    private static CommandResult retire(RetireGroup command, Rows rows) {
        Group group = GroupRow.get(rows, command.group());
        if (group == null) {
            return unknown();
        }
        GroupRow.put(
                rows, new Group(group.id(), group.name(), group.kind(), group.generation() + 1, Group.State.DELETING));
        return new GroupChanged();
    }

    private static CommandResult subscribe(Subscribe command, Rows rows) {
        Refused refusal = refusal(rows, command.group());
        if (refusal != null) {
            return refusal;
        }
        command.ended().forEach(topic -> SubscriptionRow.delete(rows, command.group(), topic));
        for (Subscription wanted : command.subscriptions()) {
            if (SubscriptionRow.get(rows, command.group(), wanted.topic()) == null) {
                SubscriptionRow.put(rows, command.group(), wanted);
            }
        }
        return new GroupChanged();
    }

    private static CommandResult setOwners(SetOwners command, Rows rows) {
        Refused refusal = refusal(rows, command.group());
        if (refusal != null) {
            return refusal;
        }
        Refused otherProtocol = becomeNative(command.group(), rows);
        if (otherProtocol != null) {
            return otherProtocol;
        }
        List<Ownership> standing = new ArrayList<>();
        for (NewOwner wanted : command.owners()) {
            Ownership known = OwnershipRow.get(rows, command.group(), wanted.partition());
            boolean isPaused = known != null && known.paused();
            if (known == null || isAllowed(known, wanted)) {
                known = new Ownership(wanted.partition(), wanted.epoch(), wanted.owner(), isPaused);
                OwnershipRow.put(rows, command.group(), known);
            }
            standing.add(known);
        }
        command.gone().forEach(partition -> OwnershipRow.delete(rows, command.group(), partition));
        return new OwnersSet(standing);
    }

    /** Makes a group without members of Kafka's protocol a native one. Returns a refusal if it has such members. */
    private static @Nullable Refused becomeNative(UUID id, Rows rows) {
        Group group = GroupRow.get(rows, id);
        if (group == null || group.kind() != Group.Kind.CLASSIC) {
            return null;
        }
        MembersRow.Stored members = MembersRow.get(rows, id);
        if (members != null && members.count() > 0) {
            return new Refused(ErrorCode.GROUP_HAS_MEMBERS, "the group has members that use the Kafka protocol", null);
        }
        GroupRow.put(rows, new Group(id, group.name(), Group.Kind.MILLRACE, group.generation() + 1, group.state()));
        return null;
    }

    private static boolean isAllowed(Ownership known, NewOwner wanted) {
        return wanted.epoch() > known.epoch() || (wanted.epoch() == known.epoch() && wanted.owner() == null);
    }

    private static CommandResult nameInstance(NameInstance command, Rows rows) {
        Refused refusal = refusal(rows, command.group());
        if (refusal != null) {
            return refusal;
        }
        UUID member = command.member();
        if (member == null) {
            InstanceRow.delete(rows, command.group(), command.name());
        } else {
            InstanceRow.put(rows, command.group(), new Instance(command.name(), member, command.sessionMillis()));
        }
        return new GroupChanged();
    }

    private static CommandResult pause(PausePartitions command, Rows rows) {
        Refused refusal = refusal(rows, command.group());
        if (refusal != null) {
            return refusal;
        }
        for (PartitionId partition : command.partitions()) {
            Ownership known = OwnershipRow.get(rows, command.group(), partition);
            Ownership next = known == null
                    ? new Ownership(partition, 0, null, command.paused())
                    : known.withPaused(command.paused());
            OwnershipRow.put(rows, command.group(), next);
        }
        return new GroupChanged();
    }

    private static @Nullable Refused refusal(Rows rows, UUID id) {
        Group group = GroupRow.get(rows, id);
        if (group == null) {
            return unknown();
        }
        return group.state() == Group.State.LIVE ? null : notReady();
    }

    private static Refused unknown() {
        return new Refused(ErrorCode.UNKNOWN_GROUP, "the group does not exist", null);
    }

    private static Refused notReady() {
        return new Refused(ErrorCode.GROUP_NOT_READY, "the group is being deleted", null);
    }

    /** Deletes positions even if the group's own row is in another shard. */
    private static CommandResult drop(DropGroup command, Rows rows) {
        Group group = new Fences(rows).group(command.group()) ? null : GroupRow.get(rows, command.group());
        if (group != null) {
            OwnershipRow.all(rows, command.group())
                    .forEach(one -> OwnershipRow.delete(rows, command.group(), one.partition()));
            SubscriptionRow.deleteAll(rows, command.group());
            InstanceRow.all(rows, command.group())
                    .forEach(one -> InstanceRow.delete(rows, command.group(), one.name()));
            MembersRow.delete(rows, command.group());
            GroupSettingsRow.delete(rows, command.group());
            GroupRow.delete(rows, group);
        }
        return new GroupDropped(group != null, PositionRow.deleteAllOf(rows, command.group()));
    }

    /**
     * The group becomes a classic one. Owners of the native protocol are deleted: their epochs are stored with the
     * positions too.
     */
    private static CommandResult putMembers(PutMembers command, ApplyContext context) {
        context.retainPayload();
        ByteBuffer members = context.readPayload();
        Rows rows = context.rows();
        Group group = GroupRow.get(rows, command.group());
        if (group == null) {
            return unknown();
        }
        if (group.state() != Group.State.LIVE) {
            return notReady();
        }
        MembersRow.Stored known = MembersRow.get(rows, command.group());
        if (known != null && known.generation() > command.generation()) {
            return new Refused(
                    ErrorCode.FENCED,
                    "generation " + command.generation() + " is stale; the group is at generation "
                            + known.generation(),
                    null);
        }
        List<Ownership> owners = OwnershipRow.all(rows, command.group());
        if (owners.stream().anyMatch(one -> one.owner() != null)) {
            return new Refused(
                    ErrorCode.GROUP_HAS_MEMBERS, "the group has members that use the Millrace protocol", null);
        }
        for (Ownership one : owners) {
            OwnershipRow.delete(rows, command.group(), one.partition());
            if (one.paused()) {
                OwnershipRow.put(rows, command.group(), new Ownership(one.partition(), 0, null, true));
            }
        }
        if (group.kind() != Group.Kind.CLASSIC) {
            GroupRow.put(
                    rows,
                    new Group(group.id(), group.name(), Group.Kind.CLASSIC, group.generation() + 1, group.state()));
        }
        byte[] bytes = new byte[members.remaining()];
        members.get(bytes);
        MembersRow.put(rows, command.group(), new MembersRow.Stored(command.generation(), command.count(), bytes));
        return new GroupChanged();
    }

    private static CommandResult putSettings(PutGroupSettings command, Rows rows) {
        Refused refusal = refusal(rows, command.group());
        if (refusal != null) {
            return refusal;
        }
        GroupSettingsRow.change(rows, command.group(), command.changes());
        return new GroupChanged();
    }

    private static void encodeSettings(PutGroupSettings command, io.millrace.internal.v1.PutGroupSettings.Builder out) {
        out.setGroupId(bytes(command.group()));
        command.changes()
                .forEach((name, value) -> out.addChangesBuilder().setName(name).setValue(value));
    }

    private static PutGroupSettings decodeSettings(io.millrace.internal.v1.PutGroupSettings.Builder in) {
        Map<String, String> changes = new HashMap<>();
        in.getChangesList().forEach(one -> changes.put(one.getName(), one.getValue()));
        return new PutGroupSettings(uuid(in.getGroupId()), changes);
    }

    private static void encodeSubscribe(Subscribe command, io.millrace.internal.v1.Subscribe.Builder out) {
        out.setGroupId(bytes(command.group()));
        command.ended()
                .forEach(topic -> out.addSubscriptionsBuilder().setTopic(topic).setStart(ENDED));
        command.subscriptions().forEach(one -> out.addSubscriptions(encode(one)));
    }

    public static io.millrace.internal.v1.Subscription encode(Subscription one) {
        return io.millrace.internal.v1.Subscription.newBuilder()
                .setTopic(one.topic())
                .setTopicId(bytes(one.topicId()))
                .setPartitions(one.partitions())
                .setStart(one.start().number())
                .setValue(one.value())
                .build();
    }

    private static Subscribe decodeSubscribe(io.millrace.internal.v1.Subscribe.Builder in) {
        List<Subscription> begun = new ArrayList<>();
        List<String> ended = new ArrayList<>();
        for (io.millrace.internal.v1.Subscription one : in.getSubscriptionsList()) {
            if (one.getStart() == ENDED) {
                ended.add(one.getTopic());
            } else {
                begun.add(subscription(one));
            }
        }
        return new Subscribe(uuid(in.getGroupId()), begun, ended);
    }

    public static Subscription subscription(io.millrace.internal.v1.Subscription in) {
        Subscription.Start start = Subscription.Start.of(in.getStart());
        if (start == null) {
            throw new UnknownEntryException("unknown start position " + in.getStart() + " in a subscription");
        }
        return new Subscription(in.getTopic(), uuidOrNull(in.getTopicId()), in.getPartitions(), start, in.getValue());
    }

    private static void encodeOwners(SetOwners command, io.millrace.internal.v1.SetOwners.Builder out) {
        out.setGroupId(bytes(command.group())).addAllGone(map(command.gone(), WireValues::wire));
        for (NewOwner one : command.owners()) {
            out.addOwnersBuilder()
                    .setPartition(wire(one.partition()))
                    .setEpoch(one.epoch())
                    .setOwner(bytes(one.owner()));
        }
    }

    private static NewOwner owner(io.millrace.internal.v1.NewOwner in) {
        UUID owner = uuidOrNull(in.getOwner());
        if (in.getEpoch() < (owner == null ? 0 : 1)) {
            throw new UnknownEntryException("invalid owner epoch " + in.getEpoch());
        }
        return new NewOwner(partition(in.getPartition()), in.getEpoch(), owner);
    }

    private static PutMembers decode(io.millrace.internal.v1.PutMembers in) {
        if (in.getCount() < 0 || in.getLength() < 0) {
            throw new UnknownEntryException(
                    "invalid member list: " + in.getCount() + " members in " + in.getLength() + " bytes");
        }
        return new PutMembers(uuid(in.getGroupId()), in.getGeneration(), in.getCount(), in.getLength());
    }
}
