package io.millrace.tiered.model;

import static io.millrace.replication.tier.BlockInvariants.require;

import io.millrace.objects.format.Manifest;
import io.millrace.objects.format.Repository;
import io.millrace.storage.PackId;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;

/** What the model knows about the restore points of all clusters, without a request to the store. */
final class ModelHistory {
    /** How many cleanups are freeing a full store. They delete no manifest that would warn a new restore. */
    int freeings;

    private final ModelStore store;
    private final List<Point> points = new ArrayList<>();
    private int checkedDeletions;

    /** The highest restore point that any cluster has made its oldest. */
    private final Map<Repository, Long> oldestKept = new HashMap<>();

    /** The packs that the cluster did not use when it freed a full store. */
    private final Set<PackId> abandoned = new HashSet<>();

    /**
     * A restore point.
     *
     * @param key of its manifest
     * @param parts the keys of its snapshots
     * @param packs by topic
     */
    record Point(Repository repository, Manifest manifest, String key, List<String> parts, Map<UUID, PackId> packs) {
        long number() {
            return manifest.id().number();
        }
    }

    ModelHistory(ModelStore store) {
        this.store = store;
    }

    /** Nothing protects a manifest that arrives after a collection has passed it. */
    void arrived(Point point) {
        if (point.number() >= oldestKept.getOrDefault(point.repository(), 0L)) {
            points.add(point);
            checkedDeletions = -1;
        }
    }

    void keptFrom(Repository repository, long number) {
        oldestKept.merge(repository, number, Math::max);
    }

    /** Notes that restore points may lose all packs of a repository but the used ones. */
    void abandon(int repository, Collection<PackId> used) {
        store.packs.packs.keySet().stream()
                .filter(pack -> pack.repository() == repository && !used.contains(pack))
                .forEach(abandoned::add);
    }

    /** Returns the restore points whose manifests exist. */
    List<Point> points() {
        points.removeIf(point -> !store.has(point.key()));
        return points;
    }

    /** Returns the packs that a restore point must have. */
    List<PackId> promised(Point point) {
        return point.packs().values().stream()
                .filter(pack -> !abandoned.contains(pack))
                .toList();
    }

    void check() {
        if (checkedDeletions == store.deletions) {
            return;
        }
        checkedDeletions = store.deletions;
        for (Point point : points()) {
            store.requireStored("DELETED", promised(point));
            point.parts().forEach(part -> require("DELETED", store.has(part), part));
        }
    }
}
