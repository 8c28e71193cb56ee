package io.millrace.broker.fetch;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.access.AccessImage;
import io.millrace.broker.access.Caller;
import io.millrace.broker.leader.LeaderClient;
import io.millrace.broker.metadata.exchange.NamespaceSet;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.Formats;
import io.millrace.broker.metadata.image.KeyRange;
import io.millrace.broker.metadata.image.Placement;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.image.TopicSet;
import io.millrace.broker.metadata.routing.Groups;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.metadata.routing.Routes;
import io.millrace.broker.metadata.routing.ShardCommands;
import io.millrace.broker.name.Namespace;
import io.millrace.record.BatchBuilder;
import io.millrace.record.Compression;
import io.millrace.replication.ShardConfig;
import io.millrace.replication.ShardListener;
import io.millrace.replication.local.LocalReplicatedLog;
import io.millrace.replication.shard.Shard;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.ShardCommand;
import io.millrace.storage.ShardLog;
import io.millrace.storage.file.DiskFiles;
import io.millrace.storage.index.MemoryPartitionIndex;
import io.millrace.storage.log.LogConfig;
import io.millrace.storage.log.ShardLogs;
import io.millrace.time.Time;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a fetch reads of the disk. */
final class FetchSessionTest {
    private static final UUID TOPIC = new UUID(1, 1);
    private static final int PARTITIONS = 100;
    private static final int VALUE_BYTES = 70_000;

    /** There is room for one batch. */
    private static final int MAX_BYTES = 100_000;

    private final AtomicLong bytesRead = new AtomicLong();
    private final ScheduledExecutorService timers = Executors.newSingleThreadScheduledExecutor();

    @AfterEach
    void stop() {
        timers.shutdownNow();
    }

    @Test
    void readsNoBatchForWhichTheAnswerHasNoRoom(@TempDir Path directory) {
        MemoryPartitionIndex index = new MemoryPartitionIndex();
        try (ShardLog log = counting(ShardLogs.open(
                        directory.resolve("shard"),
                        LogConfig.DEFAULT,
                        DiskFiles.buffered(),
                        (what, cause) -> {
                            throw new AssertionError(what, cause);
                        },
                        index.applied().logEnd()));
                Shard shard = new Shard(
                        1, log, index, ShardConfig.DEFAULT, Time.system(), System::nanoTime, ShardListener.NONE)) {
            shard.start(LocalReplicatedLog.open(log, shard.machine()));
            fill(shard);
            bytesRead.set(0);

            List<FetchAnswer> answers = session(shard).read(Integer.MAX_VALUE).answers();

            assertThat(answers).hasSize(PARTITIONS).allMatch(FetchAnswer.Records.class::isInstance);
            List<FetchAnswer.Records> records =
                    answers.stream().map(FetchAnswer.Records.class::cast).toList();
            assertThat(records.get(0).batches().remaining()).isGreaterThan(VALUE_BYTES);
            assertThat(records.get(0).nextOffset()).isEqualTo(1);
            assertThat(records.subList(1, PARTITIONS)).allSatisfy(each -> {
                assertThat(each.batches().hasRemaining()).isFalse();
                assertThat(each.nextOffset()).isZero();
            });
            assertThat(bytesRead.get()).isLessThan(MAX_BYTES);
        }
    }

    private static void fill(Shard shard) {
        join(shard.execute(
                new ShardCommand.CreatePartitions(IntStream.range(0, PARTITIONS)
                        .mapToObj(number -> new ShardCommand.NewPartition(new PartitionId(TOPIC, number), 0, 0))
                        .toList()),
                deadline()));
        for (int number = 0; number < PARTITIONS; number++) {
            BatchBuilder builder = new BatchBuilder(VALUE_BYTES + 100);
            builder.append(1_000, null, new byte[VALUE_BYTES]);
            join(shard.append(new PartitionId(TOPIC, number), builder.build(Compression.NONE), deadline()));
        }
    }

    private FetchSession session(Shard shard) {
        ClusterImage image = image();
        Partitions partitions = new Partitions(() -> image, id -> shard, Routes.alone(1, id -> shard.leadership()));
        FetchQuery query = new FetchQuery(
                IntStream.range(0, PARTITIONS)
                        .mapToObj(number -> new FetchQuery.Part(null, "t", number, 0, MAX_BYTES, null))
                        .toList(),
                1,
                MAX_BYTES,
                0);
        return new Fetches(
                        partitions,
                        new Groups(
                                partitions,
                                new ShardCommands(
                                        partitions, 100, LeaderClient.standalone(System::nanoTime), System::nanoTime),
                                new Random(1)),
                        System::nanoTime,
                        Runnable::run,
                        timers,
                        Fetches.ReadListener.NONE)
                .open(Caller.BROKER, query);
    }

    private static ClusterImage image() {
        List<Topic.Partition> chains = KeyRange.divide(PARTITIONS).stream()
                .map(range -> new Topic.Partition(range, List.of(), List.of(new Topic.Link(1, 0, 0))))
                .toList();
        Topic topic = new Topic(
                TOPIC,
                Namespace.DEFAULT,
                "t",
                Topic.State.LIVE,
                Placement.RANGES,
                1,
                chains,
                Map.of(),
                Map.of(),
                List.of(),
                Map.of());
        return new ClusterImage(
                null,
                1,
                new TreeMap<>(),
                new TreeMap<>(),
                TopicSet.of(List.of(topic)),
                List.of(),
                0,
                Formats.FIRST,
                AccessImage.EMPTY,
                NamespaceSet.ONLY_DEFAULT);
    }

    private static long deadline() {
        return System.nanoTime() + TimeUnit.SECONDS.toNanos(30);
    }

    private static <T> T join(CompletableFuture<T> future) {
        return future.orTimeout(30, TimeUnit.SECONDS).join();
    }

    private ShardLog counting(ShardLog log) {
        return (ShardLog) Proxy.newProxyInstance(
                ShardLog.class.getClassLoader(), new Class<?>[] {ShardLog.class}, (proxy, method, arguments) -> {
                    if (method.getName().equals("read")) {
                        bytesRead.addAndGet(((ByteBuffer) arguments[2]).remaining());
                    }
                    try {
                        return method.invoke(log, arguments);
                    } catch (InvocationTargetException e) {
                        throw e.getCause();
                    }
                });
    }
}
