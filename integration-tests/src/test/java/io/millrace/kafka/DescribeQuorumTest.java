package io.millrace.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.fixture.Shared;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.broker.fixture.TestCluster;
import io.millrace.broker.fixture.UniqueName;
import io.millrace.testing.FullStage;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.QuorumInfo;
import org.apache.kafka.common.message.DescribeQuorumResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.awaitility.Awaitility;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@FullStage
class DescribeQuorumTest {
    private static final short API = 55;
    private static final String METADATA = "__cluster_metadata";

    @Test
    void theAdminClientSeesTheVotersFollowAChange(@Shared TestCluster cluster, @UniqueName String topic)
            throws Exception {
        try (Admin admin = Admin.create(cluster.broker(1).kafkaConfig())) {
            long before = admin.describeMetadataQuorum().quorumInfo().get().highWatermark();
            long startMillis = System.currentTimeMillis();
            cluster.createTopic(1, topic, 1);

            eventually(() -> {
                QuorumInfo quorum = admin.describeMetadataQuorum().quorumInfo().get();
                assertThat(quorum.leaderId())
                        .isEqualTo(admin.describeCluster().controller().get().id());
                assertThat(quorum.leaderEpoch()).isPositive();
                assertThat(quorum.highWatermark()).isGreaterThan(before);
                assertThat(quorum.observers()).isEmpty();
                assertThat(quorum.nodes())
                        .containsOnlyKeys(1, 2, 3)
                        .allSatisfy((id, node) -> assertThat(node.endpoints()).hasSize(1));
                assertThat(quorum.voters()).hasSize(3).allSatisfy(voter -> {
                    assertThat(voter.logEndOffset()).isEqualTo(quorum.highWatermark());
                    assertThat(voter.lastCaughtUpTimestamp().orElse(-1))
                            .isBetween(startMillis, System.currentTimeMillis());
                });
            });
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void everyBrokerAnswersEveryVersion(int version, @Shared TestCluster cluster) {
        for (TestBroker broker : cluster.brokers()) {
            eventually(() -> assertThat(ask(broker, version, METADATA, 0).currentVoters())
                    .map(DescribeQuorumResponseData.ReplicaState::replicaId)
                    .containsExactly(1, 2, 3));
        }
    }

    @Test
    void aStandaloneBrokerIsItsOwnQuorum(@Shared TestBroker broker) throws Exception {
        var quorum = ask(broker, 2, METADATA, 0);

        assertThat(quorum.leaderId()).isEqualTo(broker.id());
        assertThat(quorum.highWatermark()).isPositive();
        assertThat(quorum.currentVoters()).hasSize(1);
    }

    @Test
    void otherPartitionsAreUnknown(@Shared TestBroker broker) throws Exception {
        assertThat(List.of(
                        ask(broker, 2, "orders", 0).errorCode(),
                        ask(broker, 0, METADATA, 1).errorCode()))
                .containsOnly(Errors.UNKNOWN_TOPIC_OR_PARTITION.code());
    }

    @Test
    void reportsAnObserverAStoppedVoterAndALostMajority(@TempDir Path directory) throws Exception {
        try (TestCluster cluster = TestCluster.start(directory, 3, TestBroker.withKafka())) {
            cluster.stop(3);
            TestBroker joined = cluster.join(4);
            eventually(() -> {
                var quorum = ask(joined, 2, METADATA, 0);
                assertThat(quorum.observers()).singleElement().satisfies(observer -> {
                    assertThat(observer.replicaId()).isEqualTo(4);
                    assertThat(observer.logEndOffset()).isEqualTo(quorum.highWatermark());
                });
                assertThat(quorum.currentVoters().get(2).logEndOffset()).isLessThan(quorum.highWatermark());
                assertThat(quorum.currentVoters().get(2).lastFetchTimestamp()).isEqualTo(-1);
            });

            cluster.stop(2);
            eventually(() -> assertThat(ask(joined, 2, METADATA, 0).errorCode())
                    .isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER.code()));
        }
    }

    private static void eventually(ThrowingRunnable check) {
        Awaitility.await().atMost(Duration.ofSeconds(60)).untilAsserted(check);
    }

    private static DescribeQuorumResponseData.PartitionData ask(
            TestBroker broker, int version, String topic, int partition) throws Exception {
        String json = "{topics: [{topicName: '" + topic + "', partitions: [{partitionIndex: " + partition + "}]}]}";
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), broker.port("kafka"))) {
            socket.setSoTimeout(30_000);
            var response = (DescribeQuorumResponseData)
                    Requests.ask(socket, API, (short) version, Requests.request(API, json));
            return response.topics().get(0).partitions().get(0);
        }
    }
}
