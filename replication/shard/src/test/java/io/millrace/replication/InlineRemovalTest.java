package io.millrace.replication;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.millrace.replication.clean.Erasure;
import io.millrace.replication.payload.InlineCopies;
import io.millrace.replication.ratis.RaftGroupSpec;
import io.millrace.replication.ratis.RatisConfig;
import io.millrace.replication.ratis.RatisHost;
import io.millrace.replication.shard.LogPadding;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.ShardCommand;
import io.millrace.storage.clean.Pace;
import io.millrace.testing.ByteSearch;
import io.millrace.time.Time;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The copy of a small record leaves the Raft log of an idle standalone shard. */
class InlineRemovalTest {
    private static final PartitionId PARTITION = new PartitionId(new UUID(1, 1), 0);
    private static final String SECRET = "a-record-that-must-leave-the-disk";

    private final AtomicLong skippedNanos = new AtomicLong();
    private DiskReplica replica;
    private RatisHost host;
    private LogPadding padding;

    @TempDir
    Path directory;

    @BeforeEach
    void write() throws IOException {
        replica = new DiskReplica(directory, "b1-1", Time.system(), System::nanoTime);
        start();
        execute(new ShardCommand.CreatePartitions(List.of(new ShardCommand.NewPartition(PARTITION, 0, 0))));
        for (String value : List.of("first", SECRET, "last")) {
            replica.shard.append(PARTITION, TestBatches.plain(value), soon()).join();
        }
        assertThat(ByteSearch.filesWith(replica.paths.raft(), SECRET)).hasSize(1);
    }

    private void start() throws IOException {
        Files.createDirectories(replica.paths.raft());
        host = RatisHost.start(
                RatisConfig.alone(new UUID(7, 7), 1, 1, () -> System.nanoTime() + skippedNanos.get()),
                List.of(new RaftGroupSpec<>(
                        DiskReplica.SHARD, 0, replica.paths.raft(), replica.log, replica.shard.machine(), List.of())),
                (what, cause) -> {});
        host.log(DiskReplica.SHARD).inlineWhile(() -> true);
        replica.shard.start(host.log(DiskReplica.SHARD));
        padding = new LogPadding(replica.shard, System::nanoTime);
        await().until(() -> replica.shard.leadership().leading());
    }

    @AfterEach
    void close() {
        replica.shard.close();
        host.close();
        replica.close();
    }

    private void execute(ShardCommand<?> command) {
        replica.shard.execute(command, soon()).join();
    }

    private static long soon() {
        return System.nanoTime() + TimeUnit.SECONDS.toNanos(30);
    }

    /** Does the periodic work of a broker. */
    private void maintainUntil(Callable<Boolean> condition) {
        await().atMost(Duration.ofSeconds(30)).pollInSameThread().until(() -> {
            padding.step();
            replica.shard.files().rewrite(0, Pace.UNBOUNDED);
            replica.shard.files().checkpoint();
            return condition.call();
        });
    }

    @Test
    void aDeletedTopicLeavesItAtTheMaximumAge() {
        execute(new ShardCommand.DropPartitions(PARTITION.topic()));
        assertThat(replica.shard.files().hasOldInline()).isFalse();

        skippedNanos.set(InlineCopies.MAX_AGE.toNanos());

        padding.step();
        await().until(replica.shard.files()::hasOldInline);
        maintainUntil(() -> ByteSearch.filesWith(replica.paths.raft(), SECRET).isEmpty());
        assertThat(replica.shard.files().hasOldInline()).isFalse();
    }

    @Test
    void anErasureEndsWhenNoFileHasIt() {
        erase();

        maintainUntil(() -> !replica.shard.files().isErasing());

        assertThat(ByteSearch.filesWith(directory, SECRET)).isEmpty();
    }

    @Test
    void anErasureThatARestartInterruptsEndsWhenNoFileHasIt() throws IOException {
        erase();
        replica.shard.close();
        host.close();
        replica.reopen();
        start();

        maintainUntil(() -> !replica.shard.files().isErasing());

        assertThat(ByteSearch.filesWith(directory, SECRET)).isEmpty();
    }

    private void erase() {
        Erasure.step(replica.shard.batches(), PARTITION, Erasure.Target.offset(1), 1, 2, Pace.UNBOUNDED);
        execute(new ShardCommand.OrderErasure());
        execute(new ShardCommand.FillLog(0)); // the last segment file cannot be deleted
        assertThat(replica.shard.files().isErasing()).isTrue();
    }
}
