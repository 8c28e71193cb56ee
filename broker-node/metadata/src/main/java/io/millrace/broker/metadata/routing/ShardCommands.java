package io.millrace.broker.metadata.routing;

import com.google.common.collect.Maps;
import io.millrace.broker.leader.CallScope;
import io.millrace.broker.leader.PeerHandlers;
import io.millrace.broker.metadata.image.Formats;
import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.name.QualifiedName;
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
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.ShardCommand;
import io.millrace.replication.state.UnknownEntryException;
import io.millrace.replication.state.command.CommandTypes;
import io.millrace.replication.state.expiry.Pin;
import io.millrace.replication.state.mirror.MirrorCommand.SetWriteMode;
import io.millrace.replication.state.row.MembersRow;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Executes commands at the leaders of shards, on any broker. Commands must be idempotent. Thread safe. A refusal by
 * the shard is a fault. Methods that take a deadline block until then at most. Those that take a scope do not wait for
 * a leader, but {@link GroupLimit} may block the creation of a group.
 */
public final class ShardCommands {
    /** The maximum number of topics of {@link #dropTopics}. */
    public static final int MAX_DROPPED_TOPICS = 100;

    private final Partitions partitions;
    private final Router router;
    private final LongSupplier nanos;
    private final GroupLimit groupLimit;

    /**
     * Creates the commands, and registers the handlers of their calls.
     *
     * @param maxGroups maximum number of groups in the cluster
     */
    public ShardCommands(Partitions partitions, int maxGroups, Router router, LongSupplier nanos) {
        this.partitions = partitions;
        this.router = router;
        this.nanos = nanos;
        this.groupLimit = new GroupLimit(maxGroups, nanos);
        PeerHandlers handlers = router.handlers();
        handlers.registerAsync(
                PeerServiceGrpc.getExecuteMethod(),
                (request, scope) -> handleExecute(
                        scope, new Route(request.getShard(), request.getMetadataVersion()), decode(request)));
        handlers.register(PeerServiceGrpc.getDropTopicsMethod(), this::handleDropTopics);
        handlers.register(PeerServiceGrpc.getFindGroupMethod(), (request, deadline) -> handleFindGroup(request));
        handlers.register(PeerServiceGrpc.getBoundsMethod(), (request, deadline) -> handleBounds(request));
    }

    public GroupLimit groupLimit() {
        return groupLimit;
    }

    public Router router() {
        return router;
    }

    /** Executes a command that concerns the shard itself, and none of its partitions or slots. */
    public <R extends CommandResult> R execute(
            int shard, ShardCommand<R> command, String resource, long deadlineNanos) {
        return execute(
                image -> {
                    if (!image.shards().containsKey(shard)) {
                        throw Faults.unavailable("shard/" + shard, "The shard was removed. Try again.");
                    }
                    return shard;
                },
                command,
                resource,
                deadlineNanos);
    }

    /** Executes a command in the current shard of a partition. */
    public <R extends CommandResult> R execute(
            PartitionId partition, ShardCommand<R> command, String resource, long deadlineNanos) {
        return execute(CallTarget.partition(partition), command, resource, deadlineNanos);
    }

    /** Executes a command in the current shard of a target, or at a {@link Route} within {@link Router#run}. */
    public <R extends CommandResult> R execute(
            CallTarget target, ShardCommand<R> command, String resource, long deadlineNanos) {
        return router.await(deadlineNanos, scope -> submit(scope, target, command, resource));
    }

    /** As {@link #execute(CallTarget, ShardCommand, String, long)}, without blocking. */
    public <R extends CommandResult> CompletableFuture<R> submit(
            CallScope scope, CallTarget target, ShardCommand<R> command, String resource) {
        return router.atLeader(scope, target, CallPolicy.QUICK_FAILOVER, leader -> submitAt(leader, command, resource));
    }

    /** Makes one attempt, for a caller with a policy of its own. */
    public <R extends CommandResult> CompletableFuture<R> submitAt(
            Destination leader, ShardCommand<R> command, String resource) {
        if (leader.isLocal()) {
            return submitHere(leader.scope(), leader.route(), command, resource);
        }
        ExecuteRequest request = ExecuteRequest.newBuilder()
                .setShard(leader.shard())
                .setMetadataVersion(leader.route().metadataVersion())
                .setCommand(CommandTypes.encode(command))
                .build();
        return leader.call(PeerServiceGrpc.getExecuteMethod(), request)
                .thenApply(response -> CommandTypes.decodeResult(command, response));
    }

