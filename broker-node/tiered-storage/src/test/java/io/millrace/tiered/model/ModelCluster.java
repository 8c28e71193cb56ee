package io.millrace.tiered.model;

import static io.millrace.replication.tier.BlockInvariants.require;

import io.millrace.broker.metadata.backup.BackupState;
import io.millrace.broker.metadata.backup.BackupState.Begun;
import io.millrace.common.Faults;
import io.millrace.error.ErrorCode;
import io.millrace.objects.format.ManifestId;
import io.millrace.objects.format.ObjectId;
import io.millrace.storage.PackId;
import io.millrace.tiered.gc.CollectionRules;
import io.millrace.tiered.model.ModelStore.Repository;
import io.millrace.tiered.model.ModelStore.RestorePoint;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The coordinator of a cluster or of its clone: its steps of backups, fencing, garbage collection and restores, on the
 * real {@link BackupState}. A step throws if a request fails, or if the metadata refuses it.
 *
 * <p>Nothing protects a clone that never runs. So the model assumes that the retention lasts until the other cluster has
 * ended one backup, with a restore point or with the lock of its fence. Apart from that, clocks may be wrong in any way.
 */
final class ModelCluster {
    /** The number of the repository that a cluster shares with its clone. */
    static final int SHARED = 1;

    int deletedPacks;

    private final ModelStore store;
    private final Random random;
    private final UUID nextRepository;
    private BackupState state;

    /** The metadata as a former leader has it. */
    private BackupState earlier;

    /** The packs that restored clusters use. */
    private final List<Set<PackId>> restored = new ArrayList<>();

    private @Nullable ModelCluster other;

    /** The last backup that both clusters have in common. */
    private long lastCommon = Long.MAX_VALUE;

    private boolean hasOwnRestorePoint;
    private boolean hasIgnoredOther;
    private boolean hasLocked;

    /** @param followsOther whether the other cluster had a restore point of its own when the backup began */
    record Backup(int repository, long number, long token, boolean followsOther) {}

    ModelCluster(ModelStore store, Random random) {
        this(store, random, BackupState.NONE.writingTo(new UUID(0, 0), 0));
    }

    private ModelCluster(ModelStore store, Random random, BackupState state) {
        this.store = store;
        this.random = random;
        this.nextRepository = new UUID(1, random.nextLong());
        this.state = state;
        this.earlier = state;
    }

    /** Returns the coordinator of a copy of the data directories. */
    ModelCluster copy() {
        ModelCluster clone = new ModelCluster(store, random, state);
        other = clone;
        clone.other = this;
        lastCommon = state.lastNumber();
        clone.lastCommon = lastCommon;
        return clone;
    }

    BackupState state() {
        return state;
    }

    boolean wasFenced() {
        return state.isFenced() || state.current() != SHARED;
    }

    /** Checks that the packs of all kept restore points and of all restored clusters exist. */
    void check() {
        kept().forEach(point -> store.requireStored("DELETED", point.named()));
        restored.forEach(named -> store.requireStored("LOCKED", named));
    }

    /** A late manifest below the oldest one may be incomplete. The real restore finds that in a listing. */
    private List<RestorePoint> kept() {
        Repository repository = store.repository(state.current());
        return repository.manifests.values().stream()
                .filter(point -> point.id().number() >= repository.oldestKept && isOwn(point))
                .toList();
    }

    private boolean isOwn(RestorePoint point) {
        return point.writer() == this || (other != null && point.id().number() <= lastCommon);
    }

    Backup begin() {
        var unused = checkedManifests(state);
        Begun begun = new Begun(state.lastNumber() + 1, random.nextLong());
        earlier = random.nextInt(3) == 0 ? state : earlier;
        state = state.begin(begun);
        boolean followsOther = state.current() == SHARED && other != null && other.hasOwnRestorePoint;
        return new Backup(state.current(), begun.number(), begun.token(), followsOther);
    }

    void putManifest(Backup backup, Set<PackId> named) {
        ManifestId id = new ManifestId(backup.number(), backup.number(), backup.token());
        store.write(() -> {
            store.repository(backup.repository()).manifests.put(id, new RestorePoint(id, this, named));
            hasOwnRestorePoint |= backup.repository() == SHARED && backup.number() > lastCommon;
            hasIgnoredOther |= backup.followsOther();
            require("TWO_WRITERS", !(hasIgnoredOther && other != null && other.hasIgnoredOther), id);
        });
    }

    /** @param seen the leader's copy of the metadata; that of a former leader lacks the later backups */
    private List<ManifestId> checkedManifests(BackupState seen) {
        store.read();
        List<RestorePoint> points =
                List.copyOf(store.repository(seen.current()).manifests.values());
        for (RestorePoint point : points) {
            Begun manifest = new Begun(point.id().number(), point.id().token());
            if (seen.isForeign(manifest) && !state.isFenced()) {
                state = state.fence(seen.current(), manifest);
                require("FENCED", !state.isFenced() || !isOwn(point), point.id());
            }
        }
        return points.stream().map(RestorePoint::id).toList();
    }

