package io.millrace.broker.reassign.model;

import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.replica.TopicEntries;
import io.millrace.record.BatchBuilder;
import io.millrace.record.Compression;
import io.millrace.replication.read.PositionReads;
import io.millrace.replication.shard.Shard;
import io.millrace.replication.state.Partition;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.PositionMove;
import io.millrace.replication.state.ShardCommand;
import io.millrace.replication.state.ShardCommand.ClaimPosition;
import io.millrace.replication.state.ShardCommand.CommitPosition;
import io.millrace.replication.state.ShardCommand.CreateGroup;
import io.millrace.replication.state.ShardCommand.CreatePartitions;
import io.millrace.replication.state.ShardCommand.DropGroup;
import io.millrace.replication.state.ShardCommand.DropPartitions;
import io.millrace.replication.state.ShardCommand.DropPositions;
import io.millrace.replication.state.ShardCommand.InitPosition;
import io.millrace.replication.state.ShardCommand.NameInstance;
import io.millrace.replication.state.ShardCommand.NewOwner;
import io.millrace.replication.state.ShardCommand.NewPartition;
import io.millrace.replication.state.ShardCommand.OnQueue;
import io.millrace.replication.state.ShardCommand.PartitionsDropped;
import io.millrace.replication.state.ShardCommand.PausePartitions;
import io.millrace.replication.state.ShardCommand.PutGroupSettings;
import io.millrace.replication.state.ShardCommand.RetireGroup;
import io.millrace.replication.state.ShardCommand.SetOwners;
import io.millrace.replication.state.ShardCommand.SetPosition;
import io.millrace.replication.state.ShardCommand.StorePositions;
import io.millrace.replication.state.ShardCommand.StoredPosition;
import io.millrace.replication.state.ShardCommand.Subscribe;
import io.millrace.replication.state.ShardCommand.TrimPartition;
import io.millrace.replication.state.Subscription;
import io.millrace.replication.state.queue.FirstLeases;
import io.millrace.replication.state.queue.OffsetRuns;
import io.millrace.replication.state.queue.QueueChange;
import io.millrace.replication.state.row.Slots;
import io.millrace.replication.state.transaction.ProducerEpoch;
import io.millrace.replication.state.transaction.TransactionCommand.AbortTransaction;
import io.millrace.replication.state.transaction.TransactionCommand.CheckTransaction;
import io.millrace.replication.state.transaction.TransactionCommand.ExpireTransactions;
import io.millrace.replication.state.transaction.TransactionCommand.InitTransactions;
import io.millrace.replication.write.SteppedShard;
import io.millrace.testing.Simulation;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** Sends all other kinds of requests, so that every kind of row changes while it is copied. */
final class RandomRequests {
    static final UUID QUEUE = new UUID(4, 0);
    private static final UUID MEMBER = new UUID(5, 0);
    private static final PartitionId SCRATCH = new PartitionId(SimulatedCluster.SCRATCH, 0);

    private final SimulatedCluster cluster;
    private final Simulation simulation;
    private final Clients clients;
    private final Map<String, UUID> groups = new HashMap<>();
    private final Set<UUID> droppedGroups = new HashSet<>();
    private final List<UUID> attachedQueues = new ArrayList<>();
    private int count;

    RandomRequests(SimulatedCluster cluster, Clients clients) {
        this.cluster = cluster;
        this.simulation = cluster.simulation;
        this.clients = clients;
        attach(QUEUE);
    }

    void send() {
        count++;
        String name = simulation.oneOf(SimulatedCluster.NAMES);
        UUID group = groups.computeIfAbsent(name, any -> new UUID(3, count));
        PartitionId id = simulation.oneOf(SimulatedCluster.PARTITIONS);
        int action = simulation.below(100);
        if (action < 25) {
            send(Slots.of(name), group, aboutSlot(name, group, id));
        } else if (action < 55) {
            send(id, group, aboutPartition(id, group));
        } else if (action < 70) {
            writeScratch(group);
        } else if (action < 72) {
            groups.remove(name);
            droppedGroups.add(group);
            clients.everywhere(ClusterImage::servingShards, shard -> new DropGroup(group), done -> {});
        } else if (action < 73) {
            attach(new UUID(4, count));
        } else if (action < 78) {
            cluster.invariants.checkScans(simulation.oneOf(SimulatedCluster.SHARDS));
        }
    }

