package io.millrace.broker.metadata.backup;

import com.google.common.collect.ImmutableList;
import com.google.common.collect.Iterables;
import io.millrace.error.ErrorCode;
import io.millrace.error.FaultException;
import io.millrace.internal.v1.BackupRow;
import io.millrace.internal.v1.BackupRow.Verification;
import io.millrace.internal.v1.RestoreRow;
import io.millrace.protocol.Faults;
import io.millrace.storage.PackId;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * What the metadata stores about backups. Immutable and pure. A transition is idempotent, and throws a
 * {@link FaultException} if it is refused.
 *
 * @param urls the {@code object-store.url} of each broker that has one
 * @param repositories all that blocks may be in. The number of a repository is its index plus 1, and never changes
 * @param current the number of the repository to which the cluster writes; 0: there is none yet
 * @param begun the last backups that began, oldest first. Their numbers rise across repositories
 * @param oldestKept the oldest restore point that garbage collection keeps; it never falls
 * @param isFenced whether another cluster writes to the current repository. Nothing is uploaded, evicted or deleted then
 * @param restore the latest one; its state is NONE if there was none
 * @param verification the last one in the current repository; its restore point is 0 if there was none
 */
public record BackupState(
        Map<Integer, String> urls,
        List<UUID> repositories,
        int current,
        List<Begun> begun,
        long oldestKept,
        boolean isFenced,
        ErasedTopics erasures,
        RestoreRow restore,
        Verification verification) {
    public static final BackupState NONE = new BackupState(
            Map.of(),
            List.of(),
            0,
            List.of(),
            0,
            false,
            ErasedTopics.NONE,
            RestoreRow.getDefaultInstance(),
            Verification.getDefaultInstance());

    /** The number of backups whose tokens are kept. */
    public static final int KEPT_TOKENS = 16;

    /** The maximum number of damaged packs that are recorded. A later verification finds the others. */
    public static final int MAX_DAMAGED_PACKS = 2_000;

    private static final String RESOURCE = "backup";

    /** @param token random; it distinguishes this cluster's manifest from that of a clone */
    public record Begun(long number, long token) {}

    public BackupState {
        urls = Map.copyOf(urls);
        repositories = List.copyOf(repositories);
        begun = List.copyOf(begun);
    }

    /** Returns the id of the repository with this number; null: there is none. */
    public @Nullable UUID repository(int number) {
        return number < 1 || number > repositories.size() ? null : repositories.get(number - 1);
    }

    /** Returns the number of a repository; 0: it has none. */
    public int numberOf(UUID repository) {
        return repositories.indexOf(repository) + 1;
    }

    /** Returns the number of the last backup that began; 0: none has. */
    public long lastNumber() {
        return begun.isEmpty() ? 0 : begun.get(begun.size() - 1).number();
    }

    /** Returns the number from which on the tokens of this cluster's backups are known. */
    public long firstKnownNumber() {
        return begun.isEmpty() ? 0 : begun.get(0).number();
    }

    /** Whether a manifest in the current repository proves that another cluster writes there. */
    public boolean isForeign(Begun manifest) {
        return manifest.number() >= firstKnownNumber() && !begun.contains(manifest);
    }

    /** Whether a restore point has the result of the latest restore. */
    public boolean followsRestore(long restorePoint) {
        return restore.getState() != RestoreRow.State.RUNNING && restorePoint > restore.getEndedAfter();
    }

    /** Returns the highest number of an own object that restores use, and that a restore point may not name; 0: none. */
    public long restoredAfter(long restorePoint) {
        long latest = restore.getState() == RestoreRow.State.FAILED ? 0 : restore.getOwnObjects();
        return followsRestore(restorePoint) ? 0 : Math.max(latest, restore.getEarlierOwnObjects());
    }

    /** Returns the state without what the routine of backups changes. */
    public BackupState withoutProgress() {
        return new BackupState(
                Map.of(), repositories, current, List.of(), 0, false, erasures, restore, NONE.verification);
    }

    /** @param url empty: the broker has none */
    public BackupState withUrl(int broker, String url) {
        Map<Integer, String> next = new HashMap<>(urls);
        if (url.isEmpty()) {
            next.remove(broker);
        } else {
            next.put(broker, url);
        }
        return new BackupState(
                next, repositories, current, begun, oldestKept, isFenced, erasures, restore, verification);
    }

    /** Gives a repository a number, so that rows can name its packs. */
    public BackupState withRepository(UUID id) {
        return repositories.contains(id)
                ? this
                : new BackupState(
                        urls,
                        append(repositories, id),
                        current,
                        begun,
                        oldestKept,
                        isFenced,
                        erasures,
                        restore,
                        verification);
    }

    /** Continues in a new repository, and lifts the fence. */
    public BackupState writingTo(UUID id, int replaced) {
        if (id.equals(repository(current))) {
            return this;
        }
        if (replaced != current || repositories.contains(id)) {
            throw refused("The cluster has changed its repository meanwhile.");
        }
        List<UUID> all = append(repositories, id);
        return new BackupState(
                urls,
                all,
                all.size(),
                begun,
                oldestKept,
                false,
                erasures,
                restore,
                verification.getDamagedPacksCount() > 0 ? verification : NONE.verification);
    }

    public BackupState begin(Begun backup) {
        if (begun.contains(backup)) {
            return this;
        }
        requireWritable();
        if (backup.number() <= lastNumber()) {
            throw refused(
                    "Backup " + backup.number() + " cannot begin, because backup " + lastNumber() + " has begun.");
        }
        List<Begun> kept = begun.subList(begun.size() < KEPT_TOKENS ? 0 : 1, begun.size());
        return new BackupState(
                urls,
                repositories,
                current,
                append(kept, backup),
                oldestKept,
                isFenced,
                erasures,
                restore,
                verification);
    }

    /** Refuses unless this is the last backup that began. */
    public BackupState snapshot(long number) {
        if (number != lastNumber()) {
            throw refused("Backup " + number + " is not the last one that began, which is " + lastNumber() + ".");
        }
        return this;
    }

    /** Raises {@link #oldestKept}, and forgets the erasures that no kept restore point precedes. */
    public BackupState keepFrom(long restorePoint) {
        requireWritable();
        if (restorePoint > lastNumber()) {
            throw refused("Backup " + restorePoint + " has not begun.");
        }
        return restorePoint <= oldestKept
                ? this
                : new BackupState(
                        urls,
                        repositories,
                        current,
                        begun,
                        restorePoint,
                        isFenced,
                        erasures.collected(restorePoint),
                        restore,
                        verification);
    }

    /** Has no effect if the cluster has left that repository, or if the manifest is not {@linkplain #isForeign foreign}. */
    public BackupState fence(int repository, Begun manifest) {
        return repository != current || current == 0 || !isForeign(manifest)
                ? this
                : new BackupState(
                        urls, repositories, current, begun, oldestKept, true, erasures, restore, verification);
    }

    /**
     * Returns the state of metadata that was rolled back. The cluster is fenced, and skips the numbers that may have been
     * used since, so that the lock of its fence covers their objects too.
     */
    public BackupState rolledBack(long skippedNumbers, long token) {
        return current == 0
                ? this
                : new BackupState(
                        urls,
                        repositories,
                        current,
                        List.of(new Begun(lastNumber() + skippedNumbers, token)),
                        oldestKept,
                        true,
                        erasures,
                        restore,
                        verification);
    }

    /** Records that the packs written so far may contain erased records of a topic. */
    public BackupState erased(UUID topic) {
        return repositories.isEmpty() ? this : with(erasures.erased(topic, lastNumber()));
    }

    /** See {@link ErasedTopics#cleaned}. A restore point counts only if it has the topics of the latest restore. */
    public BackupState cleaned(List<UUID> topics, long restorePoint) {
        return followsRestore(restorePoint) ? with(erasures.cleaned(topics, restorePoint)) : this;
    }

    /** Records the start of a restore, whose blocks may share their packs with erased records. */
    public BackupState restoring(RestoreRow next) {
        return with(erasures.reopened()).withRestore(next);
    }

    public BackupState withRestore(RestoreRow next) {
        return new BackupState(urls, repositories, current, begun, oldestKept, isFenced, erasures, next, verification);
    }

    /** Records a verification. Packs stay damaged until they are cleared, because a sample does not read all of them. */
    public BackupState verified(int repository, Verification result, List<BackupRow.Pack> cleared) {
        if (repository != current) {
            return this;
        }
        Set<BackupRow.Pack> damaged = new LinkedHashSet<>(verification.getDamagedPacksList());
        cleared.forEach(damaged::remove);
        damaged.addAll(result.getDamagedPacksList());
        Verification.Builder next =
                result.toBuilder().clearDamagedPacks().addAllDamagedPacks(Iterables.limit(damaged, MAX_DAMAGED_PACKS));
        if (result.getDamage().isEmpty() && !damaged.isEmpty()) {
            next.setDamage(verification.getDamage());
        }
        return new BackupState(
                urls, repositories, current, begun, oldestKept, isFenced, erasures, restore, next.build());
    }

    /** Returns the packs that verifications have found damaged. */
    public Set<PackId> damagedPacks() {
        return verification.getDamagedPacksList().stream()
                .map(pack -> new PackId(pack.getRepository(), pack.getNumber(), pack.getRandom()))
                .collect(Collectors.toUnmodifiableSet());
    }

    private BackupState with(ErasedTopics next) {
        return new BackupState(urls, repositories, current, begun, oldestKept, isFenced, next, restore, verification);
    }

    private void requireWritable() {
        if (current == 0 || isFenced) {
            throw refused(isFenced ? "The cluster is fenced from its repository." : "The cluster has no repository.");
        }
    }

    private static FaultException refused(String message) {
        return Faults.failed(ErrorCode.FENCED, RESOURCE, message);
    }

    private static <T> List<T> append(List<T> list, T item) {
        return ImmutableList.<T>builder().addAll(list).add(item).build();
    }
}