    /** Takes the next step of a fenced cluster: it writes its lock, and later continues in a new repository. */
    void recover() {
        Set<ObjectId> locks = store.repository(SHARED).locks;
        ObjectId fence = CollectionRules.fenceLock(state);
        if (!locks.contains(fence)) {
            store.write(() -> hasLocked |= locks.add(fence));
        } else if (random.nextInt(8) == 0) {
            ObjectId lock = CollectionRules.copyLock(state, nextRepository);
            store.write(() -> locks.add(lock));
            state = state.writingTo(nextRepository, SHARED);
            store.write(() -> locks.remove(fence));
        }
    }

    /** Deletes the lock that the cluster wrote when it left the shared repository. */
    void unlock() {
        Set<ObjectId> locks = store.repository(SHARED).locks;
        store.write(() -> locks.removeIf(lock -> CollectionRules.isCopyLock(state, lock)));
    }

    /** Returns the steps of a garbage collection. */
    List<Runnable> collection() {
        GarbageCollection run = new GarbageCollection();
        return List.of(
                run::choose, run::commit, run::deleteManifests, run::listLocks, run::listPacks, run::deletePacks);
    }

    private final class GarbageCollection {
        private final BackupState seen = random.nextInt(8) == 0 ? earlier : state;
        private final Repository repository = store.repository(seen.current());
        private final List<ObjectId> locks = new ArrayList<>();
        private final List<PackId> garbage = new ArrayList<>();
        private @Nullable RestorePoint oldest;

        void choose() {
            List<ManifestId> points = checkedManifests(seen);
            boolean mayPassOther =
                    seen.current() != SHARED || other == null || other.hasLocked || other.hasIgnoredOther;
            long time = Math.min(random.nextLong(seen.oldestKept() + 8), mayPassOther ? Long.MAX_VALUE : lastCommon);
            oldest = repository.manifests.get(
                    CollectionRules.oldestKept(points, seen.oldestKept(), time, ManifestId::timeMillis));
            endUnless(oldest != null);
        }

        void commit() {
            endUnless(state.current() == seen.current());
            state = state.keepFrom(number());
            repository.oldestKept = Math.max(repository.oldestKept, number());
        }

        void deleteManifests() {
            store.read();
            for (ManifestId point : List.copyOf(repository.manifests.keySet())) {
                if (point.number() < number()) {
                    store.write(() -> repository.manifests.remove(point));
                }
            }
        }

        void listLocks() {
            store.read();
            locks.addAll(repository.locks);
        }

        void listPacks() {
            store.read();
            endUnless(repository.manifests.containsKey(oldest().id()));
            garbage.addAll(store.packs.packs.keySet());
            garbage.removeIf(pack -> pack.repository() != seen.current()
                    || oldest().named().contains(pack)
                    || !CollectionRules.isCollectable(new ObjectId(pack.backup(), pack.random()), number(), locks));
        }

        void deletePacks() {
            garbage.forEach(pack -> store.write(() -> deletedPacks += store.packs.packs.remove(pack) == null ? 0 : 1));
            if (seen.current() != SHARED && !repositories(oldest()).contains(SHARED)) {
                unlock();
            }
        }

        private RestorePoint oldest() {
            return Objects.requireNonNull(oldest);
        }

        private long number() {
            return oldest().id().number();
        }
    }

    /** Returns the steps of a restore into another cluster, which uses the packs until it has copied them. */
    List<Runnable> restore() {
        List<RestorePoint> kept = kept();
        if (kept.isEmpty()) {
            return List.of();
        }
        RestorePoint point = kept.get(random.nextInt(kept.size()));
        int source = state.current();
        ObjectId lock = new ObjectId(point.id().number(), random.nextLong());
        List<Set<ObjectId>> locked = repositories(point).stream()
                .map(number -> store.repository(number).locks)
                .toList();
        Set<PackId> used = new HashSet<>();
        restored.add(used);
        List<Runnable> steps = new ArrayList<>();
        locked.forEach(locks -> steps.add(() -> store.write(() -> locks.add(lock))));
        steps.add(() -> {
            store.read();
            if (source == state.current() && store.repository(source).manifests.containsKey(point.id())) {
                used.addAll(point.named());
            }
        });
        steps.addAll(Collections.nCopies(random.nextInt(200), () -> {}));
        steps.add(used::clear);
        locked.forEach(locks -> steps.add(() -> store.write(() -> locks.remove(lock))));
        return steps;
    }

    private static Set<Integer> repositories(RestorePoint point) {
        return point.named().stream().map(PackId::repository).collect(Collectors.toSet());
    }

    private static void endUnless(boolean continues) {
        if (!continues) {
            throw Faults.failed(ErrorCode.FENCED, "backup", "The garbage collection has ended.");
        }
    }
}
