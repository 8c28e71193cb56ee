package io.millrace.broker.fetch;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.millrace.broker.access.AccessImage;
import io.millrace.broker.access.Caller;
import io.millrace.broker.admission.Admission;
import io.millrace.broker.admission.Lane;
import io.millrace.broker.metadata.backup.BackupState;
import io.millrace.broker.metadata.exchange.NamespaceSet;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.Formats;
import io.millrace.broker.metadata.image.KeyRange;
import io.millrace.broker.metadata.image.Placement;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.image.TopicSet;
import io.millrace.broker.metadata.layout.Layout;
import io.millrace.broker.metadata.quota.QuotaSet;
import io.millrace.broker.metadata.routing.Groups;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.metadata.routing.Router;
import io.millrace.broker.metadata.routing.Routes;
import io.millrace.broker.metadata.routing.ShardCommands;
import io.millrace.broker.name.Namespace;
import io.millrace.error.ErrorCode;
import io.millrace.record.BatchBuilder;
import io.millrace.record.Compression;
import io.millrace.replication.Isolation;
import io.millrace.replication.ShardConfig;
import io.millrace.replication.ShardListener;
import io.millrace.replication.extent.BlockPendingException;
import io.millrace.replication.extent.BlockSource;
import io.millrace.replication.local.LocalReplicatedLog;
import io.millrace.replication.shard.Shard;
import io.millrace.replication.shard.ShardSnapshot;
import io.millrace.replication.state.Partition;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.ShardCommand;
import io.millrace.replication.state.tier.BlockPlan;
import io.millrace.replication.state.tier.BlockPlans;
import io.millrace.storage.PackId;
import io.millrace.storage.PartitionIndex;
import io.millrace.storage.ShardLog;
import io.millrace.storage.file.DiskFiles;
import io.millrace.storage.index.ExtentRow;
import io.millrace.storage.index.MemoryPartitionIndex;
import io.millrace.storage.log.LogConfig;
import io.millrace.storage.log.ShardLogs;
import io.millrace.time.Time;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Random;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Which partitions a fetch visits, what it reads of the disk, and on which thread. */
final class PendingFetchTest {
    private static final UUID TOPIC = new UUID(1, 1);
    private static final int PARTITIONS = 100;
    private static final int VALUE_BYTES = 70_000;

    /** There is room for one batch. */
    private static final int MAX_BYTES = 100_000;

    private final AtomicLong bytesRead = new AtomicLong();
    private final AtomicLong lastWaitNanos = new AtomicLong();
    private final ScheduledExecutorService timers = observed(
            ScheduledExecutorService.class,
            Executors.newSingleThreadScheduledExecutor(),
            "schedule",
            arguments -> lastWaitNanos.set((long) arguments[1]));
    private final Queue<Runnable> loop = new ConcurrentLinkedQueue<>();
    private final Queue<Runnable> readers = new ConcurrentLinkedQueue<>();
    private final Queue<Runnable> storage = new ConcurrentLinkedQueue<>();
    private final AtomicBoolean isOnDisk = new AtomicBoolean();
    private final MemoryPartitionIndex index = new MemoryPartitionIndex();
    private final AtomicLong indexViews = new AtomicLong();
    private final AtomicLong shardLookups = new AtomicLong();
    private final AtomicReference<ClusterImage> image = new AtomicReference<>(image(TOPIC));
    private final Admission admission = new Admission(1 << 20, 1, Duration.ofMinutes(1));
    private final ClientFetches client;
    private final ShardLog log;
    private final Shard shard;
    private final Fetches fetches;

