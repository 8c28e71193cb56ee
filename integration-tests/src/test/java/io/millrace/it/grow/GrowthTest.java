package io.millrace.it.grow;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.broker.fixture.BrokerChanges;
import io.millrace.broker.fixture.ProduceCall;
import io.millrace.broker.fixture.Reassigner;
import io.millrace.broker.fixture.SteadyWriter;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.broker.fixture.TestCluster;
import io.millrace.broker.fixture.WireRecords;
import io.millrace.broker.host.DataDirectory;
import io.millrace.broker.host.OpenShards;
import io.millrace.broker.metadata.replica.MetadataReplica;
import io.millrace.internal.v1.LayoutCommand;
import io.millrace.internal.v1.MetadataEntry;
import io.millrace.replication.RaftVoter;
import io.millrace.testing.FullStage;
import io.millrace.v1.BrokerChange;
import io.millrace.v1.DeleteTopicRequest;
import io.millrace.v1.TopicDescription;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A standalone broker becomes a cluster; shards and brokers are added, removed and added again. */
@FullStage
@Timeout(300)
final class GrowthTest {
    private static final Duration LONG = Duration.ofSeconds(90);

    @TempDir
    Path directory;

    private static void produce(TestBroker broker, String topic, String value) {
        try (ProduceCall call = new ProduceCall(broker)) {
            assertThat(call.send(WireRecords.batch(topic, 0, value))
                            .getResults(0)
                            .hasError())
                    .isFalse();
        }
    }

    /** Its Raft log still has entries whose payload was deleted, so no replica can be filled from that log. */
    private static void deletePayload(TestBroker alone) {
        alone.createTopic("gone", 1);
        for (int i = 0; i < 24; i++) {
            produce(alone, "gone", "x".repeat(500_000));
        }
        alone.admin()
                .deleteTopic(DeleteTopicRequest.newBuilder().setName("gone").build());
        Awaitility.await("a segment file is deleted")
                .atMost(LONG)
                .until(() -> alone.internals().shards().required(1).files().checkpoint() > 0);
    }

    @Test
    void aStandaloneBrokerBecomesThreeAndItsDiskIsNoLongerNeeded() throws IOException {
        try (TestCluster cluster = TestCluster.of(directory, 3)) {
            TopicDescription topic;
            try (TestBroker alone = TestBroker.start(cluster.directory(2), "cluster.broker-id=2", "storage.shards=1")) {
                deletePayload(alone);
                topic = alone.createTopic("flights", 1);
                produce(alone, "flights", "written alone");
            }

            cluster.startAll();
            Awaitility.await("three replicas")
                    .atMost(LONG)
                    .until(() -> cluster.describe(1).getShardsList().stream()
                            .allMatch(shard -> shard.getReplicasCount() == 3));
            BrokerChanges.awaitInPlace(cluster, 1);
            cluster.stop(2);
            Files.move(cluster.directory(2), directory.resolve("lost"));

            assertThat(SteadyWriter.read(cluster, topic, 0)).containsExactly("written alone");
            cluster.start(2);
            BrokerChanges.awaitInPlace(cluster, 1);
        }
    }

    @Test
    void aRemovedBrokerReturnsWithItsOldDirectoryAndDropsARemovedShard() {
        try (TestCluster cluster = TestCluster.start(directory, 1)) {
            MetadataReplica metadata = Objects.requireNonNull(
                    cluster.broker(1).internals().shards().metadata());
            change(metadata, LayoutCommand.newBuilder().setSetBalancing(false));
            cluster.join(2);
            addShard(metadata, 2, List.of(2));
            cluster.stop(2);
            change(metadata, LayoutCommand.newBuilder().setRetireShard(2));
            change(metadata, LayoutCommand.newBuilder().setRemoveShard(2));
            BrokerChanges.remove(cluster, 1, 2);
            assertThatThrownBy(() -> cluster.start(2)).hasMessageContaining("millrace cluster add 2");

            assertThat(BrokerChanges.change(cluster, 1, BrokerChange.ADD, 2, 0)).isEmpty();
            assertThat(BrokerChanges.change(cluster, 1, BrokerChange.ADD, 2, 0))
                    .as("a repetition")
                    .isEmpty();
            OpenShards returned = cluster.start(2).internals().shards();

            Awaitility.await("the replica is deleted")
                    .atMost(LONG)
                    .until(() -> !Files.exists(cluster.directory(2).resolve("shards/2")));
            assertThatThrownBy(() -> returned.create(
                            2,
                            new RaftVoter(
                                    2,
                                    returned.incarnation(2),
                                    "127.0.0.1",
                                    returned.raft().port())))
                    .hasMessageContaining("already created");
            addShard(metadata, 3, List.of(2, 1));
            cluster.awaitReady();
            Awaitility.await("its stream is accepted")
                    .atMost(LONG)
                    .until(() -> cluster.broker(2).metric("millrace_brokers_connected") == 1);
            assertThat(DataDirectory.readShards(cluster.directory(2))).containsExactly(3);
        }
    }

    @Test
    void aNewShardAdoptsTheTimeOfShardsThatAreAheadOfTheClocks() {
        try (TestCluster cluster = TestCluster.start(directory, 1)) {
            TestBroker broker = cluster.broker(1);
            OpenShards shards = broker.internals().shards();
            long ahead =
                    shards.required(1).time().nowMillis() + Duration.ofHours(1).toMillis();
            shards.required(1).time().reached(ahead);
            broker.createTopic("flights", 1);

            addShard(Objects.requireNonNull(shards.metadata()), 2, List.of(1));

            assertThat(shards.required(2).stats().shardTimeMicros() / 1_000)
                    .as("the time of its last entry")
                    .isGreaterThanOrEqualTo(ahead);
            new Reassigner(broker).move("flights", 0, 2);
        }
    }

    private static void addShard(MetadataReplica metadata, int id, List<Integer> replicas) {
        change(
                metadata,
                LayoutCommand.newBuilder()
                        .setAddShard(
                                LayoutCommand.AddShard.newBuilder().setId(id).addAllReplicas(replicas)));
        Awaitility.await("shard " + id + " is active")
                .atMost(LONG)
                .until(() -> metadata.image().servingShards().contains(id));
    }

    private static void change(MetadataReplica metadata, LayoutCommand.Builder command) {
        var _ = metadata.change(MetadataEntry.newBuilder().setLayout(command));
    }
}
