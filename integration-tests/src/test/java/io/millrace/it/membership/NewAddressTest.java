package io.millrace.it.membership;

import static io.millrace.it.membership.ClusterLifeTest.produce;
import static io.millrace.it.membership.ClusterLifeTest.read;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.millrace.broker.cluster.Peer;
import io.millrace.broker.fixture.BrokerChanges;
import io.millrace.broker.fixture.Failures;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.broker.fixture.TestCluster;
import io.millrace.broker.metadata.image.BrokerEntry;
import io.millrace.broker.metadata.replica.MetadataShard;
import io.millrace.error.ErrorCode;
import io.millrace.error.FaultException;
import io.millrace.testing.FreePorts;
import io.millrace.testing.FullStage;
import io.millrace.v1.TopicDescription;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Brokers restart with their data at other addresses. */
@FullStage
final class NewAddressTest {
    private static final Duration LONG = Duration.ofSeconds(60);

    @TempDir
    Path directory;

    private static void stopAndMove(TestCluster cluster, int id) {
        cluster.stop(id);
        cluster.usePorts(id, FreePorts.take(3));
    }

    private static MetadataShard metadata(TestCluster cluster, int at) {
        return cluster.broker(at).broker.core().metadata();
    }

    private static BrokerEntry entry(TestCluster cluster, int at, int id) {
        return Objects.requireNonNull(metadata(cluster, at).image().brokers().get(id));
    }

    @Test
    void brokersMoveInTurnWithoutAChangeOfTheSeeds() {
        try (TestCluster cluster = TestCluster.start(directory, 3)) {
            TopicDescription topic = cluster.createTopic(1, "flights", 1);
            for (int id : List.of(3, 2, 1)) {
                stopAndMove(cluster, id);
                // From the second round on, the majority includes a broker that has moved.
                produce(cluster, id % 3 + 1, topic, "without " + id);
                cluster.start(id);
                cluster.awaitReady();
            }

            assertThat(read(cluster, 1, topic)).containsExactly("without 3", "without 2", "without 1");
        }
    }

    @Test
    void allBrokersMoveAtOnce() {
        try (TestCluster cluster = TestCluster.start(directory, 1);
                TestCluster foreign = TestCluster.of(directory.resolve("foreign"), 1)) {
            cluster.join(2);
            cluster.join(3);
            await("three replicas are assigned")
                    .atMost(LONG)
                    .ignoreExceptionsMatching(Failures::isRetriable)
                    .untilAsserted(() -> assertThat(cluster.describe(1).getShardsList())
                            .allMatch(shard -> shard.getReplicasCount() == 3));
            BrokerChanges.awaitInPlace(cluster, 1);
            cluster.join(4);
            TopicDescription topic = cluster.createTopic(1, "flights", 1);
            produce(cluster, 1, topic, "before");
            cluster.stopAll();

            // Another cluster takes the place of the only seed, and brokers 2 and 3 swap.
            foreign.usePorts(1, cluster.ports(1));
            foreign.updateSeeds();
            foreign.startAll();
            List<Integer> second = cluster.ports(2);
            cluster.usePorts(2, cluster.ports(3));
            cluster.usePorts(3, second);
            cluster.usePorts(1, FreePorts.take(3));
            cluster.updateSeeds();
            Stream.of(1, 2, 3)
                    .map(id -> cluster.startLater(id))
                    .toList()
                    .forEach(started -> cluster.adopt(started.join()));
            cluster.awaitReady();
            produce(cluster, 2, topic, "after");

            // Broker 4 was away, has no metadata, and has an outdated seed list.
            cluster.start(4, "cluster.seeds=" + foreign.seeds());
            cluster.awaitReady();
            cluster.awaitNoProblems(4, LONG);
            assertThat(read(cluster, 4, topic)).containsExactly("before", "after");
            assertThat(foreign.describe(1).getBrokersCount()).isEqualTo(1);

            // Brokers 2 and 3 reach each other too, although neither is a seed.
            cluster.stop(1);
            produce(cluster, 3, topic, "without the seed");
        }
    }

    @Test
    void aRunningBrokerKeepsItsIdentity() throws IOException {
        try (TestCluster cluster = TestCluster.start(directory, 3)) {
            BrokerEntry former = entry(cluster, 3, 3);
            String[] formerSettings = cluster.settings(3);
            stopAndMove(cluster, 3);
            Path copy = directory.resolve("copy");
            copy(cluster.directory(3), copy);
            Peer moved = Objects.requireNonNull(cluster.start(3).broker.peer());

            // The former machine starts again.
            assertThatThrownBy(() -> TestBroker.start(copy, formerSettings).close())
                    .isInstanceOfSatisfying(
                            FaultException.class,
                            e -> assertThat(e.fault().code()).isEqualTo(ErrorCode.BROKER_ID_IN_USE))
                    .hasMessageContaining("already running at " + moved.address());
            // A registration of the former process arrives late.
            assertThatThrownBy(() -> metadata(cluster, 1).brokers().register(former))
                    .hasMessageContaining("already running at " + moved.address());
            assertThat(entry(cluster, 3, 3).peer()).isEqualTo(moved);
        }
    }

    private static void copy(Path from, Path to) throws IOException {
        try (Stream<Path> files = Files.walk(from)) {
            for (Path file : files.toList()) {
                Files.copy(file, to.resolve(from.relativize(file)));
            }
        }
    }
}
