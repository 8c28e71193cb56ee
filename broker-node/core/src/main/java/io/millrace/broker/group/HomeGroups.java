package io.millrace.broker.group;

import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.routing.Groups;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.metadata.routing.PositionStanding;
import io.millrace.broker.name.GroupName;
import io.millrace.broker.name.QualifiedName;
import io.millrace.error.ErrorCode;
import io.millrace.protocol.Faults;
import io.millrace.replication.shard.Shard;
import io.millrace.replication.state.Group;
import io.millrace.replication.state.Subscription;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Finds the groups whose home shards this broker leads. Thread safe. */
record HomeGroups(Partitions partitions) {
    /** A group and its home shard. */
    record HomeGroup(Shard home, Group group) {
        UUID id() {
            return group.id();
        }

        QualifiedName name() {
            return QualifiedName.ofKey(group.name());
        }

        /** Whether the group still exists, and is not being deleted. */
        boolean isLive() {
            Group now = home.groups().get(group.name());
            return now != null && now.id().equals(id()) && now.state() == Group.State.LIVE;
        }

        @Nullable
        Subscription subscription(Topic topic) {
            return home.groups().subscription(id(), topic.name());
        }

        /** Whether the group's members see no offset in a position. Kafka's consumers see only one that a client has chosen. */
        boolean hidesOffset(PositionStanding position) {
            return group.kind() == Group.Kind.CLASSIC && !position.isChosen();
        }

        String resource() {
            return GroupName.resource(name());
        }
    }

    /**
     * Returns a group by its name. Faults: INVALID_GROUP_NAME, UNKNOWN_GROUP, NOT_LEADER with the leader,
     * SHARD_UNAVAILABLE.
     */
    HomeGroup get(QualifiedName name) {
        check(name);
        Shard home = partitions.shard(partitions.home(name));
        Group group = home.groups().get(name.key());
        if (group == null) {
            Groups.checkNativeName(name);
            throw Faults.failed(
                    ErrorCode.UNKNOWN_GROUP,
                    GroupName.resource(name),
                    "The group does not exist. List the groups to check its name.");
        }
        return new HomeGroup(home, group);
    }

    /** Throws INVALID_GROUP_NAME if no group can have the name. */
    void check(QualifiedName name) {
        Groups.checkName(name);
    }

    /** Returns all groups whose home shards this broker leads. */
    List<HomeGroup> all() {
        List<HomeGroup> all = new ArrayList<>();
        for (Shard home : led()) {
            home.groups().all().forEach(group -> all.add(new HomeGroup(home, group)));
        }
        return all;
    }

    /** Returns the data shards that this broker leads. */
    List<Shard> led() {
        List<Shard> led = new ArrayList<>();
        for (int id : partitions.image().servingShards()) {
            Shard home = partitions.replica(id);
            if (home != null && home.leadership().leading()) {
                led.add(home);
            }
        }
        return led;
    }
}