    /** A request that arrives after the deletion of its group or topic is discarded, because it would create rows. */
    private void send(Object unit, UUID group, Function<Shard, CompletableFuture<?>> request) {
        if (!cluster.isDeleted(unit)) {
            clients.send(
                    unit,
                    shard -> droppedGroups.contains(group) || cluster.isDeleted(unit)
                            ? new CompletableFuture<String>()
                            : request.apply(shard)
                                    .thenApply(result -> result.getClass().getName()),
                    result -> {},
                    fault -> {});
        }
    }

    private Function<Shard, CompletableFuture<?>> aboutSlot(String name, UUID group, PartitionId id) {
        boolean isOfCopier = name.equals(SimulatedCluster.NAMES.get(0));
        int number = count;
        return switch (simulation.below(14)) {
            case 0 ->
                command(new Subscribe(
                        group, List.of(new Subscription("t" + number % 3, null, 1, Subscription.Start.AT_END, 0))));
            case 1 ->
                command(new SetOwners(
                        group, List.of(new NewOwner(id, number, simulation.chance(30) ? MEMBER : null)), List.of()));
            case 2 -> command(new NameInstance(group, "i", simulation.chance(60) ? MEMBER : null, number));
            case 3 -> command(new PausePartitions(group, List.of(id), simulation.chance(50)));
            case 4 ->
                shard -> shard.putMembers(group, number, number % 2, ByteBuffer.allocate(9), 0)
                        .thenApply(outcome -> outcome.orThrow(""));
            case 5 -> command(new PutGroupSettings(group, Map.of("key", "" + number)));
            case 6 -> read(shard -> Optional.ofNullable(shard.groups().get(name)));
            case 7, 8 ->
                command(
                        isOfCopier
                                ? new CheckTransaction(name, 0, 0)
                                : new InitTransactions(name, ProducerEpoch.NONE, number, 100L + number));
            case 9 ->
                command(
                        isOfCopier
                                ? new AbortTransaction(name, -1, 0)
                                : new ExpireTransactions(Long.MAX_VALUE, List.of(name), List.of()));
            default -> command(simulation.chance(5) ? new RetireGroup(group) : new CreateGroup(name, group));
        };
    }

    private Function<Shard, CompletableFuture<?>> aboutPartition(PartitionId id, UUID group) {
        PositionMove move = new PositionMove(id, group, 0, PositionMove.ANYWHERE, 1, -1, "" + count);
        return switch (simulation.below(16)) {
            case 0 -> byHandle(id, found -> new InitPosition(found.handle(), group, found.logEnd()));
            case 1 -> byHandle(id, found -> new ClaimPosition(found.handle(), group, MEMBER, 0));
            case 2 -> byHandle(id, found -> new CommitPosition(found.handle(), group, 0, found.logEnd(), -1, ""));
            case 3 -> byHandle(id, found -> new SetPosition(found.handle(), group, 0, found.logStart()));
            case 4, 5 -> command(new StorePositions(group, 0, List.of(new StoredPosition(id, 0, -1, "" + count))));
            case 6 -> command(new DropPositions(group, List.of(id)));
            case 7 -> shard -> shard.writeJointly(List.of(), List.of(move), 0);
            case 8 -> command(new CreatePartitions(List.of(new NewPartition(id, 0, 0))));
            case 9 -> read(shard -> Optional.ofNullable(shard.groups().position(id, group)));
            case 10 -> read(shard -> shard.read(id, 0, 200));
            case 11, 12 -> byHandle(id, found -> new OnQueue(id, QUEUE, lease(found.stableEnd())));
            default -> command(new OnQueue(id, QUEUE, queueChange(simulation.below(8))));
        };
    }

    private static QueueChange lease(long horizon) {
        FirstLeases first =
                horizon == 0 ? FirstLeases.UNKNOWN : new FirstLeases(horizon / 2, OffsetRuns.of(horizon - 1));
        return new QueueChange.Lease(horizon, List.of(), List.of(), List.of(), first);
    }

