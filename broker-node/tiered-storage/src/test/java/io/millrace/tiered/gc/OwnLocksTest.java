package io.millrace.tiered.gc;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.metadata.backup.BackupState;
import io.millrace.broker.metadata.image.ClusterImage;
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

    private static Manifest point(long number, Map<Integer, String> repositories) {
        return new Manifest(new ManifestId(number, 0, 0), repositories, List.of(), List.of());
    }

    /** The source of the restore was fenced, and still copies its records out of a former repository. */
    @Test
    void aRestoredClusterReleasesOnlyItsOwnLockAndOnlyOnceItIsUnused(@TempDir Path directory) {
        Repositories repositories = new Repositories(new DirectoryStore(directory), "", () -> ClusterImage.EMPTY);
        Repository former = repositories.get(FORMER);
        former.create("source");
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

        locks.releaseUnused(state, point(5, Map.of()), () -> true);
        locks.releaseUnused(state, point(6, Map.of(2, former.id())), () -> true);
        locks.releaseUnused(state, point(6, Map.of()), () -> false);
        assertThat(former.locks()).hasSize(2);

        locks.releaseUnused(state, point(6, Map.of()), () -> true);
        assertThat(former.locks()).extracting(Lock::clusterId).containsExactly("source");
    }
}
