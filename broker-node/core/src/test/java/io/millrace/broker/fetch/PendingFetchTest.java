package io.millrace.broker.fetch;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.millrace.broker.access.Caller;
import io.millrace.broker.admission.Lane;
import io.millrace.error.ErrorCode;
import io.millrace.replay.RemovalAccount;
import io.millrace.replication.Isolation;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.ShardCommand;
import io.millrace.storage.index.ExtentRow;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.RejectedExecutionException;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a fetch reads from the disk, and on which thread. */
final class PendingFetchTest extends FetchFixture {
    PendingFetchTest(@TempDir Path directory) {
        super(directory);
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
        FetchQuery.Part part = part(0, 0);
        disconnected.alone(Caller.BROKER, waiting(List.of(part), 1)).start(() -> {});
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

    @Test
    void aReplaySkipsTheReaderThreadsAndTakesAFinishedReadAheadOnTheEventLoop() {
        backlogOnDisk();
        replay(0);
        try (ResponseBuffers buffers = new ResponseBuffers()) {
            CompletableFuture<FetchResult> second = read(1, buffers);
            assertThat(readers).isEmpty();
            storage.remove().run();
            assertThat(nextOffset(second)).isEqualTo(2);

            CompletableFuture<FetchResult> third = read(2, buffers);
            assertThat(third).as("the loop does not wait for a read ahead").isNotDone();
            run(storage);
            assertThat(nextOffset(third)).isEqualTo(3);

            assertThat(nextOffset(read(3, buffers))).isEqualTo(4);
            assertThat(storage).as("the next read ahead follows the response").isEmpty();
            run(loop);
            run(storage);
            assertThat(nextOffset(read(4, buffers))).isEqualTo(5);
        }
        assertThat(admission.usedBytes(Lane.READ)).isZero();
        assertThat(fetches.resources().buffers().usedBytes()).isZero();
    }

    @Test
    void anErasedRecordLeavesNeitherFromAReadAheadNorFromCachedRows() {
        PartitionId id = new PartitionId(TOPIC, 0);
        for (int i = 0; i < 100; i++) {
            append(0, VALUE_BYTES);
        }
        backlogOnDisk();
        for (int offset = 0; offset < 9; offset++) {
            replay(offset);
        }
        long views = indexViews.get();
        replay(9);
        assertThat(indexViews).as("the rows are in memory").hasValue(views);

        for (long erased : List.of(10L, 12L)) {
            ExtentRow row = Objects.requireNonNull(shard.batches().next(id, erased, Long.MAX_VALUE))
                    .row();
            assertThat(shard.batches().replace(id, List.of(row), null, RemovalAccount.NONE))
                    .isTrue();
        }

        for (long erased : List.of(10L, 12L)) {
            try (ResponseBuffers buffers = new ResponseBuffers()) {
                CompletableFuture<FetchResult> result = read(erased, buffers);
                run(readers);
                run(storage);
                ByteBuffer batches =
                        ((FetchAnswer.Records) join(result).answers().get(0)).batches();
                assertThat(batches.getLong(batches.position()))
                        .as("base offset")
                        .isEqualTo(erased + 1);
            }
        }
    }

    private CompletableFuture<FetchResult> read(long offset, ResponseBuffers buffers) {
        return client.alone(Caller.BROKER, waiting(List.of(part(0, offset)), 1))
                .read(MAX_BYTES, buffers, result -> result);
    }

    @Test
    void aFetchWaitsHoweverManyOthersDo() {
        for (int i = 0; i < 110_000; i++) {
            var _ = shard.watch(new PartitionId(TOPIC, 1), () -> {});
        }
        CompletableFuture<FetchResult> result = fetch(0, null);
        run(readers);
        assertThat(result).isNotDone();

        append(0, 10);
        run(loop);
        run(readers);

        assertThat(nextOffset(result)).isOne();
    }

    /** Returns a latch that keeps reads ahead from expiring. */
    @CanIgnoreReturnValue
    private CountDownLatch backlogOnDisk() {
        for (int i = 0; i < 5; i++) {
            append(0, VALUE_BYTES);
        }
        return moveToDisk();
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
    void readsNoBatchForWhichTheAnswerHasNoRoom() {
        for (int number = 0; number < PARTITIONS; number++) {
            append(number, VALUE_BYTES);
        }
        List<FetchQuery.Part> parts = parts(PARTITIONS);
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
}
