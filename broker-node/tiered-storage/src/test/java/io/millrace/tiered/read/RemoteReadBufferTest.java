package io.millrace.tiered.read;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.objects.fixture.FaultyStore;
import io.millrace.objects.fixture.FaultyStore.Operation;
import io.millrace.objects.format.ObjectId;
import io.millrace.objects.format.Repository;
import io.millrace.objects.store.DirectoryStore;
import io.millrace.objects.store.ObjectStoreException;
import io.millrace.record.BatchBuilder;
import io.millrace.record.Compression;
import io.millrace.replication.extent.BlockPendingException;
import io.millrace.storage.BlockLocation;
import io.millrace.storage.PackId;
import io.millrace.storage.StorageException;
import io.millrace.storage.index.ExtentRow;
import io.millrace.testing.ManualTime;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The buffer has memory for four blocks. Loads run when the test runs them. */
final class RemoteReadBufferTest {
    private static final int CAPACITY = 4;

    private final ManualTime time = new ManualTime();
    private final Queue<Runnable> loads = new ArrayDeque<>();
    private final ByteBuffer batch = batch();
    private final Path root;
    private final FaultyStore store;
    private final Repository repository;
    private final RemoteReadBuffer buffer;
    private final List<ExtentRow> blocks;
    private @Nullable Fault doubt;

    RemoteReadBufferTest(@TempDir Path directory) throws IOException {
        root = Files.createDirectory(directory.resolve("store"));
        DirectoryStore files = new DirectoryStore(root);
        new Repository(files, "one").create("cluster");
        store = new FaultyStore(files);
        repository = new Repository(store, "one");
        buffer = new RemoteReadBuffer(
                new StoredBlocks(number -> repository, () -> doubt),
                (long) CAPACITY * batch.remaining(),
                loads::add,
                time);
        blocks = IntStream.range(0, 8).mapToObj(this::upload).toList();
    }

    @Test
    void readersOfABlockShareOneRequest() {
        BlockPendingException first = pending(0);
        BlockPendingException second = pending(0);
        assertThat(first.isOutage()).isFalse();
        assertThat(first.waitsForMemory()).isFalse();
        assertThat(first.attempt()).isNotDone();

        runLoads();

        assertThat(second.attempt()).isDone();
        assertThat(buffer.bytes(blocks.get(0))).isEqualTo(batch);
        assertThat(store.requests(Operation.GET)).isEqualTo(1);
    }

    @Test
    void aLoadWaitsUntilAReaderHasFinishedWithItsBlock() {
        fill();
        BlockPendingException fifth = pending(CAPACITY);
        assertThat(fifth.waitsForMemory()).isTrue();
        assertThat(loads).isEmpty();

        buffer.release(blocks.get(2));
        runLoads();

        assertThat(fifth.attempt()).isDone();
        assertThat(loaded()).containsExactly(0, 1, 3, 4);
        assertThat(buffer.usedBytes()).isEqualTo((long) CAPACITY * batch.remaining());
    }

    @Test
    void slowReadersCannotKeepTheMemory() {
        fill();
        for (long waited = 0; waited < LoadedBlocks.UNREAD_NANOS; waited += BlockPendingException.RETRY_NANOS) {
            IntStream.range(0, CAPACITY).forEach(number -> buffer.bytes(blocks.get(number)));
            pending(CAPACITY);
            assertThat(loads).isEmpty();
            advance(BlockPendingException.RETRY_NANOS);
        }

        pending(CAPACITY);

        assertThat(loads).hasSize(1);
    }

    @Test
    void aBlockWhoseReaderHasLeftIsNotLoaded() {
        fill();
        pending(4);
        advance(RemoteReadBuffer.ABANDONED_NANOS);
        pending(5);

        buffer.release(blocks.get(0));
        buffer.release(blocks.get(1));
        runLoads();

        assertThat(loaded()).contains(5).doesNotContain(4);
    }

    @Test
    void readingAheadLeavesHalfOfTheMemory() {
        buffer.readAhead(blocks);
        buffer.readAhead(blocks);
        runLoads();
        assertThat(loaded()).containsExactly(0, 1);

        buffer.release(blocks.get(0));
        buffer.readAhead(blocks.subList(1, 8));
        runLoads();

        assertThat(loaded()).containsExactly(0, 1, 2);
    }

    @Test
    void backgroundReadsUseHalfOfTheMemoryAndReturnIt() {
        Iterator<ExtentRow> results = buffer.background().map(blocks, ExtentRow::length, block -> block);

        assertThat(results.next()).isEqualTo(blocks.get(0));
        assertThat(loads).hasSize(CAPACITY / 2);
        assertThat(pending(0).waitsForMemory()).isFalse();

        assertThat(results).toIterable().containsExactlyElementsOf(blocks.subList(1, 8));
        runLoads();
        assertThat(buffer.usedBytes()).isEqualTo(batch.remaining());
    }

    @Test
    void backgroundJobsShareHalfOfTheThreads() {
        for (int job = 0; job < 3; job++) {
            buffer.background().map(blocks, block -> 1, block -> block).next();
        }

        assertThat(loads).hasSize(RemoteReadBuffer.THREADS / 2);
    }

