package io.millrace.it.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.fixture.PreferredLeaders;
import io.millrace.broker.fixture.ProduceCall;
import io.millrace.broker.fixture.Shared;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.broker.fixture.TestCluster;
import io.millrace.broker.fixture.WireRecords;
import io.millrace.testing.FullStage;
import io.millrace.v1.BrokerDescription;
import io.millrace.v1.DescribeClusterResponse;
import io.millrace.v1.ErrorCode;
import io.millrace.v1.FetchResult;
import io.millrace.v1.ListTopicsRequest;
import io.millrace.v1.OpenProducerRequest;
import io.millrace.v1.PartitionDescription;
import io.millrace.v1.ProduceResult;
import io.millrace.v1.ShardDescription;
import io.millrace.v1.TopicDescription;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;

/** Three brokers as one cluster: any of them takes topics, leaders take records, the others say who leads. */
@FullStage
final class ClusterTest {
    /** The time for which a change of the metadata waits until all brokers show it. */
    private static final Duration WAIT_FOR_FOLLOWERS = Duration.ofMillis(300);

    @Test
    void threeBrokersAreOneCluster(@Shared TestCluster cluster) {
        // Soon after a start leaders move to where they are to be.
        for (int id : cluster.ids()) {
            Awaitility.await("broker " + id + " shows the cluster")
                    .atMost(Duration.ofSeconds(60))
                    .untilAsserted(() -> {
                        DescribeClusterResponse seen = cluster.describe(id);
                        assertThat(seen.getClusterId())
                                .isEqualTo(cluster.describe(1).getClusterId());
                        assertThat(seen.getProblemsList()).isEmpty();
                        assertThat(seen.getBrokersList())
                                .extracting(BrokerDescription::getId)
                                .containsExactly(1, 2, 3);
                        assertThat(seen.getBrokersList()).allMatch(BrokerDescription::getReachable);
                        assertThat(seen.getShardsList())
                                .extracting(ShardDescription::getId)
                                .containsExactly(0, 1, 2, 3);
                        assertThat(seen.getShardsList()).allMatch(shard -> shard.getReplicasCount() == 3);
                        assertThat(seen.getShardsList()).allMatch(shard -> shard.getLeader() > 0);
                    });
        }
        // A topic through each broker, seen at once by all the others, unless the leader gave up waiting for one.
        for (int id : cluster.ids()) {
            long begin = System.nanoTime();
            TopicDescription made = cluster.broker(id).createTopic("made-at-" + id, 3);
            if (System.nanoTime() - begin >= WAIT_FOR_FOLLOWERS.toNanos()) {}
            assertThat(made.getReplication()).isEqualTo(3);
            for (int other : cluster.ids()) {
                assertThat(cluster.broker(other)
                                .admin()
                                .listTopics(ListTopicsRequest.getDefaultInstance())
                                .getTopicsList())
                        .extracting(TopicDescription::getName)
                        .contains("made-at-" + id);
            }
        }
        PreferredLeaders.elect(cluster);
        producesAtLeadersOnly(cluster, "made-at-2");
    }

    private static void producesAtLeadersOnly(TestCluster cluster, String name) {
        TopicDescription topic = cluster.broker(1)
                .admin()
                .describeTopic(io.millrace.v1.DescribeTopicRequest.newBuilder()
                        .setName(name)
                        .build())
                .getTopic();
        for (PartitionDescription partition : topic.getPartitionsList()) {
            int number = partition.getPartition();
            for (int id : cluster.ids()) {
                TestBroker broker = cluster.broker(id);
                ProduceResult result;
                try (ProduceCall call = new ProduceCall(broker)) {
                    result =
                            call.send(WireRecords.batch(name, number, "a", "b")).getResults(0);
                }
                FetchResult fetched = WireRecords.fetchOne(broker, name, number, 0);
                if (id == partition.getLeader()) {
                    assertThat(result.hasError()).as(result.toString()).isFalse();
                    assertThat(WireRecords.values(fetched)).containsExactly("a", "b");
                } else {
                    int port = cluster.broker(partition.getLeader()).broker.grpcPort();
                    assertThat(result.getError().getCode()).isEqualTo(ErrorCode.NOT_LEADER);
                    assertThat(result.getError().getLeader().getPort()).isEqualTo(port);
                    assertThat(fetched.getError().getCode()).isEqualTo(ErrorCode.NOT_LEADER);
                    assertThat(fetched.getError().getLeader().getPort()).isEqualTo(port);
                }
            }
        }
    }

    @Test
    void producerIdsAreGivenOnceByTheWholeCluster(@Shared TestCluster cluster) {
        Set<Long> ids = new HashSet<>();
        for (int round = 0; round < 5; round++) {
            for (TestBroker broker : cluster.brokers()) {
                assertThat(ids.add(broker.produce()
                                .openProducer(OpenProducerRequest.getDefaultInstance())
                                .getProducerId()))
                        .isTrue();
            }
        }
    }
}
