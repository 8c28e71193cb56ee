package io.millrace.tiered.model;

import static io.millrace.testing.Simulation.MILLIS;
import static io.millrace.testing.Simulation.SECONDS;

import io.millrace.testing.Simulation;
import java.time.Duration;

/**
 * The {@link BackupModel} with one shard and short-lived topics. A run has many more backups, collections and restores.
 * It begins with one of the {@link Races}, and continues with random actions and faults.
 */
final class CollectionModel {
    private static final int STEPS = 80;

    private CollectionModel() {}

    /** What a run has achieved. */
    record Progress(int deletedPacks, long freedBytes, int restores) {}

    static Progress run(long seed) {
        return run(seed, Races.Race.of(seed), STEPS);
    }

    static Progress run(long seed, Races.Race race, int steps) {
        try (ModelWorld world = new ModelWorld(seed, 2, 1, race.initialFormats(), Duration.ofHours(1))) {
            world.run(() -> {
                new Races(world).run(race);
                world.beginFaults();
                for (int i = 0; i < steps; i++) {
                    step(world);
                }
            });
            return new Progress(world.deletedPacks, world.freedBytes, world.restores);
        }
    }

    /** Returns the violation in a run; empty if there is none. */
    static String failure(long seed) {
        try {
            var _ = run(seed);
            return "";
        } catch (AssertionError e) {
            return String.valueOf(e.getMessage());
        }
    }

    private static void step(ModelWorld world) {
        Simulation simulation = world.simulation;
        Operator operator = new Operator(world);
        ModelCluster any = world.clone != null && simulation.chance(50) ? world.clone : world.original;
        int choice = simulation.below(100);
        if (choice < 89) {
            operator.act(any);
        } else if (choice < 94) {
            operator.free(any);
        } else if (choice < 95) {
            world.beginOutage();
        } else if (world.clone == null) {
            operator.cloneIfIdle();
        } else if (!any.rivalry.hasLeft()) {
            any.leader().init();
        }
        operator.continueRestores();
        simulation.run(simulation.between(1, simulation.chance(70) ? 8 * SECONDS : 100 * MILLIS));
    }
}
