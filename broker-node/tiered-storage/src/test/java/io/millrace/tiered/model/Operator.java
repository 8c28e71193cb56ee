package io.millrace.tiered.model;

import io.millrace.broker.metadata.image.Topic;
import io.millrace.internal.v1.RestoreRow;
import io.millrace.testing.Simulation;
import java.util.List;

/** Starts random tasks and commands, apart from the combinations that the product does not protect. */
final class Operator {
    private static final int MAX_TOPICS = 3;

    private final ModelWorld world;
    private final Simulation simulation;

    Operator(ModelWorld world) {
        this.world = world;
        this.simulation = world.simulation;
    }

    /** Starts any activity of a cluster whose topics come and go. */
    void act(ModelCluster cluster) {
        int choice = simulation.below(40);
        if (cluster.state().isFenced()) {
            recover(cluster);
        } else if (choice < 14) {
            deleteSomeTopics(cluster);
            cluster.addTopic();
            cluster.leader().backUp();
        } else if (choice < 27) {
            anyLeader(cluster).cleanUp();
        } else if (choice < 32) {
            restoreElsewhere(cluster);
        } else if (choice < 35) {
            restore(cluster, cluster);
        } else if (choice < 37) {
            anyLeader(cluster).checkOwnership();
        } else if (choice < 39) {
            cluster.electAny();
        } else {
            cluster.restartAny();
        }
    }

    /** Sometimes returns another broker, which may be a deposed leader. */
    ModelBroker anyLeader(ModelCluster cluster) {
        return simulation.chance(80) ? cluster.leader() : simulation.oneOf(cluster.brokers);
    }

    private void deleteSomeTopics(ModelCluster cluster) {
        int percent = cluster.topics(Topic.State.LIVE).size() > MAX_TOPICS ? 60 : 30;
        cluster.deleteTopics(topic -> simulation.chance(percent));
    }

    /** Takes the next step of a fenced cluster: it writes its lock, and later continues in a new repository. */
    void recover(ModelCluster cluster) {
        cluster.leader().checkOwnership();
        if (simulation.chance(30)) {
            cluster.leader().init();
        }
    }

    /** Copies the data directories, unless a backup, collection or restore is running. */
    void cloneIfIdle() {
        ModelCluster original = world.original;
        if (world.clone == null
                && !original.rivalry.hasLeft()
                && !original.isRestoring()
                && original.brokers.stream().allMatch(ModelBroker::isIdle)) {
            world.startClone();
        }
    }

    /** Deletes topics, and prunes a full store. */
    void free(ModelCluster cluster) {
        if (cluster.rivalry.isSoleWriter() && world.clusters().stream().noneMatch(ModelCluster::isRestoring)) {
            deleteSomeTopics(cluster);
            cluster.leader().prune(true);
        }
    }

    void restoreElsewhere(ModelCluster source) {
        if (!world.unrelated.isRestoring()) {
            world.unrelated.clear();
            restore(source, world.unrelated);
        }
    }

    /** Prefers the oldest restore point, which is collected next. */
    private void restore(ModelCluster source, ModelCluster target) {
        List<ModelHistory.Point> points = world.history.restorable(
                source.repositories.get(1 + simulation.below(source.state().current())));
        boolean isFreeing = world.clusters().stream()
                .flatMap(cluster -> cluster.brokers.stream())
                .anyMatch(broker -> broker.isFreeing);
        if (!points.isEmpty() && !isFreeing && !target.isRestoring() && target.rivalry.isSoleWriter()) {
            target.beginRestore(simulation.chance(50) ? points.get(0) : simulation.oneOf(points));
        }
    }

    /** Runs the periodic task of restores where it has work, and sometimes cancels one or discards its result. */
    void continueRestores() {
        if (!world.unrelated.isRestoring() && simulation.chance(20)) {
            world.unrelated.clear();
        }

        for (ModelCluster cluster : world.clusters()) {
            if (cluster.isRestoring() && simulation.chance(5)) {
                cluster.cancelRestore();
            }
            if (cluster.isRestoring() || cluster.state().restore().getState() == RestoreRow.State.FAILED) {
                anyLeader(cluster).restore();
            }
        }
    }
}