    PendingFetchTest(@TempDir Path directory) {
        log = counting(ShardLogs.open(
                directory.resolve("shard"),
                LogConfig.DEFAULT,
                DiskFiles.buffered(),
                (what, cause) -> {
                    throw new AssertionError(what, cause);
                },
                index.applied().logEnd()));
        shard = new Shard(
                1,
                log,
                observed(PartitionIndex.class, index, "view", arguments -> indexViews.incrementAndGet()),
                ShardConfig.DEFAULT,
                Time.system(),
                System::nanoTime,
                ShardListener.NONE);
        shard.start(LocalReplicatedLog.open(log, shard.machine()));
        join(shard.execute(
                new ShardCommand.CreatePartitions(IntStream.range(0, PARTITIONS)
                        .mapToObj(number -> new ShardCommand.NewPartition(new PartitionId(TOPIC, number), 0, 0))
                        .toList()),
                deadline()));
        Partitions partitions = new Partitions(
                image::get,
                id -> {
                    shardLookups.incrementAndGet();
                    return shard;
                },
                Routes.alone(1, id -> shard.leadership()));
        ShardCommands commands = new ShardCommands(
                partitions, 100, Router.standalone(partitions::image, System::nanoTime), System::nanoTime);
        fetches = new Fetches(
                partitions,
                new Groups(partitions, commands, new Random(1)),
                System::nanoTime,
                ReadResources.of(
                        readers::add,
                        task -> (isOnDisk.get() ? storage : readers).add(task),
                        timers,
                        admission,
                        1 << 20),
                Fetches.ReadListener.NONE);
        client = new ClientFetches(fetches, admission, loop::add);
    }

    @AfterEach
    void stop() {
        timers.shutdownNow();
        shard.close();
        log.close();
    }

    @Test
    void aConsumerAtTheEndIsServedOnTheEventLoop() {
        append(0, 10);
        CompletableFuture<FetchResult> result = fetch(1, null);
        append(0, 10);
        assertThat(result).as("the apply thread only wakes the loop").isNotDone();

        run(loop);

        assertThat(readers).isEmpty();
        assertThat(nextOffset(result)).isEqualTo(2);
        assertThat(bytesRead).as("reads that may use the disk").hasValue(0);
    }

    @Test
    void aFetchWhoseEventLoopHasStoppedEndsWithTheNextRecord() {
        ClientFetches disconnected = new ClientFetches(fetches, admission, task -> {
            throw new RejectedExecutionException("event executor terminated");
        });
        FetchQuery.Part part = new FetchQuery.Part(null, "t", 0, 0, MAX_BYTES, null);
        disconnected
                .alone(
                        Caller.BROKER,
                        new FetchQuery(List.of(part), 1, MAX_BYTES, TimeUnit.HOURS.toNanos(1), Isolation.COMMITTED))
                .start(() -> {});
        assertThat(fetches.waiting()).isOne();

        append(0, 10);

        Awaitility.await().atMost(Duration.ofSeconds(30)).until(() -> fetches.waiting() == 0);
    }

    @Test
    void oldRecordsAreReadOnAReaderThread() {
        for (int i = 0; i < 70; i++) {
            append(0, 10);
        }
        assertThat(nextOffset(onReader(fetch(1, null)))).isEqualTo(70);
    }

    @Test
    void aLargeBatchIsReadOnAReaderThread() {
        append(0, 10);
        append(0, QueryReader.MAX_LOOP_BYTES);
        assertThat(nextOffset(onReader(fetch(1, null)))).isEqualTo(2);
    }

    @Test
    void aReadFromMemoryDoesNotWaitForAReadFromDisk() {
        append(0, VALUE_BYTES);
        isOnDisk.set(true);
        CompletableFuture<FetchResult> fromDisk = fetch(0, null);
        run(readers);
        isOnDisk.set(false);
        append(0, VALUE_BYTES);

        assertThat(nextOffset(onReader(fetch(1, null)))).isEqualTo(2);
        assertThat(fromDisk).isNotDone();
        run(storage);
        assertThat(nextOffset(fromDisk)).isEqualTo(1);
    }

    @Test
    void aReplayIsReadAheadFromItsSecondResponse() {
        CountDownLatch expiry = backlogOnDisk();
        replay(0);
        assertThat(admission.usedBytes(Lane.READ)).as("a single read").isZero();
        replay(1);
        assertThat(admission.usedBytes(Lane.READ)).isGreaterThan(VALUE_BYTES);

        ByteBuffer third = replay(2);

        assertThat(third)
                .isEqualTo(shard.read(new PartitionId(TOPIC, 0), 2, MAX_BYTES).batches());
        assertThat(fetches.resources().ahead().servedBytes()).isEqualTo(third.remaining());
        assertThat(fetches.resources().buffers().usedBytes()).isPositive();
        expiry.countDown();
        Awaitility.await().atMost(Duration.ofSeconds(30)).until(() -> admission.usedBytes(Lane.READ) == 0);
        assertThat(fetches.resources().buffers().usedBytes()).isZero();
    }

