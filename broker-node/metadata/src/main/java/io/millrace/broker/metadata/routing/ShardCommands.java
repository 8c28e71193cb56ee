package io.millrace.broker.metadata.routing;

import io.millrace.broker.cluster.AtLeader;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.replication.clean.Erasure;
import io.millrace.replication.shard.Shard;
import io.millrace.replication.state.CommandResult;
import io.millrace.replication.state.Group;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.ShardCommand;
import io.millrace.replication.state.row.MembersRow;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Executes commands at the leaders of shards, on any broker. Commands must be idempotent. Thread safe. Calls block
 * until their deadline at most, and throw {@link io.millrace.error.FaultException}, also for the refusal of a shard.
 */
public final class ShardCommands {
    /** The maximum number of topics of {@link #dropTopics}. */
    public static final int MAX_DROPPED_TOPICS = 100;

    /** Timeout of one attempt. A leader that does not answer must not use up the time that the next leader needs. */
    private static final long ATTEMPT_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final Partitions partitions;
    private final LongSupplier nanos;
    private final GroupLimit groupLimit;
    private final @Nullable Cluster cluster;

    /** The cluster that this broker is a member of; {@code self}: the id of this broker. */
    private record Cluster(int self, AtLeader atLeader, RemoteShards remote) {}

    private ShardCommands(Partitions partitions, LongSupplier nanos, int maxGroups, @Nullable Cluster cluster) {
        this.partitions = partitions;
        this.nanos = nanos;
        this.groupLimit = new GroupLimit(maxGroups, nanos);
        this.cluster = cluster;
    }

    /**
     * Returns the commands of a standalone broker.
     *
     * @param maxGroups maximum number of groups in the cluster
     */
    public static ShardCommands alone(Partitions partitions, int maxGroups, LongSupplier nanos) {
        return new ShardCommands(partitions, nanos, maxGroups, null);
    }

    /**
     * Returns the commands of a member of a cluster.
     *
     * @param maxGroups maximum number of groups in the cluster
     * @param self id of this broker
     */
    public static ShardCommands inCluster(
            Partitions partitions,
            int maxGroups,
            LongSupplier nanos,
            int self,
            AtLeader atLeader,
            RemoteShards remote) {
        return new ShardCommands(partitions, nanos, maxGroups, new Cluster(self, atLeader, remote));
    }

    public GroupLimit groupLimit() {
        return groupLimit;
    }

    /** Makes a call to the leader of a shard. A standalone broker leads all shards. */
    private <A extends @Nullable Object> A atLeader(
            int shard, long deadlineNanos, Supplier<A> here, BiFunction<RemoteShards, Integer, A> there) {
        Cluster known = cluster;
        return known == null
                ? here.get()
                : known.atLeader.call(
                        shard,
                        deadlineNanos,
                        leader -> leader == known.self ? here.get() : there.apply(known.remote, leader));
    }

    public <R extends CommandResult> R execute(
            int shard, ShardCommand<R> command, String resource, long deadlineNanos) {
        return atLeader(
                shard,
                deadlineNanos,
                () -> here(shard, command, resource, deadlineNanos),
                (others, leader) -> others.execute(leader, shard, command, attempt(deadlineNanos)));
    }

    /** Executes a command on this broker, which leads the shard. */
    public <R extends CommandResult> R here(int shard, ShardCommand<R> command, String resource, long deadlineNanos) {
        Shard led = partitions.shard(shard);
        if (command instanceof ShardCommand.CreateGroup create) {
            groupLimit.take(shard, led, create.name(), partitions.image().dataShards());
        }
        return Waiting.await(led.execute(command, deadlineNanos), resource, deadlineNanos, nanos)
                .orThrow(resource);
    }

    /**
     * Deletes the partitions of topics in a shard, as far as one log entry can. Needs formats 3.
     *
     * @return the topics that have more rows
     */
    public List<UUID> dropTopics(int shard, List<UUID> topics, long deadlineNanos) {
        return atLeader(
                shard,
                deadlineNanos,
                () -> dropTopicsHere(shard, topics, deadlineNanos),
                (others, leader) -> others.dropTopics(leader, shard, topics, attempt(deadlineNanos)));
    }

