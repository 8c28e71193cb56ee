package io.millrace.tiered.model;

import static io.millrace.replication.tier.BlockInvariants.require;

import io.millrace.backup.v1.SnapshotEntry;
import io.millrace.broker.metadata.backup.BackupState;
import io.millrace.broker.metadata.backup.BackupState.Begun;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.Formats;
import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.common.Faults;
import io.millrace.error.ErrorCode;
import io.millrace.objects.format.Manifest;
import io.millrace.objects.format.ManifestId;
import io.millrace.objects.format.ObjectId;
import io.millrace.objects.format.Repository;
import io.millrace.objects.format.SnapshotWriter;
import io.millrace.storage.PackId;
import io.millrace.tiered.gc.CollectionRules;
import io.millrace.tiered.gc.DeadPacks;
import io.millrace.tiered.gc.GarbageCollector;
import io.millrace.tiered.gc.OwnLocks;
import io.millrace.tiered.model.ModelHistory.Point;
import io.millrace.tiered.repository.Repositories;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The coordinator of a cluster or of its clone. It runs the real {@link GarbageCollector}, {@link DeadPacks} and
 * {@link OwnLocks} on the real metadata. A method throws if a request fails, or if the metadata refuses a change.
 *
 * <p>Nothing protects a clone that never runs. So the model assumes that the retention lasts until the other cluster has
 * ended one backup, with a restore point or with a lock. Apart from that, clocks may be wrong in any way.
 */
final class ModelCluster {
    /** The number of the repository that a cluster shares with its clone. */
    static final int SHARED = 1;

    private static final String CLUSTER_ID = "cluster";

    final ModelHistory history;
    final Repositories repositories;
    final OwnLocks locks;

    private final ModelStore store;
    private final Random random;
    private final UUID nextRepository;
    private final Set<Begun> ownBackups = new HashSet<>();
    private ClusterImage image;

    /** The metadata as a former leader has it. */
    private BackupState earlier;

    /** A term runs one cleanup at a time, so each cleanup has a new one. */
    private int term;

    private int cleanups;

    private @Nullable ModelCluster other;

    /** The last backup that both clusters have in common. */
    private long lastCommon = Long.MAX_VALUE;

    private boolean hasOwnRestorePoint;
    private boolean hasIgnoredOther;
    private boolean hasLocked;

    /** @param followsOther whether the other cluster had a restore point of its own when the backup began */
    record Backup(int repository, Repository target, long number, long token, boolean followsOther) {}

    ModelCluster(ModelStore store, Random random) {
        this(store, random, new ModelHistory(store), ClusterImage.EMPTY);
        change(empty -> empty.raiseFormats(Formats.NEWEST));
        set(state().writingTo(new UUID(0, 0), 0));
        earlier = state();
        ModelStore.persist(() -> repositories.current().create(CLUSTER_ID));
    }

    private ModelCluster(ModelStore store, Random random, ModelHistory history, ClusterImage first) {
        this.store = store;
        this.random = random;
        this.history = history;
        this.nextRepository = new UUID(1, random.nextLong());
        this.image = first;
        this.earlier = first.backups();
        this.repositories = new Repositories(store, "", () -> image);
        this.locks = new OwnLocks(repositories, CLUSTER_ID);
    }

    /** Returns the coordinator of a copy of the data directories. */
    ModelCluster copy() {
        ModelCluster clone = new ModelCluster(store, random, history, image);
        other = clone;
        clone.other = this;
        lastCommon = state().lastNumber();
        clone.lastCommon = lastCommon;
        clone.ownBackups.addAll(ownBackups);
        return clone;
    }

    BackupState state() {
        return image.backups();
    }

    private void set(BackupState state) {
        image = image.next().backups(state).build();
    }

    void change(Function<ClusterImage, ClusterImage.Outcome> command) {
        image = ((ClusterImage.Outcome.Changed) command.apply(image)).image();
    }

