package io.millrace.broker.metadata.routing;

import io.millrace.broker.leader.LeaderClient;
import io.millrace.broker.leader.PeerHandlers;
import io.millrace.broker.leader.RetryPolicy;
import io.millrace.broker.metadata.image.Formats;
import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.common.Faults;
import io.millrace.internal.v1.BoundsRequest;
import io.millrace.internal.v1.BoundsResponse;
import io.millrace.internal.v1.DropTopicsRequest;
import io.millrace.internal.v1.DropTopicsResponse;
import io.millrace.internal.v1.ExecuteRequest;
import io.millrace.internal.v1.ExecuteResponse;
import io.millrace.internal.v1.FindGroupRequest;
import io.millrace.internal.v1.FindGroupResponse;
import io.millrace.internal.v1.PartitionBounds;
import io.millrace.internal.v1.PeerServiceGrpc;
import io.millrace.replication.PartitionStatus;
import io.millrace.replication.RetentionOutlook;
import io.millrace.replication.shard.Shard;
import io.millrace.replication.state.CommandResult;
import io.millrace.replication.state.Group;
import io.millrace.replication.state.ShardCommand;
import io.millrace.replication.state.UnknownEntryException;
import io.millrace.replication.state.command.CommandTypes;
import io.millrace.replication.state.expiry.Pin;
import io.millrace.replication.state.row.MembersRow;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Executes commands at the leaders of shards, on any broker. Commands must be idempotent. Thread safe. Calls block
 * until their deadline at most, and throw {@link io.millrace.error.FaultException}, also for the refusal of a shard.
 */
public final class ShardCommands {
    /** The maximum number of topics of {@link #dropTopics}. */
    public static final int MAX_DROPPED_TOPICS = 100;

    private final Partitions partitions;
    private final LeaderClient leaders;
    private final LongSupplier nanos;
    private final GroupLimit groupLimit;

    /**
     * Creates the commands, and registers the handlers of their calls.
     *
     * @param maxGroups maximum number of groups in the cluster
     */
    public ShardCommands(Partitions partitions, int maxGroups, LeaderClient leaders, LongSupplier nanos) {
        this.partitions = partitions;
        this.leaders = leaders;
        this.nanos = nanos;
        this.groupLimit = new GroupLimit(maxGroups, nanos);
        PeerHandlers handlers = leaders.handlers();
        handlers.register(
                PeerServiceGrpc.getExecuteMethod(),
                (request, deadline) -> handleExecute(request.getShard(), decode(request), deadline));
        handlers.register(PeerServiceGrpc.getDropTopicsMethod(), this::handleDropTopics);
        handlers.register(PeerServiceGrpc.getFindGroupMethod(), (request, deadline) -> handleFindGroup(request));
        handlers.register(PeerServiceGrpc.getBoundsMethod(), (request, deadline) -> handleBounds(request));
    }

    public LeaderClient leaders() {
        return leaders;
    }

    public GroupLimit groupLimit() {
        return groupLimit;
    }

    private RetryPolicy failover(long deadlineNanos) {
        return leaders.failover(deadlineNanos).withShortAttempts();
    }

    public <R extends CommandResult> R execute(
            int shard, ShardCommand<R> command, String resource, long deadlineNanos) {
        return leaders.call(
                shard,
                failover(deadlineNanos),
                () -> here(shard, command, resource, deadlineNanos),
                (broker, deadline) -> {
                    ExecuteRequest request = ExecuteRequest.newBuilder()
                            .setShard(shard)
                            .setCommand(CommandTypes.encode(command))
                            .build();
                    return CommandTypes.decodeResult(
                            command, leaders.callBroker(broker, PeerServiceGrpc.getExecuteMethod(), request, deadline));
                });
    }

    /** Executes commands in their order, and throws the first refusal. They share one log entry if this broker leads. */
    public void executeAll(int shard, List<ShardCommand<?>> commands, long deadlineNanos) {
        String resource = "shard/" + shard;
        var unused = leaders.call(
                shard,
                leaders.failover(deadlineNanos),
                () -> executeTogether(shard, commands, deadlineNanos),
                (broker, deadline) -> commands.stream()
                        .<CommandResult>map(command -> execute(shard, command, resource, deadline))
                        .toList());
    }

    private List<CommandResult> executeTogether(int shard, List<ShardCommand<?>> commands, long deadlineNanos) {
        String resource = "shard/" + shard;
        List<CommandResult> results = new ArrayList<>();
        for (CompletableFuture<CommandResult> proposed :
                partitions.shard(shard).executeTogether(commands, deadlineNanos)) {
            CommandResult result = Waiting.await(proposed, resource, deadlineNanos, nanos);
            if (result instanceof CommandResult.Refused refused) {
                throw refused.fault(resource).asException();
            }
            results.add(result);
        }
        return results;
    }