    @Test
    void aReadAheadIsDiscardedWhenBatchesOfItsPartitionAreRemoved() {
        backlogOnDisk();
        replay(0);
        replay(1);

        join(shard.execute(new ShardCommand.TrimPartition(new PartitionId(TOPIC, 0), 1), deadline()));

        assertThat(replay(2).remaining()).isGreaterThan(VALUE_BYTES);
        assertThat(fetches.resources().ahead().servedBytes()).isZero();
    }

    /** Returns a latch that keeps reads ahead from expiring. */
    @CanIgnoreReturnValue
    private CountDownLatch backlogOnDisk() {
        for (int i = 0; i < 5; i++) {
            append(0, VALUE_BYTES);
        }
        isOnDisk.set(true);
        CountDownLatch expiry = new CountDownLatch(1);
        var unused = timers.submit(() -> expiry.await(1, TimeUnit.HOURS));
        return expiry;
    }

    @CanIgnoreReturnValue
    private ByteBuffer replay(long offset) {
        CompletableFuture<FetchResult> result = fetch(offset, null);
        run(readers);
        run(storage);
        assertThat(nextOffset(result)).isEqualTo(offset + 1);
        return ((FetchAnswer.Records) join(result).answers().get(0)).batches();
    }

    @Test
    void anOffsetAfterTheEndFailsWithoutAWait() {
        assertThat(code(onReader(fetch(1, null)))).isEqualTo(ErrorCode.OFFSET_OUT_OF_RANGE);
    }

    @Test
    void theOwnerOfAPartitionIsServedOnTheEventLoopUntilItIsFenced() {
        UUID group = fetches.groups.withoutMembers(Caller.BROKER.qualify("g"), deadline());
        append(0, 10);
        FetchQuery.Fence fence = new FetchQuery.Fence("g", claim(0, group, new UUID(2, 1)));
        append(0, 10);
        assertThat(nextOffset(fetch(1, fence))).isEqualTo(2);
        assertThat(readers).isEmpty();

        claim(0, group, new UUID(2, 2));

        assertThat(code(onReader(fetch(1, fence)))).isEqualTo(ErrorCode.FENCED);
        assertThat(code(onReader(fetch(2, fence)))).isEqualTo(ErrorCode.FENCED);
    }

    /** The search may wait for another broker, whose answer may need the event loop. */
    @Test
    void anUnknownGroupIsLookedUpOnAReaderThread() {
        assertThat(code(onReader(fetch(0, new FetchQuery.Fence("g", 1))))).isEqualTo(ErrorCode.UNKNOWN_GROUP);
    }

    @Test
    void aConsumerAtTheEndStaysOnTheEventLoopWithAnObjectStore() {
        offloadFirstPartition();
        append(0, 10);

        assertThat(nextOffset(fetch(1, null))).isEqualTo(2);
        assertThat(readers).isEmpty();
    }

    @Test
    void aFetchOfOffloadedRecordsEndsWhenTheirBlockIsLoaded() {
        OneBlock block = offloadFirstPartition();
        CompletableFuture<FetchResult> result = fetch(0, null);
        run(readers);
        assertThat(result).as("only a timer on the loop may end the wait").isNotDone();

        block.load.complete(true);
        run(loop);
        run(readers);

        assertThat(nextOffset(result)).isEqualTo(1);
    }

    @Test
    void aBlockThatIsNotLoadedDelaysNoOtherPart() {
        offloadFirstPartition();
        append(1, 10);
        List<FetchQuery.Part> parts = IntStream.range(0, 2)
                .mapToObj(number -> new FetchQuery.Part(null, "t", number, 0, MAX_BYTES, null))
                .toList();
        PendingFetch session = client.alone(
                Caller.BROKER, new FetchQuery(parts, 1, MAX_BYTES, TimeUnit.HOURS.toNanos(1), Isolation.COMMITTED));
        CompletableFuture<FetchResult> result = started(session);

        run(readers);

        assertThat(result).isDone();
        assertThat(join(result).answers())
                .extracting(answer -> ((FetchAnswer.Records) answer).nextOffset())
                .containsExactly(0L, 1L);
    }