    private <R extends CommandResult> CompletableFuture<R> submitHere(
            CallScope scope, Route route, ShardCommand<R> command, String resource) {
        return coversShard(command)
                ? partitions.coveringAsync(route, led -> propose(scope, led, command, resource))
                : propose(scope, partitions.shard(route.shard()), command, resource);
    }

    private <R extends CommandResult> CompletableFuture<R> propose(
            CallScope scope, Shard led, ShardCommand<R> command, String resource) {
        if (command instanceof ShardCommand.CreateGroup create) {
            groupLimit.take(led.id(), led, create.name(), partitions.image());
        }
        return scope.resumeByDeadline(led.execute(command, scope.deadlineNanos()), resource)
                .thenApply(outcome -> outcome.orThrow(resource));
    }

    /** Whether a command applies to whichever partitions its shard has, and would miss one that has moved. */
    private static boolean coversShard(ShardCommand<?> command) {
        return command instanceof ShardCommand.DropPartitions
                || command instanceof ShardCommand.DropGroup
                || command instanceof SetWriteMode
                || (command instanceof ShardCommand.OnQueue queue && queue.number() == ShardCommand.OnQueue.ALL);
    }

    /** Executes commands in their order, and throws the first refusal. They share one log entry if this broker leads. */
    public void executeAll(Route route, List<ShardCommand<?>> commands, long deadlineNanos) {
        String resource = "shard/" + route.shard();
        var unused = router.call(
                route.shard(),
                router.policy(route, deadlineNanos),
                () -> partitions.covering(route, led -> executeTogether(led, commands, deadlineNanos)),
                (broker, deadline) -> commands.stream()
                        .<CommandResult>map(command -> execute(route, command, resource, deadline))
                        .toList());
    }

