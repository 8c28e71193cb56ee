package io.millrace.tiered.model;

import java.util.Map;
import java.util.Random;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * The {@link BackupModel} without shards, and with the same invariants. A run has many more backups, collections and
 * restores, and so reaches the races between them.
 */
final class CollectionModel {
    private static final int STEPS = 1_200;

    private final Random random;
    private final ModelStore store;
    private final ShardlessCluster original;
    private @Nullable ShardlessCluster clone;

    /** What a run has achieved. */
    record Progress(int deletedPacks, long freedBytes, int restores) {}

    private CollectionModel(ModelStore store, Random random) {
        this.random = random;
        this.store = store;
        this.original = new ShardlessCluster(new ModelCluster(store, random), Map.of(), store, random);
    }

    static Progress run(long seed) {
        Random random = new Random(new SplittableRandom(seed).nextLong());
        try (ModelStore store = new ModelStore(random)) {
            CollectionModel model = new CollectionModel(store, random);
            for (int step = 0; step < STEPS; step++) {
                model.step();
            }
            return new Progress(store.deletedPacks, model.original.freedBytes, model.original.restores.completed);
        }
    }

    /** Returns the violation in a run; empty if there is none. */
    static String failure(long seed) {
        try {
            var unused = run(seed);
            return "";
        } catch (AssertionError e) {
            return String.valueOf(e.getMessage());
        }
    }

    private void step() {
        ShardlessCluster any = clone != null && random.nextBoolean() ? clone : original;
        int choice = random.nextInt(1_000);
        if (choice < 120) {
            any.act();
        } else if (choice < 123) {
            store.start(any::free);
        } else if (choice < 136) {
            store.completeLateWrite();
            check();
        } else if (choice < 138) {
            store.beginOutage();
        } else if (choice < 144) {
            if (clone == null) {
                clone = original.copy();
            } else if (!original.cluster.wasFenced()) {
                store.start(clone.cluster::init);
            }
        }
        store.activities.step(this::check);
    }

    private void check() {
        original.check();
        if (clone != null) {
            clone.check();
        }
        original.cluster.history.check();
    }
}
