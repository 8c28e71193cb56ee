package io.millrace.kafka.model;

import static io.millrace.kafka.model.ModelTopic.INPUT;
import static io.millrace.kafka.model.ModelTopic.NEW_OUTPUT;
import static io.millrace.kafka.model.ModelTopic.OUTPUT;
import static io.millrace.testing.Simulation.MILLIS;

import java.nio.ByteBuffer;
import java.util.List;

/** The Kafka clients of a {@link TransactionModel}. The members of a group copy the input to all outputs. */
final class KafkaModel implements TransactionModel.Workload {
    private final TransactionModel model;
    private long sharedOffset;

    KafkaModel(TransactionModel model) {
        this.model = model;
        for (ModelGroup group : List.of(ModelGroup.COPIERS, ModelGroup.SHARED)) {
            int home = model.cluster.home(group.name());
            model.cluster.depose(home); // The deposed leader does not know the group.
            group.createIn(model.cluster);
            model.cluster
                    .leader(home)
                    .immediately(shard -> shard.putMembers(group.id(), 0, 0, ByteBuffer.allocate(0), Long.MAX_VALUE)
                            .join());
        }
    }

    static String failure(long seed) {
        return new TransactionModel(seed).failure(KafkaModel::new);
    }

    @Override
    public void startProducer() {
        String id = model.simulation.oneOf(List.of("a", "b", "c"));
        var _ = ModelMember.join(model, this::disturbCommit)
                .thenAccept(member -> new ModelCopier(model, id, member).start());
        if (model.simulation.chance(20)) {
            for (String other : List.of("d", "e")) {
                new ModelCopier(model, other, ModelMember.outsider(model)).commitOnly(++sharedOffset);
            }
        }
    }

    /** Now and then replaces a member during its commit. Independent faults would rarely meet in these ways. */
    private void disturbCommit(ModelBroker coordinator) {
        ModelCluster cluster = model.cluster;
        if (cluster.isCalm() || model.simulation.chance(80)) {
            return;
        }
        int home = cluster.home(ModelGroup.COPIERS.name());
        if (model.simulation.chance(70)) {
            // The next member may fetch the offset before this one is written, possibly at another coordinator.
            coordinator.groupCalls.pause(model.simulation.between(50 * MILLIS, 150 * MILLIS));
            if (model.simulation.chance(60)) {
                cluster.depose(home);
            }
            startProducer();
        } else {
            // The next coordinator believes that it still leads the input, and lacks this commit.
            int unaware = cluster.leader(INPUT.shard).broker();
            cluster.depose(INPUT.shard);
            model.simulation.after(50 * MILLIS, () -> {
                cluster.transfer(home, unaware);
                startProducer();
            });
        }
    }

    @Override
    public long checkAtRest() {
        return Math.min(model.checker.checkCopy(OUTPUT), model.checker.checkCopy(NEW_OUTPUT));
    }
}