    boolean wasFenced() {
        return state().isFenced() || state().current() != SHARED;
    }

    /** Whether no other cluster takes this one's repository for its own. */
    boolean isSoleWriter() {
        return state().current() != SHARED || other == null || other.hasLocked;
    }

    Backup begin() {
        boolean followsOther = other != null && other.hasOwnRestorePoint;
        var unused = checkedManifests(state(), Long.MAX_VALUE);
        Begun begun = new Begun(state().lastNumber() + 1, random.nextLong());
        earlier = random.nextInt(3) == 0 ? state() : earlier;
        set(state().begin(begun));
        ownBackups.add(begun);
        int current = state().current();
        return new Backup(
                current, repositories.current(), begun.number(), begun.token(), followsOther && current == SHARED);
    }

    /** Writes a restore point, in which each topic has one block. */
    void putManifest(Backup backup, Map<UUID, PackId> packs) {
        Repository target = backup.target();
        Map<Integer, String> used = new HashMap<>(Map.of(backup.repository(), target.id()));
        SnapshotWriter snapshot = new SnapshotWriter(target, () -> new ObjectId(backup.number(), random.nextLong()));
        packs.forEach((topic, pack) -> {
            used.put(pack.repository(), repositories.get(pack.repository()).id());
            snapshot.add(SnapshotEntry.newBuilder()
                    .setPartition(SnapshotEntry.Partition.newBuilder().setTopicId(IdBytes.of(topic)))
                    .build());
            snapshot.add(SnapshotEntry.newBuilder()
                    .setBlock(SnapshotEntry.Block.newBuilder()
                            .setLength(1)
                            .setBatches(1)
                            .setRecords(1)
                            .setRepository(pack.repository())
                            .setPackNumber(pack.backup())
                            .setPackRandom(pack.random()))
                    .build());
        });
        ManifestId id = new ManifestId(backup.number(), backup.number(), backup.token());
        Manifest manifest =
                new Manifest(id, used, List.of(), List.of(new Manifest.ShardSnapshot(1, snapshot.finish(), List.of())));
        List<String> parts = manifest.parts().stream()
                .map(part -> target.snapshotKey(part.id()))
                .toList();
        Point point = new Point(target, manifest, target.manifestKey(id), parts, packs);
        store.onArrival(point.key(), () -> arrives(backup, point));
        target.putManifest(manifest);
    }

    /** The model assumes that a manifest arrives before the other cluster has forgotten the token of its number. */
    private boolean arrives(Backup backup, Point point) {
        boolean competes = backup.repository() == SHARED && backup.number() > lastCommon;
        if (competes
                && other != null
                && !other.wasFenced()
                && backup.number() < other.state().firstKnownNumber()) {
            return false;
        }
        if (backup.repository() == state().current()) {
            history.arrived(point);
        }
        hasOwnRestorePoint |= competes;
        hasIgnoredOther |= backup.followsOther();
        require("TWO_WRITERS", !(hasIgnoredOther && other != null && other.hasIgnoredOther), point.key());
        return true;
    }

    /** @param seen the leader's copy of the metadata; that of a former leader lacks the later backups */
    private List<ManifestId> checkedManifests(BackupState seen, long from) {
        List<ManifestId> points = repositories
                .get(seen.current())
                .manifests(Math.min(from, seen.firstKnownNumber()))
                .toList();
        for (ManifestId point : points) {
            Begun manifest = new Begun(point.number(), point.token());
            if (seen.isForeign(manifest) && !state().isFenced()) {
                set(state().fence(seen.current(), manifest));
                require("FENCED", !state().isFenced() || !ownBackups.contains(manifest), point);
            }
        }
        return points;
    }

    /** Takes the next step of a fenced cluster: it writes its lock, and later continues in a new repository. */
    void recover() {
        if (state().isFenced() && !hasLocked) {
            locks.lockFenced(repositories.get(SHARED), CollectionRules.fenceLock(state()), 0);
            hasLocked = true;
        } else if (random.nextInt(8) == 0) {
            init();
        }
    }

