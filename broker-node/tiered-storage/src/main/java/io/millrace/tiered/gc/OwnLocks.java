package io.millrace.tiered.gc;

import io.millrace.broker.metadata.backup.BackupState;
import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.internal.v1.RestoreRow;
import io.millrace.objects.format.Lock;
import io.millrace.objects.format.Manifest;
import io.millrace.objects.format.ObjectId;
import io.millrace.objects.format.Repository;
import io.millrace.objects.store.ObjectStoreException;
import io.millrace.objects.store.ObjectStoreException.Kind;
import io.millrace.tiered.repository.Repositories;
import java.util.List;
import java.util.UUID;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * The locks by which a cluster keeps objects from garbage collection: those that it has restored, and those that it wrote
 * before it was fenced or changed its repository. Methods block on the object store, and are idempotent.
 */
public record OwnLocks(Repositories repositories, String clusterId) {
    private static final String RESTORE = "restore";
    private static final String RESTORE_INTO = "restore into ";
    private static final String FENCED = "fenced";
    private static final String INIT = "init";

    /**
     * Keeps the objects of a repository, up to a number, for the latest restore. Returns false if the repository is not the
     * cluster's own, and is read-only or full.
     */
    public boolean lockRestored(Repository repository, long number, RestoreRow restore, long nowMillis) {
        Lock lock = new Lock(new ObjectId(number, random(restore)), clusterId, nowMillis, restoreReason(repository));
        if (!repositories.isCurrent(repository)) {
            return tryLock(repository, lock);
        }
        repository.putLock(lock);
        return true;
    }

    /** A lock in another repository names the cluster's own, because the writer there may be a clone with the same id. */
    private String restoreReason(Repository locked) {
        return repositories
                .findCurrent()
                .filter(own -> !own.equals(locked))
                .map(own -> RESTORE_INTO + own.id())
                .orElse(RESTORE);
    }

    private static boolean tryLock(Repository repository, Lock lock) {
        try {
            repository.putLock(lock);
            return true;
        } catch (ObjectStoreException e) {
            if (e.kind() != Kind.DENIED && e.kind() != Kind.FULL) {
                throw e;
            }
            return false;
        }
    }

    /** Whether this cluster has a lock in a repository that covers a number. */
    boolean holds(Repository repository, long number) {
        return repository.locks().stream()
                .anyMatch(
                        lock -> lock.clusterId().equals(clusterId) && lock.id().number() >= number);
    }

    /**
     * Returns false if the repository is read-only or full, which may be the reason for leaving it.
     *
     * @param id from {@link CollectionRules#copyLock}
     */
    public boolean lockFormer(Repository repository, ObjectId id, long nowMillis) {
        return tryLock(repository, new Lock(id, clusterId, nowMillis, INIT));
    }

    /** @param id from {@link CollectionRules#fenceLock} */
    public void lockFenced(Repository repository, ObjectId id, long nowMillis) {
        repository.putLock(new Lock(id, clusterId, nowMillis, FENCED));
    }

    /** Whether this cluster has written a lock in its own repository for a restore. */
    public boolean isOfRestore(Lock lock) {
        return lock.clusterId().equals(clusterId) && lock.reason().equals(RESTORE);
    }

    /** Deletes the locks of the latest restore, which has failed. */
    public void releaseFailed(BackupState state) {
        for (UUID id : state.repositories()) {
            release(id, lock -> lock.id().random() == random(state.restore()), () -> true);
        }
    }

    /**
     * Deletes the locks that no kept restore point needs.
     *
     * @param oldestKept the cluster's oldest restore point, which was collected
     * @param confirm returns the metadata, and throws on a former leader. A listing may have the locks of a new restore
     */
    public void releaseUnused(BackupState state, Manifest oldestKept, Supplier<BackupState> confirm) {
        long kept = oldestKept.id().number();
        BooleanSupplier isLastRestore = () -> confirm.get().restore().equals(state.restore());
        for (UUID id : state.repositories()) {
            if (state.numberOf(id) == state.current()) {
                release(id, lock -> isOfRestore(lock) && state.followsRestore(kept), isLastRestore);
            } else if (!oldestKept.repositories().containsValue(id.toString())) {
                release(
                        id,
                        lock -> isUnusedElsewhere(lock, state, kept),
                        () -> !isUsedBefore(id, state, kept) && isLastRestore.getAsBoolean());
            }
        }
    }

    private static boolean isUnusedElsewhere(Lock lock, BackupState state, long kept) {
        if (lock.reason().equals(RESTORE)
                || state.repositories().stream().anyMatch(own -> lock.reason().equals(RESTORE_INTO + own))) {
            return state.followsRestore(kept);
        }
        // This lock also protects a restore that began before the cluster left the repository.
        return CollectionRules.isCopyLock(state, lock.id()) && state.restoredAfter(kept) == 0;
    }

    /** Whether an earlier restore point uses a repository. A lock has kept its manifest, so it can still be restored. */
    private boolean isUsedBefore(UUID other, BackupState state, long kept) {
        Repository own = repositories.current(state);
        return own.manifests(0).takeWhile(point -> point.number() < kept).anyMatch(point -> {
            try {
                return own.manifest(point).repositories().containsValue(other.toString());
            } catch (ObjectStoreException e) {
                if (!e.isLoss()) {
                    throw e;
                }
                return false;
            }
        });
    }

    /** An unused repository may have been deleted. */
    private void release(UUID id, Predicate<Lock> isUnused, BooleanSupplier confirm) {
        Repository repository = repositories.get(id);
        List<Lock> unused = !repository.exists()
                ? List.of()
                : repository.locks().stream()
                        .filter(lock -> lock.clusterId().equals(clusterId) && isUnused.test(lock))
                        .toList();
        if (!unused.isEmpty() && confirm.getAsBoolean()) {
            unused.forEach(lock -> unlock(repository, lock));
        }
    }

    /** Another repository may have become read-only. Its owner then sees an old lock. */
    private void unlock(Repository repository, Lock lock) {
        try {
            repository.delete(repository.lockKey(lock.id()));
        } catch (ObjectStoreException e) {
            if (e.kind() != Kind.DENIED || repositories.isCurrent(repository)) {
                throw e;
            }
        }
    }

    private long random(RestoreRow restore) {
        return restore.getId().isEmpty()
                ? clusterId.hashCode()
                : IdBytes.id(restore.getId()).getLeastSignificantBits();
    }
}
