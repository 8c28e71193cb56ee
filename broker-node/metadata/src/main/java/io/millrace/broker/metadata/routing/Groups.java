package io.millrace.broker.metadata.routing;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import io.millrace.broker.name.GroupName;
import io.millrace.broker.name.QualifiedName;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import io.millrace.protocol.Faults;
import io.millrace.replication.shard.Shard;
import io.millrace.replication.state.Group;
import io.millrace.replication.state.ShardCommand;
import io.millrace.replication.state.Subscription;
import java.util.UUID;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Finds the ids of groups by their names. A group's name is stored in its home shard, whose leader may be another
 * broker than the leaders of the partitions that the group reads. An id is cached until a caller finds that the group
 * has no data under it any more. Thread safe; calls may block until their deadline.
 */
public final class Groups {
    private static final int MAX_CACHED = 10_000;

    private final Partitions partitions;
    private final ShardCommands commands;
    private final RandomGenerator random;
    private final Cache<QualifiedName, UUID> ids =
            CacheBuilder.newBuilder().maximumSize(MAX_CACHED).build();

    public Groups(Partitions partitions, ShardCommands commands, RandomGenerator random) {
        this.partitions = partitions;
        this.commands = commands;
        this.random = random;
    }

    /** Returns the id of a group. Faults: INVALID_GROUP_NAME, UNKNOWN_GROUP, SHARD_UNAVAILABLE. */
    public UUID id(QualifiedName name, long deadlineNanos) {
        UUID found = find(name, deadlineNanos);
        if (found == null) {
            throw Faults.failed(
                    ErrorCode.UNKNOWN_GROUP,
                    GroupName.resource(name),
                    "The group does not exist. A group is created when a consumer first joins it or claims a partition.");
        }
        return found;
    }

    /** Returns the id of a group if it is cached; else null. Does not block. */
    public @Nullable UUID cachedId(QualifiedName name) {
        return ids.getIfPresent(name);
    }

    /**
     * Returns the id of a group whose readers choose their partitions themselves. Creates the group if it does not
     * exist. Queries its home shard each time.
     *
     * @throws FaultException also GROUP_HAS_MEMBERS, GROUP_NOT_READY
     */
    public UUID withoutMembers(QualifiedName name, long deadlineNanos) {
        checkNativeName(name);
        FoundGroup found = commands.findGroup(name, "", deadlineNanos);
        if (found != null && found.hasMembers()) {
            throw Faults.failed(
                    ErrorCode.GROUP_HAS_MEMBERS,
                    GroupName.resource(name),
                    "The group has members whose partitions are assigned by its coordinator. Join the group, stop"
                            + " its members, or use another group name.");
        }
        if (found != null) {
            return remember(name, found.id());
        }
        var created = commands.execute(
                image -> image.homeShard(name),
                new ShardCommand.CreateGroup(name.key(), new UUID(random.nextLong(), random.nextLong())),
                GroupName.resource(name),
                deadlineNanos);
        return remember(name, created.group().id());
    }

    /** Returns a group's subscription to a topic, or null. Queries its home shard each time. */
    public @Nullable Subscription subscription(QualifiedName name, String topic, long deadlineNanos) {
        FoundGroup found = commands.findGroup(name, topic, deadlineNanos);
        return found == null ? null : found.subscription();
    }

    /**
     * Removes the cached id of a group that has no data under it. The group may have been deleted and created again.
     */
    public void forget(QualifiedName name) {
        ids.invalidate(name);
    }

    /**
     * Checks that a group can have a name.
     *
     * @throws FaultException INVALID_GROUP_NAME
     */
    public static void checkName(QualifiedName name) {
        Fault fault = GroupName.fault(name);
        if (fault != null) {
            throw fault.asException();
        }
    }

    /** As {@link #checkName}, for Millrace's own protocol, in which an empty name is a missing one. */
    public static void checkNativeName(QualifiedName name) {
        if (name.name().isEmpty()) {
            throw GroupName.invalid(name).asException();
        }
        checkName(name);
    }

    private @Nullable UUID find(QualifiedName name, long deadlineNanos) {
        checkNativeName(name);
        UUID known = ids.getIfPresent(name);
        if (known != null) {
            return known;
        }
        UUID inReplica = inReplica(partitions.home(name), name);
        if (inReplica != null) {
            return remember(name, inReplica);
        }
        FoundGroup found = commands.findGroup(name, "", deadlineNanos);
        return found == null ? null : remember(name, found.id());
    }

    /**
     * Returns the id in this broker's replica of the home shard. The replica may lag, but an id that it contains is
     * right.
     */
    private @Nullable UUID inReplica(int home, QualifiedName name) {
        try {
            Shard replica = partitions.replica(home);
            Group group = replica == null ? null : replica.groups().get(name.key());
            return group == null || group.state() != Group.State.LIVE ? null : group.id();
        } catch (FaultException e) {
            // The replica is quarantined or the slot is fenced, so the leader of the shard must be asked.
            return null;
        }
    }

    private UUID remember(QualifiedName name, UUID id) {
        ids.put(name, id);
        return id;
    }
}