    @Test
    void onlyAClientWithOtherPartitionsStopsWaitingForMemoryEarly() {
        OneBlock block = offloadFirstPartition();
        block.waitsForMemory.set(true);
        assertThat(waitMillis(1, 0)).as("the first fetch").isEqualTo(1_000);
        assertThat(waitMillis(2, 0, 1)).as("more partitions").isEqualTo(1_000);
        assertThat(waitMillis(3, 0)).as("other partitions").isEqualTo(10);

        block.waitsForMemory.set(false);
        assertThat(waitMillis(4, 0)).as("a running load").isEqualTo(1_000);
    }

    /** Returns the timeout that a fetch of these partitions sets. */
    private long waitMillis(int... partitions) {
        List<FetchQuery.Part> parts = IntStream.of(partitions)
                .mapToObj(number -> new FetchQuery.Part(null, "t", number, 0, MAX_BYTES, null))
                .toList();
        PendingFetch fetch = client.alone(Caller.BROKER, new FetchQuery(parts, 1, MAX_BYTES, 0, Isolation.COMMITTED));
        fetch.start(() -> {});
        run(readers);
        fetch.abandon();
        return TimeUnit.NANOSECONDS.toMillis(lastWaitNanos.getAndSet(0));
    }

    /** Appends a record to the first partition, and offloads it. */
    private OneBlock offloadFirstPartition() {
        append(0, 10);
        try (ShardSnapshot snapshot = join(shard.snapshots().take(1))) {
            Partition partition = Objects.requireNonNull(shard.table().get(new PartitionId(TOPIC, 0)));
            BlockPlan plan = Objects.requireNonNull(BlockPlans.next(snapshot.rows(), partition, 0, Long.MAX_VALUE));
            OneBlock source =
                    new OneBlock(snapshot.read(plan).get(0).bytes(), new CompletableFuture<>(), new AtomicBoolean());
            var uploaded = plan.at(new PackId(1, 1, 1), 8);
            shard.blockCommands().commit(1, List.of(uploaded));
            assertThat(shard.blockCommands().evict(List.of(uploaded.block()))).isEqualTo(1);
            shard.blockLoader().readFrom(() -> source);
            fetches.expectOffloadedRecords();
            return source;
        }
    }

    private record OneBlock(ByteBuffer content, CompletableFuture<Boolean> load, AtomicBoolean waitsForMemory)
            implements BlockSource {
        @Override
        public ByteBuffer bytes(ExtentRow block) {
            if (!load.isDone()) {
                throw new BlockPendingException(load, null);
            }
            return content;
        }

        @Override
        public @Nullable ByteBuffer loaded(ExtentRow block) {
            return load.isDone() ? content : null;
        }

        @Override
        public @Nullable BlockPendingException request(ExtentRow block) {
            return load.isDone() ? null : new BlockPendingException(load, null, waitsForMemory.get());
        }

        @Override
        public void readAhead(List<ExtentRow> blocks) {}

        @Override
        public void release(ExtentRow block) {}
    }

    private long claim(int number, UUID group, UUID member) {
        int handle = Objects.requireNonNull(shard.partition(new PartitionId(TOPIC, number)))
                .handle();
        join(shard.execute(new ShardCommand.InitPosition(handle, group, 0), deadline()));
        return join(shard.execute(new ShardCommand.ClaimPosition(handle, group, member, 0), deadline()))
                .orThrow("partition")
                .ownerEpoch();
    }

    /** Waits for records of the first partition, and reads them, as a front-end does. */
    private CompletableFuture<FetchResult> fetch(long offset, FetchQuery.@Nullable Fence fence) {
        FetchQuery.Part part = new FetchQuery.Part(null, "t", 0, offset, MAX_BYTES, fence);
        PendingFetch session = client.alone(
                Caller.BROKER,
                new FetchQuery(List.of(part), 1, MAX_BYTES, TimeUnit.HOURS.toNanos(1), Isolation.COMMITTED));
        return started(session);
    }

    /** Checks that only a reader thread completes a fetch. */
    private CompletableFuture<FetchResult> onReader(CompletableFuture<FetchResult> result) {
        run(loop);
        assertThat(result).isNotDone();
        assertThat(bytesRead).hasValue(0);
        run(readers);
        return result;
    }

