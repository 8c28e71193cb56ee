package io.millrace.broker.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.fetch.Fetches;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.ShardEntry;
import io.millrace.broker.metadata.routing.Groups;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.metadata.routing.Routes;
import io.millrace.broker.metadata.routing.ShardCommands;
import io.millrace.broker.name.Namespace;
import io.millrace.replication.ShardConfig;
import io.millrace.replication.ShardListener;
import io.millrace.replication.local.LocalReplicatedLog;
import io.millrace.replication.local.LocalReplicatedLog.Hook;
import io.millrace.replication.shard.Shard;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.ShardCommand;
import io.millrace.replication.state.ShardCommand.StoredPosition;
import io.millrace.storage.ShardLog;
import io.millrace.storage.file.DiskFiles;
import io.millrace.storage.index.MemoryPartitionIndex;
import io.millrace.storage.log.LogConfig;
import io.millrace.storage.log.ShardLogs;
import io.millrace.time.Time;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A commit that arrives at a shard after the deletion of its group. */
final class LateCommitTest {
    private static final int SHARD = 1;

    @Test
    void leavesNoPosition(@TempDir Path directory) {
        MemoryPartitionIndex index = new MemoryPartitionIndex();
        ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor();
        try (ShardLog log = ShardLogs.open(
                        directory,
                        LogConfig.DEFAULT.withSizes(1 << 20, 64 << 10, 256 << 10),
                        DiskFiles.buffered(),
                        (what, cause) -> {
                            throw new AssertionError(what, cause);
                        },
                        index.applied().logEnd());
                Shard shard = new Shard(
                        SHARD, log, index, ShardConfig.DEFAULT, Time.system(), System::nanoTime, ShardListener.NONE)) {
            shard.start(LocalReplicatedLog.open(log, shard.machine(), 1, Hook.NONE));
            Partitions partitions = new Partitions(
                    LateCommitTest::image, id -> id == SHARD ? shard : null, Routes.alone(1, id -> shard.leadership()));
            ShardCommands commands = ShardCommands.alone(partitions, 100, System::nanoTime);
            ClassicGroups groups = groups(partitions, commands, thread);
            long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(60);
            PartitionId partition = new PartitionId(new UUID(1, 1), 0);
            commands.execute(
                    SHARD,
                    new ShardCommand.CreatePartitions(List.of(new ShardCommand.NewPartition(partition, 0, 0))),
                    "topic",
                    deadline);
            ClassicGroups.Opened group =
                    Objects.requireNonNull(groups.open(Namespace.DEFAULT.qualify("readers"), true, deadline));
            List<StoredPosition> commit = List.of(new StoredPosition(partition, 0, -1, ""));
            groups.store(group, SHARD, 1, commit, deadline);
            assertThat(groups.positions(group.id(), List.of(SHARD), deadline)).hasSize(1);

            commands.execute(SHARD, new ShardCommand.RetireGroup(group.id()), "group", deadline);
            commands.execute(SHARD, new ShardCommand.DropGroup(group.id()), "group", deadline);
            groups.store(group, SHARD, 1, commit, deadline);
            assertThat(groups.positions(group.id(), List.of(SHARD), deadline)).isEmpty();
        } finally {
            thread.shutdownNow();
        }
    }

    private static ClassicGroups groups(
            Partitions partitions, ShardCommands commands, ScheduledExecutorService thread) {
        Groups known = new Groups(partitions, commands, new Random(1));
        return GroupCore.of(
                        partitions,
                        known,
                        new Fetches(partitions, known, System::nanoTime, thread, thread, Fetches.ReadListener.NONE),
                        commands,
                        thread,
                        Runnable::run,
                        0,
                        Time.system(),
                        System::nanoTime,
                        new Random(2))
                .classic();
    }

    private static ClusterImage image() {
        return ((ClusterImage.Outcome.Changed) ClusterImage.EMPTY.form(
                        new UUID(1, 1),
                        List.of(
                                new ShardEntry(0, ShardEntry.Kind.METADATA, List.of(1)),
                                new ShardEntry(SHARD, ShardEntry.Kind.DATA, List.of(1)))))
                .image();
    }
}
