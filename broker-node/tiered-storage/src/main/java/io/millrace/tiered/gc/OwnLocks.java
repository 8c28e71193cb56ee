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

/**
 * The locks by which a cluster keeps objects from garbage collection: those that it has restored, and those that it wrote
 * before it was fenced or changed its repository. Methods block on the object store, and are idempotent.
 */
public record OwnLocks(Repositories repositories, String clusterId) {
    private static final String RESTORE = "restore";
    private static final String FENCED = "fenced";
    private static final String INIT = "init";

    /**
     * Keeps the objects of a repository, up to a number, for the latest restore. Returns false if the repository is not the
     * cluster's own, and is read-only or full.
     */
    public boolean lockRestored(Repository repository, long number, RestoreRow restore, long nowMillis) {
        Lock lock = new Lock(new ObjectId(number, random(restore)), clusterId, nowMillis, RESTORE);
        if (!repositories.isCurrent(repository)) {
            return tryLock(repository, lock);
        }
        repository.putLock(lock);
        return true;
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

    /** Whether this cluster has a lock in a repository. */
    boolean holds(Repository repository) {
        return repository.locks().stream().anyMatch(lock -> lock.clusterId().equals(clusterId));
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

    /** Whether this cluster has written a lock for a restore. */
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
     * @param oldestKept the cluster's oldest restore point; the earlier ones are deleted
     * @param isLastRestore confirms that no other restore has begun, whose locks a listing may contain
     */
    public void releaseUnused(BackupState state, Manifest oldestKept, BooleanSupplier isLastRestore) {
        RestoreRow restore = state.restore();
        boolean followsRestore = restore.getState() != RestoreRow.State.RUNNING
                && oldestKept.id().number() > restore.getEndedAfter();
        for (UUID id : state.repositories()) {
            if (id.equals(state.repository(state.current()))
                    || !oldestKept.repositories().containsValue(id.toString())) {
                release(
                        id,
                        lock -> lock.reason().equals(RESTORE)
                                ? followsRestore
                                : CollectionRules.isCopyLock(state, lock.id()),
                        isLastRestore);
            }
        }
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
            unused.forEach(lock -> repository.delete(repository.lockKey(lock.id())));
        }
    }

    private long random(RestoreRow restore) {
        return restore.getId().isEmpty()
                ? clusterId.hashCode()
                : IdBytes.id(restore.getId()).getLeastSignificantBits();
    }
}