    /** Leaves the shared repository, as {@code backup init} does. No backup begins meanwhile. */
    void init() {
        BackupState before = state();
        endUnless(before.current() == SHARED);
        Repository shared = repositories.current();
        repositories.get(nextRepository).create(CLUSTER_ID);
        locks.lockFormer(shared, CollectionRules.copyLock(before, nextRepository), 0);
        endUnless(state().lastNumber() == before.lastNumber());
        set(state().writingTo(nextRepository, SHARED));
        hasLocked = true;
        if (before.isFenced()) {
            shared.delete(shared.lockKey(CollectionRules.fenceLock(before)));
        }
    }

    /** Starts to collect the garbage before any restore point. Only sometimes does that depose a running cleanup. */
    void startCleanup() {
        if (cleanups == 0 || random.nextInt(5) == 0) {
            cleanups++;
            store.start(() -> {
                ModelStore.succeeds(this::cleanUp);
                cleanups--;
            });
        }
    }

    private void cleanUp() {
        if (random.nextInt(8) == 0) {
            var unused = checkedManifests(earlier, Long.MAX_VALUE);
        }
        Leader leader = new Leader();
        boolean mayPassOther = isSoleWriter() || (other != null && other.hasIgnoredOther);
        BackupState seen = state();
        List<ManifestId> points = checkedManifests(seen, seen.oldestKept());
        long time = Math.min(seen.lastNumber() - random.nextInt(4), mayPassOther ? Long.MAX_VALUE : lastCommon);
        ManifestId oldest = CollectionRules.oldestKept(points, seen.oldestKept(), time, ManifestId::timeMillis);
        if (oldest != null) {
            leader.collect(leader.repository.manifest(oldest));
        }
    }

    /**
     * Frees a full store, as {@code backup prune} does, and returns the size of the dead packs.
     *
     * @param confirmed runs when the dead packs are chosen
     */
    long free(Predicate<UUID> topicExists, Runnable confirmed) {
        endUnless(isSoleWriter());
        Leader leader = new Leader();
        List<ManifestId> points =
                leader.repository.manifests(state().oldestKept()).toList();
        endUnless(!points.isEmpty());
        Manifest newest = leader.repository.manifest(points.get(points.size() - 1));
        leader.collect(newest);
        return new DeadPacks(
                        leader.repository,
                        leader.number,
                        partition -> topicExists.test(partition.topic()) ? 0 : Long.MAX_VALUE,
                        () -> {})
                .delete(newest, () -> {
                    BackupState committed = leader.keepFrom(newest);
                    confirmed.run();
                    return committed;
                });
    }

    /** A leader of the metadata. It notices the end of its term only when it commits. */
    private final class Leader {
        private final int ownTerm = ++term;
        private final int number = state().current();
        private final Repository repository = repositories.current();
        private final boolean knowsOther = other != null;
        private int listingTerm;

        void collect(Manifest oldest) {
            store.onLockListing(() -> listingTerm = term);
            new GarbageCollector(repository, number, () -> {}).collect(oldest, () -> keepFrom(oldest));
            require("DEPOSED", listingTerm == ownTerm, oldest.id());
            locks.releaseUnused(state(), oldest, () -> keepFrom(oldest));
        }

        BackupState keepFrom(Manifest oldest) {
            endUnless(state().current() == number);
            var unused = checkedManifests(state(), Long.MAX_VALUE);
            store.delay(false);
            // A cleanup that began before the copy has not waited for the clone.
            endUnless(term == ownTerm && knowsOther == (other != null));
            set(state().keepFrom(oldest.id().number()));
            history.keptFrom(repository, oldest.id().number());
            return state();
        }
    }

    static void endUnless(boolean continues) {
        if (!continues) {
            throw Faults.failed(ErrorCode.FENCED, "backup", "The work has ended.");
        }
    }
}