    private static ShardCommand<?> decode(ExecuteRequest request) {
        try {
            return CommandTypes.decode(request.getCommand());
        } catch (UnknownEntryException | IllegalArgumentException e) {
            throw Faults.invalid(
                    "shard/" + request.getShard(),
                    "The leader cannot decode the command (" + e.getMessage() + "). Upgrade that broker.");
        }
    }

    private <R extends CommandResult> ExecuteResponse handleExecute(
            int shard, ShardCommand<R> command, long deadlineNanos) {
        String resource = "shard/" + shard;
        if (!CommandTypes.isForwardable(command)) {
            throw Faults.invalid(
                    resource, "This command cannot be forwarded. The client must send it to the shard's leader.");
        }
        return CommandTypes.encodeResult(command, here(shard, command, resource, deadlineNanos));
    }

    /** Executes a command on this broker, which leads the shard. */
    public <R extends CommandResult> R here(int shard, ShardCommand<R> command, String resource, long deadlineNanos) {
        Shard led = partitions.shard(shard);
        if (command instanceof ShardCommand.CreateGroup create) {
            groupLimit.take(shard, led, create.name(), partitions.image().slots());
        }
        return Waiting.await(led.execute(command, deadlineNanos), resource, deadlineNanos, nanos)
                .orThrow(resource);
    }

    /**
     * Deletes the partitions of topics in a shard, as far as one log entry can.
     *
     * @return the topics that have more rows
     */
    public List<UUID> dropTopics(int shard, List<UUID> topics, long deadlineNanos) {
        return leaders.call(
                shard,
                failover(deadlineNanos),
                () -> dropTopicsHere(shard, topics, deadlineNanos),
                (broker, deadline) -> partitions.image().formats() < Formats.THIRD
                        ? dropEach(shard, topics, deadlineNanos)
                        : dropTopicsAt(broker, shard, topics, deadline));
    }

    private List<UUID> dropTopicsAt(int broker, int shard, List<UUID> topics, long deadlineNanos) {
        DropTopicsRequest request = DropTopicsRequest.newBuilder()
                .setShard(shard)
                .addAllTopicIds(topics.stream().map(IdBytes::of).toList())
                .build();
        return leaders
                .callBroker(broker, PeerServiceGrpc.getDropTopicsMethod(), request, deadlineNanos)
                .getUnfinishedIdsList()
                .stream()
                .map(IdBytes::id)
                .toList();
    }

    /** Sends one command for each topic, since a leader may lack the DropTopics call before formats 3. */
    private List<UUID> dropEach(int shard, List<UUID> topics, long deadlineNanos) {
        var results = Parallel.each(
                topics, id -> execute(shard, new ShardCommand.DropPartitions(id), "shard/" + shard, deadlineNanos));
        return IntStream.range(0, topics.size())
                .filter(i -> results.get(i).get().more())
                .mapToObj(topics::get)
                .toList();
    }

    private DropTopicsResponse handleDropTopics(DropTopicsRequest request, long deadlineNanos) {
        List<UUID> topics = request.getTopicIdsList().stream().map(IdBytes::id).toList();
        DropTopicsResponse.Builder response = DropTopicsResponse.newBuilder();
        dropTopicsHere(request.getShard(), topics, deadlineNanos)
                .forEach(id -> response.addUnfinishedIds(IdBytes.of(id)));
        return response.build();
    }

    /** As {@link #dropTopics}, on this broker, which leads the shard. */
    private List<UUID> dropTopicsHere(int shard, List<UUID> topics, long deadlineNanos) {
        String resource = "shard/" + shard;
        if (topics.isEmpty() || topics.size() > MAX_DROPPED_TOPICS) {
            throw Faults.invalid(
                    resource,
                    "A request must delete 1 to " + MAX_DROPPED_TOPICS + " topics, but this one has " + topics.size()
                            + ".");
        }
        int rows = ShardCommand.DropPartitions.ROWS_AT_ONCE / topics.size();
        List<ShardCommand<?>> drops = topics.stream()
                .<ShardCommand<?>>map(id -> new ShardCommand.DropPartitions(id, rows))
                .toList();
        List<CompletableFuture<CommandResult>> results = partitions.shard(shard).executeTogether(drops, deadlineNanos);
        List<UUID> unfinished = new ArrayList<>();
        for (int i = 0; i < topics.size(); i++) {
            CommandResult result = Waiting.await(results.get(i), resource, deadlineNanos, nanos);
            if (!(result instanceof ShardCommand.PartitionsDropped dropped) || dropped.more()) {
                unfinished.add(topics.get(i));
            }
        }
        return unfinished;
    }

