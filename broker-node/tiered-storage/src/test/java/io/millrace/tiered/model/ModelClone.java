package io.millrace.tiered.model;

import io.millrace.replication.tier.MemoryPacks;
import io.millrace.storage.PackId;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;

/** A cluster that runs on a copy of the data directories. In place of shards it has the set of packs that they use. */
final class ModelClone {
    final ModelCluster cluster;

    private final ModelStore store;
    private final Random random;
    private final Set<PackId> used;

    ModelClone(ModelCluster original, Collection<PackId> used, ModelStore store, Random random) {
        this.cluster = original.copy();
        this.store = store;
        this.random = random;
        this.used = new LinkedHashSet<>(used);
    }

    void check() {
        if (!hasLeft()) {
            store.requireStored("CLONE", used);
        }
    }

    /** Whether it was fenced, and has copied its records to a repository of its own. */
    private boolean hasLeft() {
        return cluster.state().current() != ModelCluster.SHARED;
    }

    /** Returns the steps of its next work. */
    List<Runnable> next() {
        if (hasLeft()) {
            return List.of(cluster::unlock);
        }
        if (cluster.state().isFenced()) {
            return List.of(cluster::recover);
        }
        return random.nextBoolean() ? cluster.collection() : backup();
    }

    private List<Runnable> backup() {
        ModelCluster.Backup backup = cluster.begin();
        used.removeIf(pack -> random.nextInt(4) == 0);
        MemoryPacks.Pack pack = store.packs.pack(backup.repository(), backup.number(), List.of());
        Set<PackId> named = new HashSet<>(used);
        named.add(pack.id());
        return List.of(
                () -> store.write(() -> store.packs.put(pack)),
                () -> used.addAll(cluster.state().lastNumber() == backup.number() ? Set.of(pack.id()) : Set.of()),
                () -> cluster.putManifest(backup, named));
    }
}