    private QueueChange queueChange(long offset) {
        return switch (simulation.below(10)) {
            case 0 -> new QueueChange.Redrive(List.of(offset), true);
            case 1 -> new QueueChange.Purge(offset);
            case 2 -> new QueueChange.Reset(offset);
            default ->
                new QueueChange.Settle(
                        List.of(QueueChange.Settlement.of(
                                simulation.oneOf(List.of(QueueChange.Kind.values())), offset, 1)),
                        0);
        };
    }

    private void writeScratch(UUID group) {
        int action = simulation.below(200);
        if (action < 150) {
            BatchBuilder builder = new BatchBuilder(128);
            for (int i = 0; i < 3; i++) {
                builder.append(count, key().getBytes(StandardCharsets.UTF_8), new byte[3]);
            }
            ByteBuffer batch = builder.build(Compression.NONE);
            send(SCRATCH, group, shard -> shard.append(SCRATCH, batch, 0));
        } else if (action < 185) {
            send(
                    SCRATCH,
                    group,
                    byHandle(SCRATCH, found -> new TrimPartition(SCRATCH, simulation.between(0, found.logEnd()))));
        } else if (action < 199) {
            clean();
        } else if (!cluster.isDeleted(SCRATCH)) {
            cluster.change(SCRATCH.topic(), TopicEntries::delete);
            dropScratch();
        }
    }

    private void clean() {
        for (int id : SimulatedCluster.SHARDS) {
            SteppedShard shard = cluster.stepped(id);
            shard.drain();
            if (cluster.invariants.holds(id, SCRATCH) && !cluster.isDeleted(SCRATCH)) {
                if (simulation.chance(50)) {
                    shard.compact(SCRATCH);
                } else {
                    var _ = shard.erase(SCRATCH, key());
                }
                if (cluster.image().layout().reassignmentOf(id) != null && simulation.chance(30)) {
                    cluster.brokers.elect(id, 0);
                }
            }
        }
    }

    private String key() {
        return "key" + simulation.below(4);
    }

    private void dropScratch() {
        clients.everywhere(
                Clients.shardsOf(SCRATCH.topic()), shard -> new DropPartitions(SCRATCH.topic(), 8), results -> {
                    if (results.stream().anyMatch(PartitionsDropped::more)) {
                        dropScratch();
                    } else {
                        cluster.change(SCRATCH.topic(), TopicEntries::gone);
                    }
                });
    }

    private void attach(UUID queue) {
        var command = new OnQueue(SimulatedCluster.MAIN, OnQueue.ALL, queue, new QueueChange.Attach(true));
        clients.everywhere(
                Clients.shardsOf(SimulatedCluster.MAIN), shard -> command, done -> attachedQueues.add(queue));
    }

    private static Function<Shard, CompletableFuture<?>> command(ShardCommand<?> command) {
        return shard -> Clients.execute(shard, command);
    }

    private static Function<Shard, CompletableFuture<?>> read(Function<Shard, ?> read) {
        return read.andThen(CompletableFuture::completedFuture);
    }

    private static Function<Shard, CompletableFuture<?>> byHandle(
            PartitionId id, Function<Partition, ShardCommand<?>> command) {
        return shard -> {
            Partition found = shard.table().get(id);
            if (found == null) {
                throw shard.reassignments().absent(id).asException();
            }
            return Clients.execute(shard, command.apply(found));
        };
    }

    /** A command for all shards has reached every partition, wherever that was. */
    void checkAtRest() {
        for (int id : SimulatedCluster.SHARDS) {
            Shard shard = cluster.shard(id);
            Invariants.require(
                    shard.groups().all().stream().noneMatch(group -> droppedGroups.contains(group.id()))
                            && droppedGroups.stream()
                                    .allMatch(group -> new PositionReads(shard.groups(), shard.stored())
                                            .standings(group)
                                            .isEmpty()),
                    "a deleted group has rows");
            shard.table()
                    .ofTopic(SimulatedCluster.MAIN)
                    .forEach(partition -> Invariants.require(
                            attachedQueues.stream()
                                    .allMatch(queue -> shard.queues().mark(partition.id(), queue) != null),
                            "a queue lacks a partition"));
        }
    }
}
