package io.millrace.tiered.gc;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.metadata.backup.BackupState;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.Formats;
import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.internal.v1.RestoreRow;
import io.millrace.objects.format.Lock;
import io.millrace.objects.format.Manifest;
import io.millrace.objects.format.ManifestId;
import io.millrace.objects.format.Repository;
import io.millrace.objects.store.DirectoryStore;
import io.millrace.tiered.repository.Repositories;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class OwnLocksTest {
    private static final UUID FORMER = new UUID(0, 1);
    private static final UUID SOURCE = new UUID(0, 2);
    private static final UUID OWN = new UUID(0, 3);
    private static final BackupState MOVED =
            BackupState.NONE.writingTo(FORMER, 0).writingTo(OWN, 1);

    private static Manifest point(long number, Map<Integer, String> repositories) {
        return new Manifest(new ManifestId(number, 0, 0), repositories, List.of(), List.of());
    }

    /** The source of the restore was fenced, and still copies its records out of a former repository. */
    @Test
    void aRestoredClusterReleasesOnlyItsOwnLockAndOnlyOnceItIsUnused(@TempDir Path directory) {
        Repositories repositories = new Repositories(new DirectoryStore(directory), "", () -> ClusterImage.EMPTY);
        Repository former = repositories.get(FORMER);
        former.create("source");
        repositories.get(OWN).create("restored");
        new OwnLocks(repositories, "source").lockFenced(former, CollectionRules.copyLock(BackupState.NONE, SOURCE), 0);
        RestoreRow restore = RestoreRow.newBuilder()
                .setId(IdBytes.of(new UUID(0, 4)))
                .setState(RestoreRow.State.DONE)
                .setEndedAfter(5)
                .build();
        BackupState state = BackupState.NONE
                .writingTo(OWN, 0)
                .withRepository(FORMER)
                .withRepository(SOURCE)
                .withRestore(restore);
        OwnLocks locks = new OwnLocks(repositories, "restored");
        locks.lockRestored(former, 9, restore, 0);

        locks.releaseUnused(state, point(5, Map.of()), () -> state);
        locks.releaseUnused(state, point(6, Map.of(2, former.id())), () -> state);
        locks.releaseUnused(state, point(6, Map.of()), () -> BackupState.NONE);
        assertThat(former.locks()).hasSize(2);

        locks.releaseUnused(state, point(6, Map.of()), () -> state);
        assertThat(former.locks()).extracting(Lock::clusterId).containsExactly("source");
    }

    @Test
    void aClusterLeavesTheLocksOfItsCloneInItsRepository(@TempDir Path directory) {
        OwnLocks clone = locksOf(MOVED, directory);
        Repository shared = clone.repositories().get(FORMER);
        clone.lockFormer(shared, CollectionRules.copyLock(MOVED, OWN), 0);
        clone.lockRestored(shared, 1, MOVED.restore(), 0);
        BackupState original = BackupState.NONE.writingTo(FORMER, 0).withRepository(OWN);

        locksOf(original, directory).releaseUnused(original, point(2, Map.of()), () -> original);
        assertThat(shared.locks()).hasSize(2);

        clone.releaseUnused(MOVED, point(2, Map.of()), () -> MOVED);
        assertThat(shared.locks()).isEmpty();
    }

    @Test
    void aFormerRepositoryStaysLockedForARunningRestoreAndForAnEarlierRestorePoint(@TempDir Path directory) {
        OwnLocks locks = locksOf(MOVED, directory);
        Repository former = locks.repositories().get(FORMER);
        locks.lockFormer(former, CollectionRules.copyLock(MOVED, OWN), 0);
        BackupState restoring = MOVED.withRestore(RestoreRow.newBuilder()
                .setState(RestoreRow.State.RUNNING)
                .setOwnObjects(1)
                .build());

        locks.releaseUnused(restoring, point(3, Map.of()), () -> restoring);
        locks.repositories().current().putManifest(point(2, Map.of(1, former.id())));
        locks.releaseUnused(MOVED, point(3, Map.of()), () -> MOVED);

        assertThat(former.locks()).hasSize(1);
    }

    @Test
    void aDependencyCountsAsLockedOnlyAfterACheck(@TempDir Path directory) {
        assertThat(Dependencies.unchecked(MOVED)).singleElement().matches(one -> !one.getChecked() && !one.getLocked());
        assertThat(new Dependencies(locksOf(MOVED, directory), MOVED, List.of(), () -> {}).find(0))
                .singleElement()
                .matches(one -> one.getChecked() && one.getLocked());
    }

    private static OwnLocks locksOf(BackupState state, Path directory) {
        ClusterImage upgraded =
                ((ClusterImage.Outcome.Changed) ClusterImage.EMPTY.raiseFormats(Formats.OLDEST)).image();
        Repositories repositories = new Repositories(
                new DirectoryStore(directory),
                "",
                () -> upgraded.next().backups(state).build());
        state.repositories().forEach(id -> repositories.get(id).create("cluster"));
        return new OwnLocks(repositories, "cluster");
    }
}
