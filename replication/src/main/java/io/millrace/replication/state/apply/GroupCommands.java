package io.millrace.replication.state.apply;

import io.millrace.error.ErrorCode;
import io.millrace.replication.state.CommandResult;
import io.millrace.replication.state.CommandResult.GroupChanged;
import io.millrace.replication.state.CommandResult.GroupCreated;
import io.millrace.replication.state.CommandResult.GroupDropped;
import io.millrace.replication.state.CommandResult.OwnersSet;
import io.millrace.replication.state.CommandResult.Refused;
import io.millrace.replication.state.Group;
import io.millrace.replication.state.Instance;
import io.millrace.replication.state.Ownership;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.ShardCommand.CreateGroup;
import io.millrace.replication.state.ShardCommand.DropGroup;
import io.millrace.replication.state.ShardCommand.NameInstance;
import io.millrace.replication.state.ShardCommand.NewOwner;
import io.millrace.replication.state.ShardCommand.PausePartitions;
import io.millrace.replication.state.ShardCommand.RetireGroup;
import io.millrace.replication.state.ShardCommand.SetOwners;
import io.millrace.replication.state.ShardCommand.Subscribe;
import io.millrace.replication.state.Subscription;
import io.millrace.replication.state.row.GroupRow;
import io.millrace.replication.state.row.InstanceRow;
import io.millrace.replication.state.row.MembersRow;
import io.millrace.replication.state.row.OwnershipRow;
import io.millrace.replication.state.row.PositionRow;
import io.millrace.replication.state.row.RowBytes;
import io.millrace.replication.state.row.SubscriptionRow;
import io.millrace.storage.Rows;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Commands about groups, applied in their home shard. Positions are stored in the shards of their partitions, so
 * {@link #drop} is sent to those shards too.
 */
final class GroupCommands {
    private GroupCommands() {}

    static CommandResult create(CreateGroup command, Rows rows) {
        int nameBytes = RowBytes.utf8(command.name()).length;
        if (nameBytes > GroupRow.MAX_NAME_BYTES) {
            return new Refused(
                    ErrorCode.INVALID_GROUP_NAME,
                    "a group's name has at most " + GroupRow.MAX_NAME_BYTES + " bytes, not " + nameBytes,
                    null);
        }
        Group named = GroupRow.find(rows, command.name());
        if (named != null) {
            return named.state() == Group.State.LIVE ? new GroupCreated(named, false) : notReady();
        }
        if (GroupRow.get(rows, command.group()) != null) {
            return new Refused(ErrorCode.INVALID_REQUEST, "the group id belongs to a group of another name", null);
        }
        Group group = new Group(command.group(), command.name(), Group.Kind.MILLRACE, 0, Group.State.LIVE);
        GroupRow.put(rows, group);
        return new GroupCreated(group, true);
    }

    static CommandResult retire(RetireGroup command, Rows rows) {
        Group group = GroupRow.get(rows, command.group());
        if (group == null) {
            return unknown();
        }
        GroupRow.put(
                rows, new Group(group.id(), group.name(), group.kind(), group.generation() + 1, Group.State.DELETING));
        return new GroupChanged();
    }

    static CommandResult subscribe(Subscribe command, Rows rows) {
        Refused refusal = refusal(rows, command.group());
        if (refusal != null) {
            return refusal;
        }
        for (Subscription wanted : command.subscriptions()) {
            if (SubscriptionRow.get(rows, command.group(), wanted.topic()) == null) {
                SubscriptionRow.put(rows, command.group(), wanted);
            }
        }
        return new GroupChanged();
    }

    static CommandResult setOwners(SetOwners command, Rows rows) {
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
            return new Refused(ErrorCode.GROUP_HAS_MEMBERS, "the group has members that use Kafka's protocol", null);
        }
        GroupRow.put(rows, new Group(id, group.name(), Group.Kind.MILLRACE, group.generation() + 1, group.state()));
        return null;
    }

    private static boolean isAllowed(Ownership known, NewOwner wanted) {
        return wanted.epoch() > known.epoch() || (wanted.epoch() == known.epoch() && wanted.owner() == null);
    }

    static CommandResult nameInstance(NameInstance command, Rows rows) {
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

    static CommandResult pause(PausePartitions command, Rows rows) {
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

    static Refused unknown() {
        return new Refused(ErrorCode.UNKNOWN_GROUP, "there is no such group in its shard", null);
    }

    static Refused notReady() {
        return new Refused(ErrorCode.GROUP_NOT_READY, "the group is being deleted", null);
    }

    /** Deletes positions even if the group's own row is in another shard. */
    static CommandResult drop(DropGroup command, Rows rows) {
        Group group = GroupRow.get(rows, command.group());
        if (group != null) {
            OwnershipRow.all(rows, command.group())
                    .forEach(one -> OwnershipRow.delete(rows, command.group(), one.partition()));
            SubscriptionRow.deleteAll(rows, command.group());
            InstanceRow.all(rows, command.group())
                    .forEach(one -> InstanceRow.delete(rows, command.group(), one.name()));
            MembersRow.delete(rows, command.group());
            GroupRow.delete(rows, group);
        }
        return new GroupDropped(group != null, PositionRow.deleteAllOf(rows, command.group()));
    }
}