    @Test
    void aBackgroundJobContinuesAloneWhileAReaderWaits() {
        fill();
        pending(CAPACITY);

        assertThat(buffer.background().map(blocks, block -> 0, block -> block))
                .toIterable()
                .containsExactlyElementsOf(blocks);
        assertThat(loads).isEmpty();
    }

    @Test
    void aBackgroundReadFailsInItsTurn() {
        store.fail(Operation.GET, key(2));
        Iterator<Integer> sizes =
                buffer.background().map(List.of(0, 1, 2), number -> 1, number -> store.get(key(number), 0, 1).length);
        assertThat(sizes.next()).isEqualTo(1);
        runLoads();

        assertThat(sizes.next()).isEqualTo(1);
        assertThatThrownBy(sizes::next).isInstanceOf(ObjectStoreException.class);
        assertThat(buffer.usedBytes()).isZero();
    }

    @Test
    void anOutageIsReportedUntilALoadSucceeds() {
        FaultyStore.Rule outage = store.outage();
        pending(0);
        runLoads();
        assertThat(pending(0).isOutage()).isTrue();
        assertThat(loads).as("loads during the backoff").isEmpty();
        assertThat(buffer.usedBytes()).isZero();

        outage.end();
        advance(RemoteReadBuffer.BACKOFF_NANOS);
        BlockPendingException again = pending(0);
        runLoads();

        assertThat(again.isOutage()).isTrue();
        assertThat(again.attempt()).isDone();
        assertThat(buffer.bytes(blocks.get(0))).isEqualTo(batch);
    }

    @Test
    void aStoreThatDoesNotRespondCountsAsAnOutage() {
        pending(0);
        advance(RemoteReadBuffer.STALLED_NANOS);

        assertThat(pending(1)).hasMessageContaining("has not responded for 10 s");
    }

    @Test
    void anUnmountedDirectoryIsAnOutageAndNotDamage() throws IOException {
        Files.move(root, root.resolveSibling("elsewhere"));
        Files.createDirectory(root);

        pending(0);
        runLoads();

        assertThat(pending(0)).hasMessageContaining("mounted");
        assertThat(buffer.damagedBlocks()).isZero();
    }

    @Test
    void aMissingPackIsDamageUntilItIsPutBack() {
        store.delete(key(0));
        pending(0);
        runLoads();

        assertThatThrownBy(() -> buffer.bytes(blocks.get(0)))
                .isInstanceOfSatisfying(
                        StorageException.class, e -> assertThat(e.kind()).isEqualTo(StorageException.Kind.CORRUPT))
                .hasMessageContaining(key(0));

        upload(0);
        advance(LoadedBlocks.DAMAGED_NANOS);
        pending(0);
        runLoads();
        assertThat(buffer.bytes(blocks.get(0))).isEqualTo(batch);
    }

    @Test
    void aPackThatMayNotHaveBeenCopiedYetIsAnOutage() {
        store.delete(key(0));
        doubt = Fault.of(ErrorCode.INVALID_CONFIG, "backup", "Broker 2 has another URL.");

        pending(0);
        runLoads();

        assertThat(pending(0)).hasMessageContaining("another URL");
    }

    @Test
    void damagedBytesAreReadOnceMore() throws IOException {
        byte[] bytes = Files.readAllBytes(root.resolve(key(0)));
        bytes[100]++;
        Files.write(root.resolve(key(0)), bytes);

        pending(0);
        runLoads();

        assertThat(store.requests(Operation.GET)).isEqualTo(2);
        assertThat(buffer.damagedBlocks()).isEqualTo(1);
    }

    @Test
    void aBlockLargerThanTheBufferIsLoadedAlone() {
        RemoteReadBuffer small =
                new RemoteReadBuffer(new StoredBlocks(number -> repository, () -> doubt), 10, loads::add, time);

        assertThat(small.request(blocks.get(0))).isNotNull();
        assertThat(small.request(blocks.get(1))).isNotNull();
        runLoads();

        assertThat(small.loaded(blocks.get(0))).isEqualTo(batch);
        assertThat(small.waitingBlocks()).isEqualTo(1);
    }

    private void fill() {
        IntStream.range(0, CAPACITY).forEach(this::pending);
        runLoads();
    }

    private BlockPendingException pending(int number) {
        return Objects.requireNonNull(buffer.request(blocks.get(number)));
    }

    private List<Integer> loaded() {
        return IntStream.range(0, blocks.size())
                .filter(number -> buffer.loaded(blocks.get(number)) != null)
                .boxed()
                .toList();
    }

    private void runLoads() {
        while (!loads.isEmpty()) {
            loads.remove().run();
        }
    }

    private void advance(long nanos) {
        time.advance(Duration.ofNanos(nanos));
    }

    private String key(int number) {
        return repository.packKey(new ObjectId(1, number));
    }

    private ExtentRow upload(int number) {
        store.put(key(number), batch.duplicate());
        BlockLocation location = new BlockLocation(new PackId(1, 1, number), 0, 0);
        return ExtentRow.ofBlock(number, 0, 0, location, batch.remaining(), 1, 1, 1000, 1000);
    }

    private static ByteBuffer batch() {
        BatchBuilder builder = new BatchBuilder(1100);
        builder.append(1000, null, new byte[1000]);
        return builder.build(Compression.NONE);
    }
}
