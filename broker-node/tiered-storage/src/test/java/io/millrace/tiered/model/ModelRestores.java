package io.millrace.tiered.model;

import static io.millrace.tiered.model.ModelCluster.endUnless;

import io.millrace.broker.metadata.backup.BackupState;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.broker.metadata.restore.RestoreChanges;
import io.millrace.internal.v1.RestoreRow;
import io.millrace.objects.format.Repository;
import io.millrace.storage.PackId;
import io.millrace.tiered.gc.OwnLocks;
import io.millrace.tiered.model.ModelHistory.Point;
import io.millrace.tiered.repository.Repositories;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import java.util.function.Consumer;

/** Restores the restore points of a cluster, with the real {@link OwnLocks}. Each restore is an activity. */
final class ModelRestores {
    int completed;

    private final ModelCluster cluster;
    private final ModelStore store;
    private final Random random;

    /** The packs that other clusters use, by their restores. */
    private final Map<RestoreRow, List<PackId>> restored = new LinkedHashMap<>();

    ModelRestores(ModelCluster cluster, ModelStore store, Random random) {
        this.cluster = cluster;
        this.store = store;
        this.random = random;
    }

    void check() {
        restored.values().forEach(packs -> store.requireStored("LOCKED", packs));
    }

    /** Restores into an unrelated cluster, which uses the packs for some time. */
    void intoAnotherCluster() {
        Point point = choose();
        RestoreRow restore = intent(point);
        OwnLocks locks = new OwnLocks(new Repositories(store, "", () -> ClusterImage.EMPTY), "another");
        if (ModelStore.succeeds(() -> restored.put(restore, lock(locks, point, restore)))) {
            store.activities.pause(random.nextInt(100));
            restored.remove(restore);
        }
        ModelStore.persist(() -> locks.releaseFailed(cluster.state().withRestore(restore)));
    }

    /** Restores into the cluster itself, and passes on the packs of the new topics. */
    void intoItself(Consumer<PackId> added) {
        BackupState state = cluster.state();
        endUnless(
                cluster.isSoleWriter() && !state.isFenced() && state.restore().getState() != RestoreRow.State.RUNNING);
        Point point = choose();
        RestoreRow restore = intent(point);
        List<UUID> used = point.manifest().repositories().values().stream()
                .map(UUID::fromString)
                .toList();
        cluster.change(image -> RestoreChanges.begin(image, restore, used));
        boolean isDone = ModelStore.succeeds(() -> {
            List<PackId> packs = lock(cluster.locks, point, restore);
            store.delay(false);
            packs.forEach(added);
        });
        cluster.change(image -> RestoreChanges.end(image, 0, isDone ? "" : "Cancelled."));
        if (!isDone) {
            cluster.locks.releaseFailed(cluster.state());
        }
    }

    /** Prefers the oldest restore point, which is collected next. */
    private Point choose() {
        Repository source =
                cluster.repositories.get(1 + random.nextInt(cluster.state().current()));
        List<Point> points = cluster.history.points().stream()
                .filter(point -> point.repository().equals(source))
                .toList();
        endUnless(!points.isEmpty());
        return points.get(random.nextBoolean() ? 0 : random.nextInt(points.size()));
    }

    private RestoreRow intent(Point point) {
        return RestoreRow.newBuilder()
                .setId(IdBytes.of(new UUID(2, random.nextLong())))
                .setRepository(IdBytes.of(UUID.fromString(point.repository().id())))
                .setBackup(point.number())
                .build();
    }

    /** Returns the packs on which the restore can rely. */
    private List<PackId> lock(OwnLocks locks, Point point, RestoreRow restore) {
        Map<Repository, Long> numbers = new LinkedHashMap<>(Map.of(point.repository(), point.number()));
        point.packs()
                .values()
                .forEach(pack -> numbers.merge(cluster.repositories.get(pack.repository()), pack.backup(), Math::max));
        numbers.forEach((repository, number) -> locks.lockRestored(repository, number, restore, 0));
        endUnless(point.repository().hasManifest(point.manifest().id()));
        endUnless(cluster.history.freeings == 0);
        completed++;
        return cluster.history.promised(point);
    }
}
