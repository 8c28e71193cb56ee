package io.millrace.tiered.gc;

import io.millrace.broker.metadata.backup.BackupState;
import io.millrace.objects.format.Manifest;
import io.millrace.objects.format.ManifestId;
import io.millrace.objects.format.ObjectId;
import java.util.List;
import java.util.UUID;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/** Decides what garbage collection deletes, what locks keep, and which packs are worth rewriting. Pure. */
public final class CollectionRules {
    /** About the bytes that a block takes in the index of its pack. */
    private static final int INDEX_BYTES_PER_BLOCK = 96;

    /** Covers the names of topics. A rewrite would not remove them. */
    private static final int INDEX_BYTES_PER_PACK = 4 << 10;

    private CollectionRules() {}

    /**
     * Returns the oldest restore point to keep: the newest one at or before a time, and none before the one that was kept
     * last. Null: all are to be kept.
     *
     * @param points sorted by number
     * @param shardMillis returns the shard time of a restore point. It needs a request, so the search is binary
     */
    public static @Nullable ManifestId oldestKept(
            List<ManifestId> points, long keptLast, long timeMillis, ToLongFunction<ManifestId> shardMillis) {
        int low = 0;
        int high = points.size();
        while (low < high) {
            int middle = (low + high) >>> 1;
            ManifestId point = points.get(middle);
            if (point.number() <= keptLast || shardMillis.applyAsLong(point) <= timeMillis) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low == 0 || points.get(low - 1).number() < keptLast ? null : points.get(low - 1);
    }

    /**
     * Confirms the result of {@link #oldestKept} with its manifest. If the search could not read that, it has used the date
     * of the restore point, which may come from a wrong clock.
     */
    public static boolean mayBeOldest(Manifest point, long keptLast, long timeMillis) {
        return point.id().number() == keptLast || point.shardMillis() <= timeMillis;
    }

    /**
     * Whether a pack or snapshot part can be deleted, unless the oldest kept restore point names it. No shard gains a
     * reference to an older object after its snapshot, so no later restore point names it either.
     */
    public static boolean isCollectable(ObjectId object, long oldestKept, List<ObjectId> locks) {
        return object.number() < oldestKept && !isLocked(object.number(), locks);
    }

    /** Whether a lock keeps the objects of a backup, including its manifest. */
    static boolean isLocked(long backup, List<ObjectId> locks) {
        return locks.stream().anyMatch(lock -> lock.number() >= backup);
    }

    /**
     * Returns the locks of the cluster's restores in its own repository, according to the metadata. The store may lack them,
     * because a clone takes them for its own, and deletes them.
     */
    static List<ObjectId> restoreLocks(BackupState state, long oldestKept) {
        long restored = state.restoredAfter(oldestKept);
        return restored == 0 ? List.of() : List.of(new ObjectId(restored, 0));
    }

    /**
     * Returns the lock by which a fenced cluster keeps all that it has written. Clones have the same cluster id, so it is
     * identified by the cluster's last token.
     */
    public static ObjectId fenceLock(BackupState state) {
        List<BackupState.Begun> begun = state.begun();
        long token = begun.isEmpty() ? 0 : begun.get(begun.size() - 1).token();
        return new ObjectId(state.lastNumber(), token);
    }

    /** Returns the lock that keeps the former repository while the cluster copies its data to a new repository. */
    public static ObjectId copyLock(BackupState state, UUID newRepository) {
        return new ObjectId(state.lastNumber(), newRepository.getLeastSignificantBits());
    }

    /** Whether a lock is a {@link #copyLock} of this cluster. */
    public static boolean isCopyLock(BackupState state, ObjectId lock) {
        return state.repositories().stream().anyMatch(own -> own.getLeastSignificantBits() == lock.random());
    }

    /** Whether less than half of a pack is in use. */
    static boolean isSparse(long packBytes, long liveBytes, int liveBlocks) {
        return 2 * (liveBytes + (long) liveBlocks * INDEX_BYTES_PER_BLOCK + INDEX_BYTES_PER_PACK) < packBytes;
    }
}
