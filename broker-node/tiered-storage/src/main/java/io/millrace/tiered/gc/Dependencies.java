package io.millrace.tiered.gc;

import io.millrace.broker.metadata.backup.BackupState;
import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.internal.v1.RestoreRow;
import io.millrace.objects.format.Manifest;
import io.millrace.objects.format.Repository;
import io.millrace.v1.RepositoryDependency;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/**
 * Finds the other repositories that a cluster still needs, and writes the locks that they lack. A lock is missing if the
 * store was read-only during a restore, or if an earlier release has changed the repository. Blocks.
 *
 * @param kept the cluster's oldest and newest restore point; empty: it has none
 * @param check throws if the work is to end
 */
public record Dependencies(OwnLocks locks, BackupState state, List<Manifest> kept, Runnable check) {
    private static final long UNKNOWN_BYTES = -1;

    public List<RepositoryDependency> find(long nowMillis) {
        List<RepositoryDependency> found = new ArrayList<>();
        for (UUID id : state.repositories()) {
            Repository repository = locks.repositories().get(id);
            if (state.numberOf(id) == state.current() || !repository.exists()) {
                continue;
            }
            boolean isLocked = locks.holds(repository);
            if (isLocked || isNeeded(id)) {
                found.add(RepositoryDependency.newBuilder()
                        .setRepository(repository.id())
                        .setRemainingBytes(remainingBytes(id))
                        .setLocked(isLocked || lock(repository, nowMillis))
                        .build());
            }
        }
        return found;
    }

    private boolean isNeeded(UUID id) {
        RestoreRow restore = state.restore();
        return kept.stream().anyMatch(point -> point.repositories().containsValue(id.toString()))
                || (restore.getState() == RestoreRow.State.DONE
                        && !followsRestore()
                        && restore.getRepository().equals(IdBytes.of(id)));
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
                ? PackUsage.read(locks.repositories().get(state.current()), newest, check)
                        .bytes(pack -> pack.repository() == number)
                : 0;
    }

    private boolean lock(Repository repository, long nowMillis) {
        long newestPack =
                repository.packs().mapToLong(pack -> pack.id().number()).max().orElse(0);
        return locks.lockRestored(repository, newestPack, state.restore(), nowMillis);
    }
}