    private List<CommandResult> executeTogether(Shard led, List<ShardCommand<?>> commands, long deadlineNanos) {
        String resource = "shard/" + led.id();
        List<CommandResult> results = new ArrayList<>();
        for (CompletableFuture<CommandResult> proposed : led.executeTogether(commands, deadlineNanos)) {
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

    private <R extends CommandResult> CompletableFuture<ExecuteResponse> handleExecute(
            CallScope scope, Route route, ShardCommand<R> command) {
        String resource = "shard/" + route.shard();
        if (!CommandTypes.isForwardable(command)) {
            throw Faults.invalid(
                    resource, "This command cannot be forwarded. The client must send it to the shard's leader.");
        }
        return submitHere(scope, route, command, resource)
                .thenApply(result -> CommandTypes.encodeResult(command, result));
    }

    /** Executes a command on this broker, which leads the shard. */
    public <R extends CommandResult> R here(int shard, ShardCommand<R> command, String resource, long deadlineNanos) {
        return router.await(deadlineNanos, scope -> propose(scope, partitions.shard(shard), command, resource));
    }

    /**
     * Deletes the partitions of topics in a shard, as far as one log entry can.
     *
     * @return the topics that have more rows
     */
    public List<UUID> dropTopics(Route route, List<UUID> topics, long deadlineNanos) {
        return router.call(
                route.shard(),
                router.policy(route, deadlineNanos).withShortAttempts(),
                () -> dropTopicsHere(route, topics, deadlineNanos),
                (broker, deadline) -> partitions.image().formats() < Formats.THIRD
                        ? dropEach(route.shard(), topics, deadlineNanos)
                        : dropTopicsAt(broker, route, topics, deadline));
    }

    private List<UUID> dropTopicsAt(int broker, Route route, List<UUID> topics, long deadlineNanos) {
        DropTopicsRequest request = DropTopicsRequest.newBuilder()
                .setShard(route.shard())
                .setMetadataVersion(route.metadataVersion())
                .addAllTopicIds(topics.stream().map(IdBytes::of).toList())
                .build();
        return router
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
        dropTopicsHere(new Route(request.getShard(), request.getMetadataVersion()), topics, deadlineNanos)
                .forEach(id -> response.addUnfinishedIds(IdBytes.of(id)));
        return response.build();
    }

    /** As {@link #dropTopics}, on this broker, which leads the shard. */
    private List<UUID> dropTopicsHere(Route route, List<UUID> topics, long deadlineNanos) {
        String resource = "shard/" + route.shard();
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
        List<CommandResult> results = partitions.covering(route, led -> executeTogether(led, drops, deadlineNanos));
        return IntStream.range(0, topics.size())
                .filter(i -> ((ShardCommand.PartitionsDropped) results.get(i)).more())
                .mapToObj(topics::get)
                .toList();
    }

    /** Returns a group as the leader of its home shard knows it; null: there is none of that name. */
    @Nullable
    FoundGroup findGroup(QualifiedName name, long deadlineNanos) {
        FindGroupResponse response = router.run(deadlineNanos, image -> {
            int home = partitions.home(name);
            FindGroupRequest request = FindGroupRequest.newBuilder()
                    .setShard(home)
                    .setName(name.key())
                    .build();
            return router.call(
                    home,
                    router.policy(new Route(home, image), deadlineNanos).withShortAttempts(),
                    PeerServiceGrpc.getFindGroupMethod(),
                    request);
        });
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
        return boundsSince(topic, wanted, 0, deadlineNanos);
    }

    /** Returns for each partition the first offset with a timestamp or a later one, or else its end. Needs formats 4. */
    public Map<Integer, Long> offsetsAt(Topic topic, long timestampMillis, long deadlineNanos) {
        return Maps.transformValues(boundsSince(topic, Numbers.ALL, timestampMillis, deadlineNanos), Bounds::logStart);
    }

    private Map<Integer, Bounds> boundsSince(Topic topic, Numbers wanted, long sinceMillis, long deadlineNanos) {
        return router.run(deadlineNanos, image -> {
            Topic now = Partitions.asOf(image, topic);
            boolean areAllCreated =
                    image.formats() >= Formats.THIRD && image.topic(topic.id()) != null && !now.isPending();
            Map<Integer, Bounds> all = new HashMap<>();
            wanted.within(now.partitions().size())
                    .boxed()
                    .collect(Collectors.groupingBy(number -> Partitions.shardOf(now, number)))
                    .forEach((shard, numbers) -> {
                        BoundsRequest request = BoundsRequest.newBuilder()
                                .setShard(shard)
                                .setTopicId(IdBytes.of(topic.id()))
                                .setFrom(wanted.from())
                                .setTo(wanted.to())
                                .setSinceMillis(sinceMillis)
                                .build();
                        List<Integer> expected = areAllCreated ? numbers : List.of();
                        all.putAll(router.call(
                                shard,
                                router.policy(new Route(shard, image), deadlineNanos)
                                        .withShortAttempts(),
                                () -> decode(handleBounds(request), topic, expected),
                                (broker, deadline) -> decode(
                                        router.callBroker(broker, PeerServiceGrpc.getBoundsMethod(), request, deadline),
                                        topic,
                                        expected)));
                    });
            return all;
        });
    }

    /** A shard omits fenced partitions, which must not appear to be empty. */
    private static Map<Integer, Bounds> decode(BoundsResponse response, Topic topic, List<Integer> expected) {
        Map<Integer, Bounds> found = new HashMap<>();
        response.getPartitionsList().forEach(one -> found.put(one.getNumber(), decode(one)));
        if (!found.keySet().containsAll(expected)) {
            throw Faults.unavailable(topic.resource(), "A partition is moving to another shard. Try again.");
        }
        return found;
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
                wire.getOffloadedBytes(),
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
                    .setLogStart(
                            request.getSinceMillis() > 0
                                    ? led.offsetAtTime(status.id(), request.getSinceMillis())
                                            .offset()
                                    : led.starts().first(status.id()))
                    .setLogEnd(status.logEnd())
                    .setRecords(status.records())
                    .setBytes(status.bytes())
                    .setOffloadedBytes(Math.min(status.bytes(), led.blockIndex().offloadedBytes(status.handle())))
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