    /** Returns a group as the leader of its home shard knows it; null: there is none of that name. */
    @Nullable
    FoundGroup findGroup(int shard, String name, long deadlineNanos) {
        FindGroupRequest request =
                FindGroupRequest.newBuilder().setShard(shard).setName(name).build();
        FindGroupResponse response =
                leaders.call(shard, failover(deadlineNanos), PeerServiceGrpc.getFindGroupMethod(), request);
        return response.getGroupId().isEmpty()
                ? null
                : new FoundGroup(IdBytes.id(response.getGroupId()), response.getHasMembers());
    }

    private FindGroupResponse handleFindGroup(FindGroupRequest request) {
        Shard home = partitions.shard(request.getShard());
        Group group = home.groups().get(request.getName());
        if (group == null || group.state() != Group.State.LIVE) {
            return FindGroupResponse.getDefaultInstance();
        }
        return FindGroupResponse.newBuilder()
                .setGroupId(IdBytes.of(group.id()))
                .setHasMembers(hasClassicMembers(home, group)
                        || home.groups().owners(group.id()).stream().anyMatch(one -> one.owner() != null))
                .build();
    }

    /** Returns the offsets and sizes of some of a topic's partitions, by number, from the leaders of their shards. */
    public Map<Integer, Bounds> bounds(Topic topic, Numbers wanted, long deadlineNanos) {
        Map<Integer, Bounds> all = new HashMap<>();
        for (int shard : shards(topic, wanted)) {
            BoundsRequest request = BoundsRequest.newBuilder()
                    .setShard(shard)
                    .setTopicId(IdBytes.of(topic.id()))
                    .setFrom(wanted.from())
                    .setTo(wanted.to())
                    .build();
            leaders.call(shard, failover(deadlineNanos), PeerServiceGrpc.getBoundsMethod(), request)
                    .getPartitionsList()
                    .forEach(one -> all.put(one.getNumber(), decode(one)));
        }
        return all;
    }

    private static Set<Integer> shards(Topic topic, Numbers wanted) {
        Set<Integer> shards = new TreeSet<>();
        wanted.within(topic.partitions().size()).forEach(number -> shards.add(Partitions.shardOf(topic, number)));
        return shards;
    }

    private static Bounds decode(PartitionBounds wire) {
        List<Pin> pins = wire.getPinsList().stream()
                .map(pin -> new Pin(IdBytes.id(pin.getGroupId()), pin.getOffset()))
                .toList();
        return new Bounds(
                wire.getNumber(),
                wire.getLogStart(),
                wire.getLogEnd(),
                wire.getRecords(),
                wire.getBytes(),
                new RetentionOutlook(wire.getOldestMillis(), wire.getExpiresMillis(), pins));
    }

    private BoundsResponse handleBounds(BoundsRequest request) {
        UUID topic = IdBytes.requested(request.getTopicId());
        Numbers wanted = request.getTo() == 0 ? Numbers.ALL : new Numbers(request.getFrom(), request.getTo());
        Shard led = partitions.shard(request.getShard());
        BoundsResponse.Builder response = BoundsResponse.newBuilder();
        for (PartitionStatus status : led.partitions(topic, wanted::contains)) {
            RetentionOutlook retention = led.starts().outlook(status.id());
            PartitionBounds.Builder bounds = response.addPartitionsBuilder()
                    .setNumber(status.id().number())
                    .setLogStart(led.starts().first(status.id()))
                    .setLogEnd(status.logEnd())
                    .setRecords(status.records())
                    .setBytes(status.bytes())
                    .setOldestMillis(retention.oldestMillis())
                    .setExpiresMillis(retention.expiresMillis());
            retention
                    .pins()
                    .forEach(pin -> bounds.addPinsBuilder()
                            .setGroupId(IdBytes.of(pin.group()))
                            .setOffset(pin.offset()));
        }
        return response.build();
    }

    /** Whether a group has members that assign the partitions themselves, as in Kafka's classic protocol. */
    public static boolean hasClassicMembers(Shard home, Group group) {
        MembersRow.Stored members =
                group.kind() == Group.Kind.CLASSIC ? home.groups().members(group.id()) : null;
        return members != null && members.count() > 0;
    }
}
