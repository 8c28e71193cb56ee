package io.millrace.tiered.gc;

import com.google.common.base.Suppliers;
import io.millrace.broker.metadata.backup.BackupState;
import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.internal.v1.RestoreRow;
import io.millrace.objects.format.Manifest;
import io.millrace.objects.format.Repository;
import io.millrace.v1.RepositoryDependency;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Finds the other repositories that a cluster still needs, and writes the locks that they lack. A lock is missing if the
 * store was read-only during a restore, or if an earlier release has changed the repository. Blocks.
 *
 * @param kept the cluster's oldest and newest restore point; empty: it has none
 * @param check throws if the work is to end
 */
public record Dependencies(OwnLocks locks, BackupState state, List<Manifest> kept, Runnable check) {
    private static final long UNKNOWN_BYTES = -1;

    /** Returns all other repositories that the cluster has used. Until a check has succeeded, it may need any of them. */
    public static List<RepositoryDependency> unchecked(BackupState state) {
        return others(state)
                .map(id -> RepositoryDependency.newBuilder()
                        .setRepository(id.toString())
                        .setRemainingBytes(UNKNOWN_BYTES)
                        .build())
                .toList();
    }

    public List<RepositoryDependency> find(long nowMillis) {
        return others(state).flatMap(id -> find(id, nowMillis).stream()).toList();
    }

    private static Stream<UUID> others(BackupState state) {
        return state.repositories().stream().filter(id -> state.numberOf(id) != state.current());
    }

    private static RepositoryDependency dependency(UUID id, long remainingBytes, boolean isLocked) {
        return RepositoryDependency.newBuilder()
                .setRepository(id.toString())
                .setRemainingBytes(remainingBytes)
                .setLocked(isLocked)
                .setChecked(true)
                .build();
    }

    private Optional<RepositoryDependency> find(UUID id, long nowMillis) {
        Repository repository = locks.repositories().get(id);
        Supplier<Boolean> exists = Suppliers.memoize(repository::exists);
        RestoreRow restore = state.restore();
        // After a restore, the restore points between the oldest and the newest can use a repository that neither does.
        boolean isSettled =
                !kept.isEmpty() && state.followsRestore(kept.get(0).id().number());
        boolean isSource = !isSettled && restore.getRepository().equals(IdBytes.of(id));
        boolean isRestored = isSource && restore.getState() == RestoreRow.State.DONE;
        long restorePoint = isRestored ? restore.getBackup() : 0;
        if (isRestored
                || kept.stream().anyMatch(point -> point.repositories().containsValue(id.toString()))
                || (kept.isEmpty() && !isSource && exists.get())) {
            return Optional.of(
                    dependency(id, remainingBytes(id), exists.get() && lock(repository, restorePoint, nowMillis)));
        }
        return !isSettled && exists.get() && locks.holds(repository, 0)
                ? Optional.of(dependency(id, remainingBytes(id), true))
                : Optional.empty();
    }

    /** Whether the newest restore point shows what the cluster uses. */
    private boolean followsRestore() {
        return !kept.isEmpty()
                && state.followsRestore(kept.get(kept.size() - 1).id().number());
    }

    private long remainingBytes(UUID id) {
        if (!followsRestore()) {
            return UNKNOWN_BYTES;
        }
        Manifest newest = kept.get(kept.size() - 1);
        int number = state.numberOf(id);
        return newest.repositories().containsKey(number)
                ? PackUsage.read(locks.repositories().current(state), newest, check)
                        .bytes(pack -> pack.repository() == number)
                : 0;
    }

    /** Returns whether the cluster has a lock that covers a restore point, after writing one if necessary. */
    private boolean lock(Repository repository, long restorePoint, long nowMillis) {
        if (locks.holds(repository, restorePoint)) {
            return true;
        }
        long newestPack =
                repository.packs().mapToLong(pack -> pack.id().number()).reduce(restorePoint, Math::max);
        return locks.lockRestored(repository, newestPack, state.restore(), nowMillis);
    }
}
