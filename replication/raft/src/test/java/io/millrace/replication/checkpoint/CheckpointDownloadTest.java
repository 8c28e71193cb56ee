package io.millrace.replication.checkpoint;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.storage.AppliedMark;
import io.millrace.storage.LogPosition;
import io.millrace.storage.StorageException;
import io.millrace.storage.StorageException.Kind;
import io.millrace.storage.clean.Pace;
import io.millrace.storage.file.FaultyFileOps;
import io.millrace.storage.file.FaultyFileOps.Operation;
import io.millrace.testing.FullStage;
import io.millrace.testing.Seeds;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** A checkpoint arrives whole, whatever happens on the way, or says that it has not. */
@FullStage
class CheckpointDownloadTest {
    private static final ReplicaPaths PATHS = new ReplicaPaths(Path.of("/shards/3"));

    private final FaultyFileOps disk = new FaultyFileOps();
    private final MemorySource source = MemorySource.random(7);

    private CheckpointDownload download() {
        return download(Pace.UNBOUNDED);
    }

    private CheckpointDownload download(Pace pace) {
        return new CheckpointDownload(MemorySource.SHARD, PATHS, 0, disk, pace);
    }

    private @Nullable CheckpointManifest complete() throws IOException {
        return new IncomingDirectory(PATHS.incoming(), disk).complete();
    }

    private void assertComplete() throws IOException {
        disk.crash(); // only what is durable counts
        assertThat(complete()).isEqualTo(source.manifest());
        assertThat(new IncomingDirectory(PATHS.incoming(), disk).files()).isEqualTo(source.files.keySet());
        source.files.forEach((name, bytes) ->
                assertThat(disk.bytes(PATHS.incoming().resolve(name))).as(name).isEqualTo(bytes));
    }

    private long total() throws IOException {
        return source.manifest().bytes();
    }

    @Test
    void copiesEveryByteAndSaysSoWhenItIsDurable() throws Exception {
        CheckpointDownload download = download();

        assertThat(download.run(source)).isTrue();

        assertThat(download.readBytes()).isEqualTo(total());
        assertThat(download.doneBytes()).isEqualTo(download.totalBytes()).isEqualTo(total());
        assertComplete();
        assertThat(download.run(source)).isTrue();
        assertThat(source.bytesRead).as("nothing is read twice").isEqualTo(total());
    }

    @Test
    void keepsTheWindowOfTheSourceInFlight() throws Exception {
        source.files.clear();
        source.put("log/0000000000.seg", 4 * CheckpointFile.CHUNK_BYTES + 1, new SplittableRandom(1));

        assertThat(download().run(source)).isTrue();

        assertThat(source.inFlight).containsExactly(3, 3, 3, 2, 1);
        assertComplete();
    }

    /** The other side goes away at each call, and comes back. */
    @Test
    void goesOnWhereTheOtherSideWentAway() throws Exception {
        int calls = callsOfAWholeRun();
        for (int at = 1; at <= calls; at++) {
            disk.files().keySet().forEach(file -> deleteQuietly(file));
            MemorySource vanishing = MemorySource.random(7);
            int last = at;
            vanishing.disturbance = call -> {
                if (call == last) {
                    throw new IOException("connection lost");
                }
            };
            assertThatThrownBy(() -> download().run(vanishing))
                    .isInstanceOf(IOException.class)
                    .hasMessageContaining("connection lost");
            assertThat(complete()).isNull();
            disk.kill();

            assertThat(download().run(vanishing)).isTrue();
            assertThat(vanishing.bytesRead).as("call " + at).isEqualTo(total());
            assertComplete();
        }
    }

    private static int callsOfAWholeRun() throws IOException {
        MemorySource counted = MemorySource.random(7);
        FaultyFileOps elsewhere = new FaultyFileOps();
        new CheckpointDownload(MemorySource.SHARD, PATHS, 0, elsewhere, Pace.UNBOUNDED).run(counted);
        return counted.calls;
    }