    /** As {@link #dropTopics}, on this broker, which leads the shard. */
    public List<UUID> dropTopicsHere(int shard, List<UUID> topics, long deadlineNanos) {
        String resource = "shard/" + shard;
        if (topics.isEmpty() || topics.size() > MAX_DROPPED_TOPICS) {
            throw Fault.of(
                            ErrorCode.INVALID_REQUEST,
                            resource,
                            "One call deletes 1 to " + MAX_DROPPED_TOPICS + " topics, not " + topics.size() + ".")
                    .asException();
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
        return atLeader(
                shard,
                deadlineNanos,
                () -> groupHere(shard, name),
                (others, leader) -> others.findGroup(leader, shard, name, attempt(deadlineNanos)));
    }

    /** Returns the offsets and sizes of some of a topic's partitions, by number, from the leaders of their shards. */
    public Map<Integer, Bounds> bounds(Topic topic, Numbers wanted, long deadlineNanos) {
        Map<Integer, Bounds> all = new HashMap<>();
        for (int shard : shards(topic, wanted)) {
            atLeader(
                            shard,
                            deadlineNanos,
                            () -> boundsHere(shard, topic.id(), wanted),
                            (others, leader) ->
                                    others.bounds(leader, shard, topic.id(), wanted, attempt(deadlineNanos)))
                    .forEach(one -> all.put(one.partition(), one));
        }
        return all;
    }

    private static Set<Integer> shards(Topic topic, Numbers wanted) {
        Set<Integer> shards = new TreeSet<>();
        wanted.within(topic.partitions().size()).forEach(number -> shards.add(Partitions.shardOf(topic, number)));
        return shards;
    }

    /** Returns the offsets and sizes from this broker, which leads the shard. */
    public List<Bounds> boundsHere(int shard, UUID topic, Numbers wanted) {
        Shard led = partitions.shard(shard);
        return led.partitions(topic, wanted::contains).stream()
                .map(status -> new Bounds(
                        status.id().number(),
                        led.starts().first(status.id()),
                        status.logEnd(),
                        status.records(),
                        status.bytes(),
                        led.starts().outlook(status.id())))
                .toList();
    }

    /** Returns a group from this broker, which leads the home shard. */
    public @Nullable FoundGroup groupHere(int shard, String name) {
        Shard home = partitions.shard(shard);
        Group group = home.groups().get(name);
        return group == null || group.state() != Group.State.LIVE
                ? null
                : new FoundGroup(
                        group.id(),
                        hasClassicMembers(home, group)
                                || home.groups().owners(group.id()).stream().anyMatch(one -> one.owner() != null));
    }

    /** Whether a group has members that assign the partitions themselves, as in Kafka's classic protocol. */
    public static boolean hasClassicMembers(Shard home, Group group) {
        MembersRow.Stored members =
                group.kind() == Group.Kind.CLASSIC ? home.groups().members(group.id()) : null;
        return members != null && members.count() > 0;
    }

    /**
     * Returns the positions of a group in a shard, from its leader.
     *
     * @param here returns them where this broker leads
     */
    public List<PositionStanding> positions(
            int shard,
            UUID group,
            List<PositionOrder> orders,
            long deadlineNanos,
            Supplier<List<PositionStanding>> here) {
        return atLeader(
                shard,
                deadlineNanos,
                here,
                (others, leader) -> others.positions(leader, shard, group, orders, attempt(deadlineNanos)));
    }

    /**
     * Runs a step of an erasure, at the leader.
     *
     * @param here runs the step where this broker leads
     */
    public ErasedPart erase(
            int shard,
            PartitionId id,
            Erasure.Target target,
            long from,
            long end,
            long deadlineNanos,
            Supplier<ErasedPart> here) {
        return atLeader(
                shard,
                deadlineNanos,
                here,
                (others, leader) -> others.eraseStep(leader, shard, id, target, from, end, deadlineNanos));
    }

    private long attempt(long deadlineNanos) {
        return Math.min(deadlineNanos, nanos.getAsLong() + ATTEMPT_NANOS);
    }
}
