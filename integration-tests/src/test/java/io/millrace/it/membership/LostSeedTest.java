package io.millrace.it.membership;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.millrace.broker.fixture.Failures;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.broker.fixture.TestCertificates;
import io.millrace.broker.fixture.TestCluster;
import io.millrace.common.Directories;
import io.millrace.common.InitMarker;
import io.millrace.testing.FreePorts;
import io.millrace.testing.FullStage;
import io.millrace.testing.Nightly;
import io.millrace.v1.BrokerChange;
import io.millrace.v1.ChangeBrokerRequest;
import io.millrace.v1.DescribeClusterResponse;
import io.millrace.v1.ListTopicsRequest;
import java.io.IOException;
import java.net.ConnectException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Seeds lose their data directories, while other brokers have the data of the cluster. */
final class LostSeedTest {
    private static final Duration PATIENCE = Duration.ofSeconds(60);

    /** A seed rejoins as soon as it is called, so a long delay costs no time, and a slow machine does not fail a test. */
    private static final String LONG_DELAY = "cluster.form-delay=30s";

    @TempDir
    Path directory;

    /** Adds brokers 2 and 3 to a lone seed, and returns the ID of the cluster. */
    private static UUID grow(TestCluster cluster) {
        cluster.broker(1).createTopic("orders", 1);
        cluster.join(2);
        cluster.join(3);
        awaitReplicas(cluster, 1, 2, 3);
        return cluster.broker(1).broker.clusterId();
    }

    private static void awaitReplicas(TestCluster cluster, Integer... brokers) {
        await().atMost(PATIENCE).untilAsserted(() -> {
            DescribeClusterResponse seen = cluster.describe(brokers[1]);
            assertThat(seen.getShardsList())
                    .isNotEmpty()
                    .allSatisfy(shard -> assertThat(shard.getReplicasList())
                            .extracting(replica -> replica.getBroker())
                            .containsExactlyInAnyOrder(brokers));
            assertThat(seen.getMovesList()).isEmpty();
            assertThat(seen.getProblemsList()).isEmpty();
        });
    }

    private static void empty(TestCluster cluster, int id) throws IOException {
        cluster.stop(id);
        Directories.delete(cluster.directory(id));
    }

    private static void adopt(TestCluster cluster, List<CompletableFuture<TestBroker>> starts) {
        starts.forEach(start -> cluster.adopt(
                start.orTimeout(PATIENCE.toSeconds(), TimeUnit.SECONDS).join()));
    }

    private static void assertMember(TestBroker broker, UUID cluster) {
        assertThat(broker.broker.clusterId()).isEqualTo(cluster);
        await().atMost(PATIENCE)
                .ignoreExceptionsMatching(Failures::isRetriable)
                .untilAsserted(() -> assertThat(broker.admin()
                                .listTopics(ListTopicsRequest.getDefaultInstance())
                                .getTopicsList())
                        .extracting(topic -> topic.getName())
                        .containsExactly("orders"));
    }

    @Test
    @FullStage
    void theOnlySeedOfASecuredClusterRejoinsIt() throws IOException {
        TestCertificates certificates = new TestCertificates();
        for (int id = 1; id <= 3; id++) {
            certificates.broker(directory.resolve("broker-" + id + "/tls"), id);
        }
        try (TestCluster cluster = TestCluster.start(directory, 1, "security=brokers")) {
            UUID id = grow(cluster);
            empty(cluster, 1);
            certificates.broker(cluster.directory(1).resolve("tls"), 1);
            assertMember(cluster.start(1, LONG_DELAY), id);
        }
    }