    private void deleteQuietly(Path file) {
        try {
            disk.delete(file);
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    @Test
    void doesNotTrustChunksThatAFailedFsyncLeftInThePageCache() throws Exception {
        disk.refuseDirectIo();
        disk.failNth(Operation.FORCE, 2); // The first one is that of the manifest.
        assertThatThrownBy(() -> download().run(source)).hasMessageContaining("Failed to fsync");
        disk.kill();

        assertThat(download().run(source)).isTrue();

        assertThat(source.bytesRead).as("nothing is read twice").isEqualTo(total());
        assertComplete();
    }

    /** Power fails at each operation on the disk, and of what was not forced some survives; now and then it fails again. */
    @Seeds(12)
    void survivesALossOfPowerAnywhere(long seed) throws Exception {
        SplittableRandom random = new SplittableRandom(seed);
        int failures = 0;
        while (true) {
            disk.failNth(1 + random.nextInt(10 + 20 * failures));
            try {
                assertThat(download().run(source)).isTrue();
                break;
            } catch (StorageException e) {
                assertThat(e.kind()).isEqualTo(Kind.IO);
                failures++;
            }
            if (random.nextBoolean()) {
                disk.crashTorn(random);
            } else {
                disk.kill();
            }
            if (random.nextInt(4) == 0) {
                moveOn(failures); // the source came back, with a later checkpoint
            }
            if (source.manifest().equals(complete())) {
                // Only the mark may still need an fsync.
                long before = source.bytesRead;
                assertThat(download().run(source)).isTrue();
                assertThat(source.bytesRead).isEqualTo(before);
                assertComplete();
            }
        }
        disk.heal();
        assertComplete();
    }

    /** This seed kills the process between the renaming of the mark and the fsync of its directory. */
    @Test
    void forcesAMarkThatAKilledRunHasWritten() throws Exception {
        survivesALossOfPowerAnywhere(4048913344585986506L);
    }

    @Test
    void readsAgainWhatArrivesDamaged() throws Exception {
        AtomicInteger reads = new AtomicInteger();
        source.damage = bytes -> {
            if (reads.incrementAndGet() == 3) {
                bytes.put(bytes.limit() / 2, (byte) (bytes.get(bytes.limit() / 2) ^ 4));
            }
        };
        CheckpointDownload download = download();

        assertThat(download.run(source)).isTrue();

        assertThat(download.damagedChunks()).isEqualTo(1);
        assertComplete();
    }

    @Test
    void givesUpOnAChunkThatNeverArrivesWhole() throws Exception {
        source.damage = bytes -> bytes.put(0, (byte) (bytes.get(0) + 1));

        assertThatThrownBy(() -> download().run(source))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("checksum");

        assertThat(complete()).isNull();
    }

    /** What decayed here since it was written is found by its checksum, and nothing else is read again. */
    @Test
    void readsAgainWhatDecayedBeforeTheEnd() throws Exception {
        Path file = PATHS.incoming().resolve("log/0000000000.seg");
        source.disturbance = call -> {
            if (disk.files().containsKey(PATHS.incoming().resolve("log/0000000001.seg"))) {
                throw new IOException("connection lost");
            }
        };
        assertThatThrownBy(() -> download().run(source)).isInstanceOf(IOException.class);
        source.disturbance = call -> {};
        long before = source.bytesRead;
        disk.flipBit(file, CheckpointFile.CHUNK_BYTES + 5, 3);

        assertThat(download().run(source)).isTrue();

        long lastFile = CheckpointFile.CHUNK_BYTES + 1;
        assertThat(source.bytesRead - before).isEqualTo(CheckpointFile.CHUNK_BYTES + lastFile);
        assertComplete();
    }

    @Test
    void keepsWhatIsTheSameInALaterCheckpoint() throws Exception {
        download().run(source);
        long first = source.bytesRead;
        moveOn(3);

        assertThat(download().run(source)).isTrue();

        assertThat(source.bytesRead - first).isEqualTo(6_000);
        assertComplete();
    }

    @Test
    void aFurtherRunIsThrottledOnlyForWhatHasChanged() throws Exception {
        AtomicInteger taken = new AtomicInteger();
        CheckpointDownload download = download(bytes -> taken.addAndGet(bytes) > 0);
        download.run(source);
        taken.set(0);
        source.files.computeIfPresent("log/0000000001.seg", (name, bytes) -> Arrays.copyOf(bytes, bytes.length + 99));
        moveOn(3);

        assertThat(download.run(source)).isTrue();

        assertThat(taken).hasValue(6_000 + 100 + source.bytes("index/CURRENT").length);
        assertThat(download.doneBytes()).isEqualTo(total());
        assertComplete();
    }

    @Test
    void aFurtherRunNoticesThatTheSourceHasReplacedItsFiles() throws Exception {
        CheckpointDownload download = download();
        download.run(source);
        source.files.putAll(MemorySource.random(8).files);
        moveOn(3);

        assertThat(download.run(source)).isTrue();

        assertComplete();
    }

    /** As a replica does: tables of its index come and go, files of its log are added. */
    private void moveOn(int number) {
        source.mark = new AppliedMark(4, 900 + number, new LogPosition(3, 64));
        source.files.keySet().removeIf(name -> name.endsWith(".sst"));
        source.put("index/1" + number + ".sst", 1_000, new SplittableRandom(1));
        source.put("log/000000100" + number + ".seg", 5_000, new SplittableRandom(2));
    }

    @Test
    void keepsNothingOfAnotherReplica() throws Exception {
        download().run(source);
        source.source = "b2-5";
        source.bytesRead = 0;

        assertThat(download().run(source)).isTrue();

        assertThat(source.bytesRead).isEqualTo(total());
        assertComplete();
    }

    @Test
    void saysThatThereIsNoSpaceBeforeItBegins() throws Exception {
        disk.limitSpace(total() - 1);

        assertFull(download());

        assertThat(source.bytesRead).isZero();
        CheckpointDownload reserving = new CheckpointDownload(MemorySource.SHARD, PATHS, 1 << 20, disk, Pace.UNBOUNDED);
        disk.limitSpace(total() + (1 << 20) - 1);
        assertFull(reserving);
        disk.heal();
        assertThat(reserving.run(source)).isTrue();
        assertComplete();
    }

    private void assertFull(CheckpointDownload download) {
        assertThatThrownBy(() -> download.run(source))
                .isInstanceOfSatisfying(
                        StorageException.class, e -> assertThat(e.kind()).isEqualTo(Kind.FULL));
    }

    /** Others write too. */
    @Test
    void goesOnWhereTheDiskFilledUp() throws Exception {
        source.disturbance = call -> {
            if (call == 9) {
                disk.limitSpace(10_000);
            }
        };
        assertFull(download());
        assertThat(complete()).isNull();
        disk.heal();

        assertThat(download().run(source)).isTrue();
        assertComplete();
        assertThat(source.bytesRead).isLessThanOrEqualTo(total() + CheckpointFile.CHUNK_BYTES);
    }

    @Test
    void stopsWhereThePaceSaysSoAndGoesOnLater() throws Exception {
        AtomicInteger left = new AtomicInteger(3);
        assertThat(download(bytes -> left.getAndDecrement() > 0).run(source)).isFalse();
        assertThat(complete()).isNull();

        assertThat(download().run(source)).isTrue();

        assertThat(source.bytesRead).isEqualTo(total());
        assertComplete();
    }

    @Test
    void asksThePaceForEveryByte() throws Exception {
        long[] taken = new long[1];
        download(bytes -> {
                    taken[0] += bytes;
                    return true;
                })
                .run(source);
        assertThat(taken[0]).isEqualTo(total());
    }

    @Test
    void refusesAnotherShardAndWhatCannotBe() {
        CheckpointDownload other = new CheckpointDownload(MemorySource.SHARD + 1, PATHS, 0, disk, Pace.UNBOUNDED);
        assertThatThrownBy(() -> other.run(source)).isInstanceOf(IOException.class);
        assertThat(disk.files()).isEmpty();
    }

    @Test
    void discardsWhatIsThere() throws Exception {
        download().run(source);
        assertThat(download().discard()).isTrue();
        assertThat(disk.files()).isEmpty();
        assertThat(download().discard()).isTrue();
    }

    @Test
    void forcesEachFileOnce() throws Exception {
        download().run(source);
        // Each file, the manifest and the mark.
        assertThat(disk.count(Operation.FORCE)).isEqualTo(source.files.size() + 2);
    }
}
