package io.millrace.storage.index;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.millrace.storage.AppliedMark;
import io.millrace.storage.FailStop;
import io.millrace.storage.Family;
import io.millrace.storage.LogPosition;
import io.millrace.storage.PartitionIndex;
import io.millrace.storage.StorageException;
import io.millrace.testing.FullStage;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RocksPartitionIndexTest extends PartitionIndexContract {
    private static final FailStop NO_FAILURE = (what, cause) -> {
        throw new AssertionError(what, cause);
    };

    private static final IndexConfig SMALL_BUFFERS = new IndexConfig(512 << 10, 16, 2);

    private static IndexMemory memory;

    @TempDir
    private Path directory;

    @BeforeAll
    static void openMemory() {
        memory = IndexMemory.small();
    }

    @AfterAll
    static void closeMemory() {
        memory.close();
    }

    @Override
    PartitionIndex create() {
        return PartitionIndexes.open(directory.resolve("index"), IndexConfig.DEFAULT, memory, NO_FAILURE);
    }

    @Test
    void flushesTheLogBeforeItFlushesByItself() {
        Path place = directory.resolve("small");
        List<Long> storedAtLogFlush = new CopyOnWriteArrayList<>();
        try (PartitionIndex index = PartitionIndexes.open(place, SMALL_BUFFERS, memory, NO_FAILURE)) {
            index.flushAfter(() -> storedAtLogFlush.add(storedIndex(place)));

            overfillTheWriteBuffer(index);

            await().until(() -> storedAtLogFlush.size() == 1);
            assertThat(storedAtLogFlush).containsExactly(-1L);
            index.flush();
            assertThat(storedIndex(place)).isEqualTo(1);
        }
    }

    @Test
    void storesNothingIfTheFlushOfTheLogFails() {
        Path place = directory.resolve("small");
        AtomicBoolean hasFailed = new AtomicBoolean();
        try (PartitionIndex index = PartitionIndexes.open(place, SMALL_BUFFERS, memory, (what, cause) -> {})) {
            index.flushAfter(() -> {
                if (!hasFailed.getAndSet(true)) {
                    throw new StorageException(StorageException.Kind.IO, "the log has failed");
                }
            });

            overfillTheWriteBuffer(index);

            await().untilTrue(hasFailed);
            assertThatThrownBy(index::flush).isInstanceOf(StorageException.class);
        }
        assertThat(storedIndex(place)).isEqualTo(-1);
    }

    @Test
    void aLogThatIsClosedDuringAFlushDoesNotStopTheNode() {
        Path place = directory.resolve("closing");
        StorageException closed = new StorageException(StorageException.Kind.CLOSED, "the log is closed");
        AtomicBoolean isClosed = new AtomicBoolean();
        try (PartitionIndex index = PartitionIndexes.open(place, IndexConfig.DEFAULT, memory, NO_FAILURE)) {
            index.flushAfter(() -> {
                if (isClosed.getAndSet(true)) {
                    throw closed;
                }
            });
            try (PartitionIndex.Transaction rows = index.begin()) {
                rows.commit(new AppliedMark(1, 0, LogPosition.START));
            }

            assertThatThrownBy(index::flush).isSameAs(closed);
        }
        assertThat(storedIndex(place)).isEqualTo(-1);
    }

    /** The second commit finds the buffer full. */
    private static void overfillTheWriteBuffer(PartitionIndex index) {
        for (int entry = 0; entry < 2; entry++) {
            try (PartitionIndex.Transaction rows = index.begin()) {
                rows.put(Family.EXTENTS, new byte[] {1}, new byte[entry == 0 ? 1 << 20 : 1]);
                rows.commit(new AppliedMark(1, entry, LogPosition.START));
            }
        }
    }

    private static long storedIndex(Path place) {
        try (PartitionIndex.View view = PartitionIndexes.inspect(place)) {
            return view.applied().raftIndex();
        }
    }

    /** RocksDB writes its settings to its own log. */
    @Test
    void keepsPartOfTheCacheForIndexAndFilterBlocks() throws IOException {
        assertThat(Files.readString(directory.resolve("index/LOG"))).containsPattern("high_pri_pool_ratio *: 0\\.5");
    }

    /** A copy is an index that stands at one mark, with exactly the rows of that mark; the one that it was made from goes on. */
    @Test
    @FullStage
    void copiesItselfWhileCommitsGoOn() throws Exception {
        AtomicBoolean ended = new AtomicBoolean();
        PartitionIndex index =
                PartitionIndexes.open(directory.resolve("source"), IndexConfig.DEFAULT, memory, NO_FAILURE);
        CompletableFuture<Integer> commits = CompletableFuture.supplyAsync(() -> {
            int number = 0;
            while (!ended.get()) {
                NumberedApplies.commit(index, ++number);
            }
            return number;
        });
        long last = -1;
        Map<Path, AppliedMark> copies = new HashMap<>();
        for (int copy = 0; copy < 5; copy++) {
            Path place = directory.resolve("copy" + copy);
            long before = index.applied().raftIndex();
            AppliedMark mark = index.checkpoint(place);
            assertThat(mark.raftIndex()).isGreaterThanOrEqualTo(before).isGreaterThanOrEqualTo(last);
            last = mark.raftIndex();
            copies.put(place, mark);
        }
        ended.set(true);
        assertThat(commits.get(30, TimeUnit.SECONDS).longValue()).isGreaterThanOrEqualTo(last);
        copies.forEach((place, mark) -> {
            try (PartitionIndex opened = PartitionIndexes.open(place, IndexConfig.DEFAULT, memory, NO_FAILURE);
                    PartitionIndex.View view = opened.view()) {
                assertThat(opened.applied()).isEqualTo(mark);
                assertThat(opened.durable()).isEqualTo(mark);
                assertThat(RandomRows.all(view))
                        .isEqualTo(RandomRows.all(NumberedApplies.upTo((int) mark.raftIndex())));
            }
        });
        assertThatThrownBy(() -> index.checkpoint(directory.resolve("copy0"))).isInstanceOf(StorageException.class);
        index.flush();
        index.close();
        assertThatThrownBy(() -> index.checkpoint(directory.resolve("late")))
                .isInstanceOfSatisfying(
                        StorageException.class, e -> assertThat(e.kind()).isEqualTo(StorageException.Kind.CLOSED));
    }

    /** Each flush writes a small file for each family; where their keys rise, nothing makes it necessary to merge them. */
    @Test
    void doesNotGatherSmallFiles() throws Exception {
        Path place = directory.resolve("rising");
        try (PartitionIndex index = PartitionIndexes.open(place, IndexConfig.DEFAULT, memory, NO_FAILURE)) {
            for (int flush = 1; flush <= 300; flush++) {
                try (PartitionIndex.Transaction rows = index.begin()) {
                    for (int row = 0; row < 10; row++) {
                        byte[] key =
                                ByteBuffer.allocate(8).putInt(flush).putInt(row).array();
                        rows.put(Family.EXTENTS, key, new byte[20]);
                        rows.put(Family.EPOCHS, key, new byte[20]);
                    }
                    rows.commit(mark(flush));
                }
                index.flush();
            }
            // Background threads merge the files and delete them.
            await().pollDelay(Duration.ZERO).untilAsserted(() -> {
                try (Stream<Path> files = Files.list(place)) {
                    assertThat(files.filter(file -> file.toString().endsWith(".sst")))
                            .hasSizeLessThan(60);
                }
            });
        }
    }

    /** After a failed fsync, the end of the old manifest may be only in the page cache. */
    @Test
    void eachStartWritesANewManifest() throws Exception {
        Path place = directory.resolve("restarted");
        String before = "";
        for (int start = 0; start < 3; start++) {
            try (PartitionIndex index = PartitionIndexes.open(place, IndexConfig.DEFAULT, memory, NO_FAILURE)) {
                String manifest = Files.readString(place.resolve("CURRENT"));
                assertThat(manifest).isNotEqualTo(before);
                index.flush();
                before = Files.readString(place.resolve("CURRENT"));
            }
        }
    }

    /** Closing flushes nothing; a real death of the process is in IndexKillTest. */
    @Override
    PartitionIndex crash(PartitionIndex index) {
        index.close();
        return create();
    }
}
