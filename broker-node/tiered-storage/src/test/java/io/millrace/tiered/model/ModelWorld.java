package io.millrace.tiered.model;

import static io.millrace.testing.Simulation.SECONDS;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.millrace.broker.config.Settings.Offload;
import io.millrace.broker.metadata.image.Formats;
import io.millrace.broker.metadata.topic.TopicConfigs;
import io.millrace.replication.state.Retention;
import io.millrace.testing.Simulation;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/** One object store with its faults, and three clusters: the original, its clone, and an unrelated one that restores. */
final class ModelWorld implements AutoCloseable {
    final Simulation simulation;
    final MemoryStore objects = new MemoryStore();
    final ModelHistory history;
    final RandomGenerator ids;
    final Duration interval;
    final Duration retention;
    final TopicConfigs configs;
    final ModelCluster original;
    final ModelCluster unrelated;

    @Nullable
    ModelCluster clone;

    // What the run has achieved:
    int failedRequests;
    int deletedPacks;
    long freedBytes;
    int restores;
    int blockChanges;

    private final Logger logger = (Logger) LoggerFactory.getLogger("io.millrace.tiered");
    private boolean hasFaults;
    private int failingPerMille;
    private int outageRequests;
    private boolean isCheckDue;

    /** Starts without faults, and returns when the clusters have their repositories. */
    ModelWorld(long seed, int brokers, int shards, int formats, Duration interval) {
        logger.setLevel(Level.OFF);
        simulation = new Simulation(seed);
        history = new ModelHistory(simulation, objects);
        ids = new SplittableRandom(seed).split();
        this.interval = interval;
        retention = Duration.ofMillis(simulation.between(500, 8_000));
        // A short retention makes the blocks small, so that they are merged.
        configs = new TopicConfigs(
                1 << 20,
                simulation.chance(50) ? Retention.FOREVER : new Retention(1, Retention.UNLIMITED, 0, 0),
                Offload.ON);
        original = ModelCluster.form(this, "original", brokers, shards, formats);
        unrelated = ModelCluster.form(this, "unrelated", 1, 1, Formats.NEWEST);
        simulation.run(SECONDS);
    }

    /** Runs a model in this world, and adds the trace to a violation. */
    void run(Runnable model) {
        try {
            model.run();
            checkSoon();
            simulation.run(0);
        } catch (AssertionError e) {
            throw new AssertionError(e.getMessage() + "\n" + simulation.trace(), e);
        }
    }

    UUID newId() {
        return new UUID(ids.nextLong(), ids.nextLong());
    }

    List<ModelCluster> clusters() {
        return clone == null ? List.of(original, unrelated) : List.of(original, unrelated, clone);
    }

    @CanIgnoreReturnValue
    ModelCluster startClone() {
        simulation.log("the clone starts");
        ModelCluster started = original.copy();
        clone = started;
        if (hasFaults) {
            beginFaults(started);
        }
        return started;
    }

    void beginFaults() {
        hasFaults = true;
        failingPerMille = simulation.below(15);
        clusters().forEach(this::beginFaults);
    }

    private void beginFaults(ModelCluster cluster) {
        cluster.network.setFaultPercent(simulation.below(3));
        cluster.metadata.setFaultPercent(simulation.below(3));
    }

    boolean hasFaults() {
        return hasFaults;
    }

    void beginOutage() {
        outageRequests = simulation.below(10);
    }

    boolean requestFails() {
        boolean fails = outageRequests > 0 || simulation.below(1_000) < failingPerMille;
        outageRequests = Math.max(0, outageRequests - 1);
        failedRequests += fails ? 1 : 0;
        return fails;
    }

    /** Checks all references to objects as soon as the running task waits or ends. */
    void checkSoon() {
        if (!isCheckDue) {
            isCheckDue = true;
            simulation.after(0, () -> {
                isCheckDue = false;
                for (ModelCluster cluster : clusters()) {
                    Invariant ofWriter =
                            clone != null && cluster.rivalry.wasFenced() ? Invariant.CLONE : Invariant.DELETED;
                    cluster.checkPacks(cluster == unrelated ? Invariant.LOCKED : ofWriter);
                }
                history.check();
            });
        }
    }

    @Override
    public void close() {
        clusters().forEach(cluster -> cluster.network.close());
        logger.setLevel(null);
    }
}
