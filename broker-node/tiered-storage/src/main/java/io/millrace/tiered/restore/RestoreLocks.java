package io.millrace.tiered.restore;

import io.millrace.broker.metadata.backup.BackupState;
import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.common.Faults;
import io.millrace.error.ErrorCode;
import io.millrace.error.FaultException;
import io.millrace.internal.v1.RestoreRow;
import io.millrace.objects.format.Lock;
import io.millrace.objects.format.Manifest;
import io.millrace.objects.format.ObjectId;
import io.millrace.objects.format.Repository;
import io.millrace.objects.store.ObjectStore;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.BooleanSupplier;

/**
 * The locks by which a cluster keeps the objects that it has restored from garbage collection. Methods block on the
 * object store, and are idempotent.
 */
record RestoreLocks(ObjectStore store, UUID cluster) {
    private static final String REASON = "restore";

    /**
     * Locks the objects of a restore point.
     *
     * @param newestPacks by the number of their repository in the restore point
     * @throws FaultException CORRUPT if garbage collection came first
     */
    void take(RestoreRow restore, RestorePoint point, Map<Integer, Long> newestPacks, long nowMillis) {
        Map<Repository, Long> numbers = new HashMap<>(Map.of(point.repository(), restore.getBackup()));
        newestPacks.forEach((repository, pack) -> numbers.merge(point.repository(repository), pack, Math::max));
        numbers.forEach((repository, number) -> repository.putLock(
                new Lock(new ObjectId(number, random(restore)), cluster.toString(), nowMillis, REASON)));
        // Garbage collection deletes a manifest before it lists the locks.
        if (!point.repository().hasManifest(point.manifest().id())) {
            throw expired(restore);
        }
    }

    static FaultException expired(RestoreRow restore) {
        return Faults.failed(
                ErrorCode.CORRUPT,
                "backup",
                "Restore point " + restore.getBackup() + " has expired meanwhile. Choose a later one.");
    }

    /** Deletes the locks of a restore that has failed. */
    void releaseFailed(BackupState state) {
        for (UUID id : state.repositories()) {
            Repository repository = new Repository(store, id.toString());
            own(repository).stream()
                    .filter(lock -> lock.random() == random(state.restore()))
                    .forEach(lock -> repository.delete(repository.lockKey(lock)));
        }
    }

    /**
     * Deletes the locks that the cluster no longer needs.
     *
     * @param oldestKept the cluster's oldest restore point; it was taken after the last restore
     * @param isLastRestore confirms that no other restore has begun, whose locks a listing may contain
     */
    void releaseUnused(BackupState state, Manifest oldestKept, BooleanSupplier isLastRestore) {
        for (UUID id : state.repositories()) {
            Repository repository = new Repository(store, id.toString());
            boolean isNeeded = !id.equals(state.repository(state.current()))
                    && oldestKept.repositories().containsValue(repository.id());
            List<ObjectId> locks = isNeeded ? List.of() : own(repository);
            if (!locks.isEmpty() && isLastRestore.getAsBoolean()) {
                locks.forEach(lock -> repository.delete(repository.lockKey(lock)));
            }
        }
    }

    private List<ObjectId> own(Repository repository) {
        return !repository.exists()
                ? List.of()
                : repository.locks().stream()
                        .filter(lock -> lock.clusterId().equals(cluster.toString())
                                && lock.reason().equals(REASON))
                        .map(Lock::id)
                        .toList();
    }

    private static long random(RestoreRow restore) {
        return IdBytes.id(restore.getId()).getLeastSignificantBits();
    }
}