    @Test
    @Nightly
    void anEmptySeedFormsASecondClusterOnlyAfterInit() throws IOException {
        try (TestCluster cluster = TestCluster.start(directory, 1)) {
            UUID id = grow(cluster);
            cluster.stopAll();
            empty(cluster, 1);
            TestBroker.init(cluster.directory(1));
            TestBroker second = cluster.start(1);
            assertThat(second.broker.clusterId()).isNotEqualTo(id);
            adopt(cluster, List.of(cluster.startLater(2), cluster.startLater(3)));
            await().atMost(PATIENCE)
                    .until(() -> cluster.describe(2).getProblemsList().contains("Broker 1 is not responding."));
            second.createTopic("elsewhere", 1);
            assertThat(second.readiness()).startsWith("200");

            cluster.stopAll();
            empty(cluster, 1);
            CompletableFuture<TestBroker> seed = cluster.startLater(1);
            await().during(Duration.ofSeconds(2)).atMost(PATIENCE).until(() -> !seed.isDone());
            adopt(cluster, List.of(cluster.startLater(2), cluster.startLater(3), seed));
            assertMember(cluster.broker(1), id);

            // The seed has stored little more than its membership, and again depends on being called.
            cluster.stop(1);
            assertMember(cluster.start(1), id);
            awaitReplicas(cluster, 1, 2, 3);
        }
    }

    @Test
    @Nightly
    void allSeedsRejoinTheBrokersThatHaveTheData() throws IOException {
        try (TestCluster cluster = TestCluster.start(directory, 3)) {
            cluster.broker(1).createTopic("orders", 1);
            UUID id = cluster.broker(1).broker.clusterId();
            for (int seed = 1; seed <= 3; seed++) {
                cluster.join(seed + 3);
                cluster.broker(1)
                        .admin()
                        .changeBroker(ChangeBrokerRequest.newBuilder()
                                .setChange(BrokerChange.REPLACE)
                                .setBroker(seed)
                                .setSuccessor(seed + 3)
                                .build());
            }
            awaitReplicas(cluster, 4, 5, 6);
            for (int seed = 1; seed <= 3; seed++) {
                empty(cluster, seed);
            }
            adopt(
                    cluster,
                    Stream.of(1, 2, 3)
                            .map(seed -> cluster.startLater(seed, LONG_DELAY))
                            .toList());
            for (int seed = 1; seed <= 3; seed++) {
                assertMember(cluster.broker(seed), id);
            }
        }
    }

    @Test
    @FullStage
    void anEmptySeedNamesTheCommandThatItWaitsFor() throws IOException {
        try (TestCluster cluster = TestCluster.of(directory, 1)) {
            Path data = cluster.directory(1);
            int http = FreePorts.take(1).get(0);
            CompletableFuture<TestBroker> seed = CompletableFuture.supplyAsync(
                    () -> TestBroker.start(data, cluster.settings(1, "http.port=" + http)),
                    task -> new Thread(task, "start-1").start());
            HttpClient client = HttpClient.newHttpClient();
            HttpRequest readiness = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + http + "/readyz"))
                    .build();
            await().atMost(PATIENCE)
                    .ignoreException(ConnectException.class)
                    .untilAsserted(() -> assertThat(client.send(readiness, HttpResponse.BodyHandlers.ofString())
                                    .body())
                            .contains("millrace cluster init " + data));
            assertThat(data.resolve("cluster")).doesNotExist();

            InitMarker marker = new InitMarker(data);
            marker.createIfUnused();
            adopt(cluster, List.of(seed));
            cluster.awaitReady();
            assertThat(marker.exists()).isFalse();
        }
    }

    @Test
    @Nightly
    void theOnlySeedWaitsForItsContacts() throws IOException {
        try (TestCluster cluster = TestCluster.start(directory, 1)) {
            UUID id = grow(cluster);
            cluster.stopAll();
            empty(cluster, 1);
            TestBroker.init(cluster.directory(1));

            CompletableFuture<TestBroker> seed = cluster.startLater(
                    1, "cluster.contacts=127.0.0.1:" + cluster.ports(2).get(0));
            await().during(Duration.ofSeconds(2)).atMost(PATIENCE).until(() -> !seed.isDone());
            adopt(cluster, List.of(cluster.startLater(2), cluster.startLater(3), seed));

            assertMember(cluster.broker(1), id);
        }
    }
}
