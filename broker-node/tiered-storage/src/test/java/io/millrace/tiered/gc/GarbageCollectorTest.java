package io.millrace.tiered.gc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.millrace.backup.v1.PackIndex;
import io.millrace.backup.v1.SnapshotEntry;
import io.millrace.broker.metadata.backup.BackupState;
import io.millrace.broker.metadata.backup.ErasedTopics;
import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.internal.v1.RestoreRow;
import io.millrace.objects.fixture.FaultyStore;
import io.millrace.objects.fixture.FaultyStore.Operation;
import io.millrace.objects.format.Lock;
import io.millrace.objects.format.Manifest;
import io.millrace.objects.format.ManifestId;
import io.millrace.objects.format.ObjectId;
import io.millrace.objects.format.PackWriter;
import io.millrace.objects.format.Repository;
import io.millrace.objects.format.SnapshotWriter;
import io.millrace.objects.store.DirectoryStore;
import io.millrace.objects.store.ObjectStoreException;
import io.millrace.storage.PackId;
import io.millrace.tiered.repository.OverlappedReads;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A collection that is slow at one request deletes nothing that a restore or a later restore point needs. */
class GarbageCollectorTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final int REPOSITORY = 1;
    private static final ObjectId FIRST_PACK = new ObjectId(1, 0);
    private static final ObjectId SECOND_PACK = new ObjectId(2, 0);
    private static final Lock RESTORE_OF_FIRST = new Lock(new ObjectId(1, 7), "cluster", 0, "restore");

    private static final UUID TOPIC = new UUID(0, 1);
    private static final Executor THREADS = task -> new Thread(task).start();
    private static final OverlappedReads OVERLAPPED = new OverlappedReads((bytes, request) -> {
        THREADS.execute(request);
        return true;
    });

    private Repository repository;
    private FaultyStore slowStore;
    private Manifest first;
    private Manifest second;

    @BeforeEach
    void writeTwoRestorePoints(@TempDir Path directory) {
        repository = new Repository(new DirectoryStore(directory), "backups");
        slowStore = new FaultyStore(repository.store());
        repository.create("cluster");
        repository.putPack(FIRST_PACK, new PackWriter());
        repository.putPack(SECOND_PACK, new PackWriter());
        first = writeRestorePoint(1, FIRST_PACK);
        second = writeRestorePoint(2, SECOND_PACK);
    }

    @AfterEach
    void releaseRequests() {
        slowStore.heal();
    }

    @Test
    void deletesWhatOnlyEarlierRestorePointsNeed() {
        collect(repository, second);

        assertThat(repository.manifests(0)).containsExactly(second.id());
        assertThat(repository.packs().map(Repository.Listed::id)).containsExactly(SECOND_PACK);
        assertThat(repository.snapshotParts()).hasSize(1);
    }

    @Test
    void deletesSeveralObjectsAtOnce() {
        var _ = putPacks();
        var collector = new GarbageCollector(slowRepository(), REPOSITORY, OVERLAPPED, () -> {});

        assertThat(overlapping(Operation.DELETE, () -> collector.collect(second, () -> BackupState.NONE)))
                .isEqualTo(22L);

        assertThat(repository.packs().map(Repository.Listed::id)).containsExactly(SECOND_PACK);
    }

    @ParameterizedTest
    @EnumSource(names = {"GET", "DELETE"})
    void aFullStoreIsFreedWithSeveralRequestsAtOnce(Operation operation) {
        ObjectId[] packs = putPacks();
        DeadPacks dead = new DeadPacks(slowRepository(), REPOSITORY, partition -> 15, OVERLAPPED, () -> {});

        assertThat(overlapping(operation, () -> dead.delete(null, () -> BackupState.NONE)))
                .isPositive();

        assertThat(repository.packs().map(Repository.Listed::id))
                .containsExactlyInAnyOrder(Arrays.copyOfRange(packs, 14, packs.length));
    }

    @Test
    void aSurveyReadsSeveralIndexesAtOnce() {
        ObjectId[] packs = putPacks();
        Manifest newest = writeRestorePoint(3, packs);
        repository.delete(repository.packKey(packs[3]));
        repository.putPack(packs[3], new PackWriter());
        ErasedTopics erasures = new ErasedTopics(Map.of(TOPIC, new ErasedTopics.Erasure(1, 0)));
        var surveyor =
                new PackSurvey.Surveyor(slowRepository(), REPOSITORY, 0, erasures, id -> null, OVERLAPPED, () -> {});

        PackSurvey survey = overlapping(Operation.GET, () -> surveyor.survey(newest));

        assertThat(survey.erased())
                .hasSize(packs.length - 1)
                .doesNotContain(new PackId(REPOSITORY, 1, packs[3].random()));
        assertThat(survey.clean()).isEmpty();
    }

    /** Writes packs of the first backup. Each has one block that no restore point names, with an offset from 1 to 19. */
    private ObjectId[] putPacks() {
        ObjectId[] packs =
                LongStream.range(1, 20).mapToObj(i -> new ObjectId(1, i)).toArray(ObjectId[]::new);
        for (ObjectId id : packs) {
            PackWriter pack = new PackWriter();
            var _ = pack.add(
                    "orders",
                    PackIndex.Block.newBuilder().setTopicId(IdBytes.of(TOPIC)).setLastOffset(id.random()),
                    ByteBuffer.allocate(1));
            repository.putPack(id, pack);
        }
        return packs;
    }

    private Repository slowRepository() {
        return new Repository(slowStore, repository.id());
    }

    /** Holds the requests of a job for packs until a whole window is in flight, and returns its result. */
    private <T> T overlapping(Operation operation, Supplier<T> job) {
        FaultyStore.Rule held = slowStore.hold(operation, "/packs/");
        CompletableFuture<T> result = CompletableFuture.supplyAsync(job, THREADS);
        await().atMost(TIMEOUT).until(() -> held.hits() == OverlappedReads.WINDOW);
        held.end();
        assertThat(result).succeedsWithin(TIMEOUT);
        return result.join();
    }

    @Test
    void deletesNothingInARepositoryWithoutItsDescription() {
        repository.delete("backups/repository.json");

        assertThatThrownBy(() -> collect(repository, second)).hasMessageContaining("repository.json is missing");

        assertThat(repository.manifests(0)).containsExactly(first.id(), second.id());
    }

    @Test
    void keepsTheObjectsOfARestoreThatLockedThemWhileTheirManifestExisted() {
        FaultyStore.Rule deletion = slowStore.hold(Operation.DELETE, "/manifests/");
        CompletableFuture<Long> collection = collectUntil(deletion, second);

        repository.putLock(RESTORE_OF_FIRST);
        assertThat(repository.hasManifest(first.id())).isTrue();
        deletion.end();

        assertThat(collection).succeedsWithin(TIMEOUT);
        assertThat(repository.packSize(FIRST_PACK))
                .as("the pack that the restore reads")
                .isPresent();
        assertThat(repository.readPart(first.parts().get(0))).isNotEmpty();
    }

    /** The cluster restores a deleted topic. Its lock is released once the oldest restore point names the pack again. */
    @Test
    void keepsTheObjectsOfARestorePointWhoseCollectionOvertookIt() {
        repository.putLock(RESTORE_OF_FIRST);
        FaultyStore.Rule listing = slowStore.hold(Operation.LIST, "/locks/");
        CompletableFuture<Long> overtaken = collectUntil(listing, second);

        collect(repository, writeRestorePoint(3, FIRST_PACK));
        repository.delete(repository.lockKey(RESTORE_OF_FIRST.id()));
        listing.end();

        await().atMost(TIMEOUT).until(overtaken::isDone);
        assertThat(repository.packSize(FIRST_PACK))
                .as("the pack of the only restore point")
                .isPresent();
        assertThat(overtaken).failsWithin(TIMEOUT).withThrowableThat().withCauseInstanceOf(ObjectStoreException.class);
    }

    @Test
    void keepsTheObjectsOfItsOwnRestoreWithoutTheirLock() {
        BackupState state = BackupState.NONE.withRestore(RestoreRow.newBuilder()
                .setState(RestoreRow.State.DONE)
                .setOwnObjects(1)
                .setEndedAfter(2)
                .build());
        GarbageCollector collector = new GarbageCollector(repository, REPOSITORY, OverlappedReads.NONE, () -> {});

        collector.collect(second, () -> state);
        new DeadPacks(repository, REPOSITORY, partition -> 0, OverlappedReads.NONE, () -> {})
                .delete(second, () -> state);
        assertThat(repository.packSize(FIRST_PACK)).isPresent();

        collector.collect(writeRestorePoint(3, SECOND_PACK), () -> state);
        assertThat(repository.packSize(FIRST_PACK)).isEmpty();
    }

    /** Starts a collection on another thread, and returns when the store holds its request. */
    private CompletableFuture<Long> collectUntil(FaultyStore.Rule held, Manifest oldestKept) {
        CompletableFuture<Long> collection =
                CompletableFuture.supplyAsync(() -> collect(slowRepository(), oldestKept), THREADS);
        await().atMost(TIMEOUT).until(() -> held.hits() > 0);
        return collection;
    }

    private static long collect(Repository repository, Manifest oldestKept) {
        return new GarbageCollector(repository, REPOSITORY, OverlappedReads.NONE, () -> {})
                .collect(oldestKept, () -> BackupState.NONE);
    }

    private Manifest writeRestorePoint(long number, ObjectId... packs) {
        SnapshotWriter snapshot = new SnapshotWriter(repository, () -> new ObjectId(number, 0));
        snapshot.add(SnapshotEntry.newBuilder()
                .setPartition(SnapshotEntry.Partition.newBuilder().setTopicId(IdBytes.of(TOPIC)))
                .build());
        for (ObjectId pack : packs) {
            snapshot.add(SnapshotEntry.newBuilder()
                    .setBlock(SnapshotEntry.Block.newBuilder()
                            .setBaseOffset(pack.random())
                            .setLastOffset(pack.random())
                            .setLength(1)
                            .setBatches(1)
                            .setRecords(1)
                            .setRepository(REPOSITORY)
                            .setPackNumber(pack.number())
                            .setPackRandom(pack.random()))
                    .build());
        }
        Manifest manifest = new Manifest(
                new ManifestId(number, 0, 0),
                Map.of(REPOSITORY, repository.id()),
                List.of(),
                List.of(new Manifest.ShardSnapshot(1, snapshot.finish(), List.of())));
        repository.putManifest(manifest);
        return manifest;
    }
}
