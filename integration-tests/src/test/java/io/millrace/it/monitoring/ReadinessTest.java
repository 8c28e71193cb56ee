package io.millrace.it.monitoring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.common.collect.Sets;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.broker.fixture.TestCluster;
import io.millrace.it.cluster.CliTool;
import io.millrace.testing.FullStage;
import io.millrace.testing.Nightly;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What orchestrators learn from {@code /readyz}, without a login. */
@FullStage
final class ReadinessTest {
    @TempDir
    Path directory;

    private static ConditionFactory eventually() {
        return await().atMost(Duration.ofMinutes(2)).pollInterval(Duration.ofMillis(200));
    }

    private static List<Set<Integer>> replicaSets(TestCluster cluster) {
        return cluster.describe(1).getShardsList().stream()
                .map(shard -> shard.getReplicasList().stream()
                        .map(replica -> replica.getBroker())
                        .collect(Collectors.toSet()))
                .toList();
    }

    private static CliTool.Run command(TestCluster cluster, String... arguments) {
        return CliTool.in(
                        cluster.directory(1).resolveSibling("cli"),
                        "127.0.0.1:" + cluster.broker(1).broker.grpcPort())
                .run(arguments);
    }

    @Test
    @Nightly
    void aBrokerKeepsServingWhileOneOfItsShardsHasALeader() {
        try (TestCluster cluster = TestCluster.start(directory, 3)) {
            cluster.join(4);
            assertThat(command(cluster, "cluster", "add", "4", "--wait").exitCode())
                    .isZero();
            cluster.awaitReady();
            // Without two of four brokers, only the shards that are on both of the others keep a majority.
            List<Set<Integer>> shards = replicaSets(cluster);
            Set<Integer> metadata = shards.get(0);
            Set<Integer> available = shards.stream()
                    .filter(set -> !set.equals(metadata))
                    .findFirst()
                    .orElseThrow();
            int survivor = Collections.min(Sets.intersection(metadata, available));
            int partner = Collections.min(Sets.difference(available, metadata));
            TestBroker broker = cluster.broker(survivor);

            metadata.stream().filter(id -> id != survivor).forEach(cluster::stop);

            eventually().untilAsserted(() -> {
                assertThat(broker.readiness())
                        .startsWith("503")
                        .contains("shard/0 has no known leader")
                        .doesNotContain("neededBrokers");
                assertThat(broker.serving()).startsWith("200");
                assertThat(cluster.broker(partner).serving()).startsWith("200");
            });

            cluster.stop(partner);
            eventually().until(() -> broker.serving().startsWith("503"));
        }
    }

    @Test
    void aBrokerIsNeededUntilItIsDrainedAndBothKeepServing() {
        try (TestCluster cluster = TestCluster.start(directory, 1)) {
            assertThat(command(cluster, "cluster", "can-stop", "1").exitCode()).isEqualTo(4);
            assertThat(command(cluster, "cluster", "can-stop", "1", "--replicated-only")
                            .exitCode())
                    .isZero();
            TestBroker second = cluster.join(2);
            eventually().until(second::readiness, text -> text.contains("\"neededBrokers\":[1,2]"));
            assertThat(second.metric("millrace_brokers")).isEqualTo(2);

            eventually()
                    .until(() -> second.serving().startsWith("200")
                            && cluster.broker(1).serving().startsWith("200"));
            CliTool.Run replace = command(cluster, "cluster", "replace", "1", "2");
            assertThat(replace.exitCode()).as("%s", replace).isZero();
            eventually()
                    .pollInterval(Duration.ofMillis(20))
                    .failFast(() -> assertThat(List.of(cluster.broker(1), second))
                            .allSatisfy(broker -> assertThat(broker.serving()).startsWith("200")))
                    .until(second::readiness, text -> text.contains("\"neededBrokers\":[2]"));
            cluster.stop(1);

            second.createTopic("orders", 1);
            eventually().until(() -> second.serving().startsWith("200"));
            assertThat(second.metric("millrace_brokers")).isEqualTo(1);
        }
    }
}