    private static void run(Queue<Runnable> tasks) {
        while (!tasks.isEmpty()) {
            tasks.remove().run();
        }
    }

    private static long nextOffset(CompletableFuture<FetchResult> result) {
        assertThat(result).isDone();
        return ((FetchAnswer.Records) join(result).answers().get(0)).nextOffset();
    }

    private static ErrorCode code(CompletableFuture<FetchResult> result) {
        assertThat(result).isDone();
        return ((FetchAnswer.Failed) join(result).answers().get(0)).fault().code();
    }

    @Test
    void readsNoBatchForWhichTheAnswerHasNoRoom() {
        for (int number = 0; number < PARTITIONS; number++) {
            append(number, VALUE_BYTES);
        }
        List<FetchQuery.Part> parts = IntStream.range(0, PARTITIONS)
                .mapToObj(number -> new FetchQuery.Part(null, "t", number, 0, MAX_BYTES, null))
                .toList();
        PendingFetch session = client.alone(Caller.BROKER, new FetchQuery(parts, 1, MAX_BYTES, 0, Isolation.COMMITTED));

        List<FetchAnswer> answers = join(onReader(
                        session.read(Integer.MAX_VALUE, ResponseBuffers.onHeap(), result -> result)))
                .answers();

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

    @Test
    void aPartitionThatIsNotReadCostsNoLookupAndHasItsTurnLater() {
        offloadFirstPartition().load.complete(true);
        UUID group = fetches.groups.withoutMembers(Caller.BROKER.qualify("g"), deadline());
        List<FetchQuery.Part> parts = new ArrayList<>();
        for (int number = 1; number < 30; number++) {
            append(number, VALUE_BYTES);
            parts.add(new FetchQuery.Part(
                    null, "t", number, 0, MAX_BYTES, new FetchQuery.Fence("g", claim(number, group, new UUID(2, 1)))));
        }
        for (int turn = 0; turn <= parts.size(); turn++) {
            indexViews.set(0);
            PendingFetch fetch =
                    client.alone(Caller.BROKER, new FetchQuery(parts, 1, MAX_BYTES, 0, Isolation.COMMITTED));
            CompletableFuture<FetchResult> result = started(fetch);
            run(readers);

            assertThat(join(result).answers())
                    .filteredOn(
                            answer -> ((FetchAnswer.Records) answer).batches().hasRemaining())
                    .extracting(FetchAnswer::part)
                    .containsExactly(turn % parts.size());
            assertThat(indexViews).hasValueLessThanOrEqualTo(6);
        }
    }

    @Test
    void anIdlePartitionCostsAFetchOfASessionNothing() {
        assertThat(answered(client.open(Caller.BROKER, now(parts(PARTITIONS))))).hasSize(PARTITIONS);
        shardLookups.set(0);
        indexViews.set(0);
        assertThat(answered(update(now(List.of())))).isEmpty();

        CompletableFuture<FetchResult> result = started(update(waiting(List.of(), 1)));
        assertThat(shardLookups).hasValue(0);
        assertThat(indexViews).hasValue(0);
        append(42, 10);

        assertThat(answered(result)).containsOnlyKeys(42);
        assertThat(shardLookups).hasValueLessThanOrEqualTo(3);
        assertThat(answered(update(now(List.of()))))
                .as("until the client advances")
                .containsOnlyKeys(42);
        assertThat(answered(update(now(List.of(part(42, 1)))))).isEmpty();
    }

    @Test
    void repeatedFullFetchesVisitOnlyChangedPartitions() {
        List<FetchQuery.Part> parts = parts(PARTITIONS);
        answered(client.full(Caller.BROKER, now(parts)));
        shardLookups.set(0);
        Collections.reverse(parts);

        CompletableFuture<FetchResult> result = started(client.full(Caller.BROKER, waiting(parts, 1)));
        append(42, 10);

        assertThat(withRecords(answered(result))).containsExactly(42);
        assertThat(join(result).answers()).hasSize(PARTITIONS);
        assertThat(shardLookups).hasValueLessThanOrEqualTo(3);
        parts.add(part(42, 1));
        assertThat(answered(client.full(Caller.BROKER, now(parts))))
                .as("a repeated partition")
                .hasSize(PARTITIONS);
        assertThat(shard.stats().watchers()).isZero();
    }

    @Test
    void thePartitionsOfASessionTakeTurns() {
        IntStream.range(0, 5).forEach(number -> append(number, VALUE_BYTES));
        List<Integer> served = new ArrayList<>(withRecords(answered(client.open(Caller.BROKER, now(parts(20))))));
        for (int i = 0; i < 6; i++) {
            served.addAll(withRecords(answered(update(now(List.of())))));
        }

        assertThat(served).containsExactly(0, 1, 2, 3, 4, 0, 1);
    }

    @Test
    void theMinimumBytesOfASessionAddUpOverItsPartitions() {
        answered(client.open(Caller.BROKER, now(parts(20))));
        append(1, 1_000);
        CompletableFuture<FetchResult> result = started(update(waiting(List.of(), 3_000)));
        append(2, 1_000);
        run(loop);
        run(readers);
        assertThat(result).isNotDone();

        append(3, 1_000);

        assertThat(withRecords(answered(result))).containsExactly(1, 2, 3);
    }

    @Test
    void anIdlePartitionReportsANewLogStartOnce() {
        append(0, 10);
        answered(client.open(Caller.BROKER, now(List.of(part(0, 1), part(1, 0)))));

        join(shard.execute(new ShardCommand.TrimPartition(new PartitionId(TOPIC, 0), 1), deadline()));

        assertThat(answered(update(now(List.of())))).containsOnlyKeys(0);
        assertThat(answered(update(now(List.of())))).isEmpty();
    }

    @Test
    void theOwnerOfAnIdlePartitionIsFenced() {
        UUID group = fetches.groups.withoutMembers(Caller.BROKER.qualify("g"), deadline());
        FetchQuery.Fence fence = new FetchQuery.Fence("g", claim(0, group, new UUID(2, 1)));
        answered(client.open(Caller.BROKER, now(List.of(new FetchQuery.Part(null, "t", 0, 0, MAX_BYTES, fence)))));

        claim(0, group, new UUID(2, 2));

        assertThat(code(onReader(started(update(waiting(List.of(), 1)))))).isEqualTo(ErrorCode.FENCED);
    }

    @Test
    void anotherCallerHasNoneOfTheRightsOfASession() {
        answered(client.open(Caller.BROKER, now(parts(1))));

        PendingFetch fetch = Objects.requireNonNull(client.update(Caller.UNKNOWN, waiting(List.of(), 1), List.of()));

        assertThat(code(onReader(started(fetch)))).isEqualTo(ErrorCode.NOT_AUTHORIZED);
    }

    @Test
    void aSessionFollowsANameToTheTopicThatWasCreatedAgain() {
        answered(client.open(Caller.BROKER, now(parts(1))));
        PartitionId next = new PartitionId(new UUID(1, 2), 0);
        join(shard.execute(
                new ShardCommand.CreatePartitions(List.of(new ShardCommand.NewPartition(next, 0, 0))), deadline()));
        image.set(image(next.topic()));

        CompletableFuture<FetchResult> result = started(update(waiting(List.of(), 1)));
        append(next, 10);

        assertThat(withRecords(answered(result))).containsExactly(0);
        assertThat(shard.stats().watchers()).isEqualTo(1);
    }

    @Test
    void aClientWithoutSessionMemoryIsServedByFullFetches() {
        answered(client.open(Caller.BROKER, now(parts(PARTITIONS))));
        try (ClientFetches second = new ClientFetches(fetches, admission, loop::add);
                ClientFetches third = new ClientFetches(fetches, admission, loop::add)) {
            answered(second.open(Caller.BROKER, now(parts(PARTITIONS))));
            assertThat(answered(third.open(Caller.BROKER, now(parts(PARTITIONS)))))
                    .hasSize(PARTITIONS);
            assertThat(third.hasSession()).isFalse();
        }

        assertThat(client.update(Caller.BROKER, now(parts(1_000)), List.of())).isNull();

        assertThat(admission.usedBytes(Lane.SESSION)).isZero();
        assertThat(shard.stats().watchers()).isZero();
    }

    private PendingFetch update(FetchQuery changes) {
        return Objects.requireNonNull(client.update(Caller.BROKER, changes, List.of()));
    }

    private static FetchQuery.Part part(int number, long offset) {
        return new FetchQuery.Part(null, "t", number, offset, MAX_BYTES, null);
    }

    private static List<FetchQuery.Part> parts(int count) {
        return new ArrayList<>(
                IntStream.range(0, count).mapToObj(number -> part(number, 0)).toList());
    }

    private static FetchQuery waiting(List<FetchQuery.Part> parts, int minBytes) {
        return new FetchQuery(parts, minBytes, MAX_BYTES, TimeUnit.HOURS.toNanos(1), Isolation.COMMITTED);
    }

    private static FetchQuery now(List<FetchQuery.Part> parts) {
        return waiting(parts, 1).withoutWait();
    }

    private static CompletableFuture<FetchResult> started(PendingFetch fetch) {
        CompletableFuture<PendingFetch> readable = new CompletableFuture<>();
        fetch.start(() -> readable.complete(fetch));
        return readable.thenCompose(same -> same.read(MAX_BYTES, ResponseBuffers.onHeap(), result -> result));
    }

    @CanIgnoreReturnValue
    private Map<Integer, FetchAnswer> answered(PendingFetch fetch) {
        return answered(started(fetch));
    }

    /** Returns the answers by partition. */
    private Map<Integer, FetchAnswer> answered(CompletableFuture<FetchResult> future) {
        run(loop);
        run(readers);
        assertThat(future).isDone();
        FetchResult result = join(future);
        Map<Integer, FetchAnswer> answers = new TreeMap<>();
        result.answers()
                .forEach(answer -> answers.put(result.parts().get(answer.part()).partition(), answer));
        return answers;
    }

    private static List<Integer> withRecords(Map<Integer, FetchAnswer> answers) {
        return answers.entrySet().stream()
                .filter(each ->
                        ((FetchAnswer.Records) each.getValue()).batches().hasRemaining())
                .map(Map.Entry::getKey)
                .toList();
    }

    private void append(int number, int valueBytes) {
        append(new PartitionId(TOPIC, number), valueBytes);
    }

    private void append(PartitionId partition, int valueBytes) {
        BatchBuilder builder = new BatchBuilder(valueBytes + 100);
        builder.append(1_000, null, new byte[valueBytes]);
        join(shard.append(partition, builder.build(Compression.NONE), deadline()));
    }

    private static ClusterImage image(UUID topicId) {
        List<Topic.Partition> chains = KeyRange.divide(PARTITIONS).stream()
                .map(range -> new Topic.Partition(range, List.of(), List.of(new Topic.Link(1, 0, 0))))
                .toList();
        Topic topic = new Topic(
                topicId,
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
                Collections.nCopies(ClusterImage.SLOTS, 1),
                0,
                Formats.FIRST,
                AccessImage.EMPTY,
                NamespaceSet.ONLY_DEFAULT,
                Layout.INITIAL,
                QuotaSet.EMPTY,
                BackupState.NONE,
                ClusterImage.EMPTY.links());
    }

    private static long deadline() {
        return System.nanoTime() + TimeUnit.SECONDS.toNanos(30);
    }

    private static <T> T join(CompletableFuture<T> future) {
        return future.orTimeout(30, TimeUnit.SECONDS).join();
    }

    private ShardLog counting(ShardLog log) {
        return observed(
                ShardLog.class, log, "read", arguments -> bytesRead.addAndGet(((ByteBuffer) arguments[2]).remaining()));
    }

    private <T> T observed(Class<T> type, T target, String name, Consumer<Object[]> onCall) {
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(), new Class<?>[] {type}, (proxy, method, arguments) -> {
                    if (method.getName().equals("lend") && isOnDisk.get()) {
                        return null;
                    }
                    if (method.isDefault() && type == ShardLog.class) {
                        return InvocationHandler.invokeDefault(proxy, method, arguments);
                    }
                    if (method.getName().equals(name)) {
                        onCall.accept(arguments);
                    }
                    try {
                        return method.invoke(target, arguments);
                    } catch (InvocationTargetException e) {
                        throw e.getCause();
                    }
                }));
    }
}
