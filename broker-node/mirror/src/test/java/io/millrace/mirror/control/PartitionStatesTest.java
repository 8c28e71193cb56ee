package io.millrace.mirror.control;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.Placement;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.mirror.MirrorCommands;
import io.millrace.broker.metadata.replica.MetadataShard;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.metadata.topic.PartitionSteps;
import io.millrace.broker.name.Namespace;
import io.millrace.broker.reassign.model.SteppedBroker;
import io.millrace.broker.reassign.model.SteppedCluster;
import io.millrace.replication.TestBatches;
import io.millrace.replication.state.PartitionId;
import io.millrace.testing.Simulation;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class PartitionStatesTest {
    private static final UUID ID = new UUID(2, 1);

    @Test
    void aDeposedLeaderReportsNoEndOfAReadOnlyTopic() {
        Map<SteppedBroker, PartitionStates> states = new HashMap<>();
        try (SteppedCluster cluster = new SteppedCluster(
                new Simulation(1),
                1,
                broker -> states.put(
                        broker,
                        new PartitionStates(broker.node.router(), withStaleMetadata(broker.partitions), id -> null)))) {
            cluster.start();
            MetadataShard admin = cluster.metadata.admin();
            admin.topics()
                    .create(List.of(new ClusterImage.NewTopic(
                            ID,
                            Namespace.DEFAULT,
                            "orders",
                            1,
                            admin.image().replication(),
                            Placement.RANGES,
                            Map.of(),
                            Map.of(),
                            List.of(),
                            null)));
            Topic writable = reconcile(cluster);
            SteppedBroker deposed = cluster.leader(1);
            cluster.elect(1, cluster.broker(deposed.member.id() % 3 + 1), 0, 60 * Simulation.SECONDS);
            var _ = cluster.shard(1).shard.append(new PartitionId(ID, 0), TestBatches.plain("only here"), 0);
            admin.changeMirrors(MirrorCommands.setReadOnly(writable, true));
            List<Topic> readOnly = List.of(reconcile(cluster));

            assertThat(Objects.requireNonNull(states.get(deposed)).of(readOnly).get(ID))
                    .isEmpty();
            assertThat(Objects.requireNonNull(states.get(cluster.leader(1)))
                            .of(readOnly)
                            .get(ID))
                    .hasEntrySatisfying(
                            0, state -> assertThat(state.getLogEnd()).isEqualTo(1));
        }
    }

    private static Topic reconcile(SteppedCluster cluster) {
        Topic topic = Objects.requireNonNull(cluster.metadata.image().topic(ID));
        PartitionSteps.creation(ClusterImage.EMPTY, 1, List.of(topic)).forEach(cluster.shard(1)::execute);
        cluster.metadata.admin().topics().ready(List.of(topic));
        cluster.tick(Duration.ofSeconds(1));
        return topic;
    }

    /** A broker that is cut off misses the metadata too, so only the sender of a request knows the mode. */
    private static Partitions withStaleMetadata(Partitions real) {
        return new Partitions(() -> ClusterImage.EMPTY, real.shards(), real.routes());
    }
}
