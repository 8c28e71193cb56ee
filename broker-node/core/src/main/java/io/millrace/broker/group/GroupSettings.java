package io.millrace.broker.group;

import io.millrace.broker.access.Caller;
import io.millrace.broker.access.Change;
import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import io.millrace.broker.metadata.routing.CallPolicy;
import io.millrace.broker.metadata.routing.CallTarget;
import io.millrace.broker.metadata.routing.Groups;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.metadata.routing.ShardCommands;
import io.millrace.broker.name.GroupName;
import io.millrace.broker.name.QualifiedName;
import io.millrace.internal.v1.GroupSettingsRequest;
import io.millrace.internal.v1.GroupSettingsResponse;
import io.millrace.internal.v1.PeerServiceGrpc;
import io.millrace.replication.shard.Shard;
import io.millrace.replication.state.Group;
import io.millrace.replication.state.ShardCommand;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** Reads and changes the settings of groups, at any broker. Thread safe; calls block for up to their deadline. */
public record GroupSettings(Partitions partitions, ShardCommands commands, ShareGroups shares, RandomGenerator random) {

    void register() {
        commands.router().handlers().registerNested(PeerServiceGrpc.getGroupSettingsMethod(), this::handle);
    }

    /** Returns the settings that were set; none if the group does not exist. */
    public Map<String, String> get(Caller caller, String name, long deadlineNanos) {
        caller.require(Operation.DESCRIBE_CONFIGS, Resource.group(name));
        return call(caller.qualify(name), Map.of(), deadlineNanos);
    }

    /**
     * Changes some settings, and creates the group if necessary.
     *
     * @param values null: the default
     */
    public void alter(
            Caller caller,
            String name,
            Map<String, @Nullable String> values,
            boolean validateOnly,
            long deadlineNanos) {
        Change change = caller.change(Operation.ALTER_CONFIGS, Resource.group(name));
        Map<String, String> changes = new TreeMap<>();
        values.forEach((key, value) -> changes.put(key, GroupSetting.normalize(key, value)));
        if (!validateOnly) {
            change.with(changes.toString()).run(() -> call(caller.qualify(name), changes, deadlineNanos));
        }
    }

    private Map<String, String> call(QualifiedName name, Map<String, String> changes, long deadlineNanos) {
        Groups.checkNativeName(name);
        GroupSettingsRequest request = GroupSettingsRequest.newBuilder()
                .setName(name.key())
                .putAllChanges(changes)
                .build();
        return commands.router()
                .call(
                        CallTarget.home(name),
                        CallPolicy.QUICK_FAILOVER,
                        PeerServiceGrpc.getGroupSettingsMethod(),
                        request,
                        deadlineNanos)
                .getSettingsMap();
    }

    private GroupSettingsResponse handle(GroupSettingsRequest request, long deadlineNanos) {
        QualifiedName name = QualifiedName.ofKey(request.getName());
        String resource = GroupName.resource(name);
        Shard home = partitions.shard(partitions.home(name));
        Group group = home.groups().get(name.key());
        if (group == null) {
            if (request.getChangesMap().values().stream().allMatch(String::isEmpty)) {
                return GroupSettingsResponse.getDefaultInstance();
            }
            UUID id = new UUID(random.nextLong(), random.nextLong());
            group = commands.here(home.id(), new ShardCommand.CreateGroup(name.key(), id), resource, deadlineNanos)
                    .group();
        }
        if (request.getChangesCount() > 0) {
            commands.here(
                    home.id(),
                    new ShardCommand.PutGroupSettings(group.id(), request.getChangesMap()),
                    resource,
                    deadlineNanos);
            shares.applySettings(name, deadlineNanos);
        }
        return GroupSettingsResponse.newBuilder()
                .putAllSettings(home.groups().settings(group.id()))
                .build();
    }
}
