package io.millrace.bench.measure;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.fixture.Failures;
import io.millrace.client.ClusterDescription;
import io.millrace.client.NewTopic;
import io.millrace.it.check.HistoryChecker;
import io.millrace.it.cluster.ForkedCluster;
import io.millrace.it.load.Workload;
import io.millrace.testing.TestSize;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Measures the acknowledgement latency at 20 MB/s while a broker is added, another is drained, and a third is rebuilt
 * after the loss of its directory.
 */
@Timeout(1800)
class MembershipMeasurement {
    private static final Duration RECOVERY = Duration.ofSeconds(60);
    private static final Duration MOVED = Duration.ofSeconds(150);
    private static final Duration CALM = Duration.ofSeconds(5);
    private static final int PARTITIONS = 6;
    private static final int VALUE_BYTES = TestSize.of(200, 20_000);

    @Test
    void aClusterUnderLoadGrowsShrinksAndGetsABrokerBackWithoutItsDirectory(@TempDir Path directory) {
        Workload.Size size = new Workload.Size(2, 1, PARTITIONS, 24, 500, VALUE_BYTES);
        try (ForkedCluster cluster = ForkedCluster.in(directory).capacity(4).start()) {
            cluster.awaitHealthy();
            cluster.createTopic(NewTopic.of("t", PARTITIONS).replicatedBy(3));
            try (Workload load = new Workload(cluster.bootstrap(), "t", size)) {
                load.start();
                load.awaitProgress(RECOVERY);
                load.ackTimes().begin();
                load.runFor(CALM);
                Figures.print(
                        "membership: calm, %.1f MB/s: 99 of 100 acknowledgements within %.1f ms",
                        1e-6 * size.producers() * size.rate() * VALUE_BYTES,
                        load.ackTimes().millis(99));

                int fourth = cluster.join();
                cluster.awaitHealthy();
                change(
                        cluster,
                        load,
                        "a fourth broker is added",
                        () -> cluster.admin().addBroker(fourth));
                assertThat(carriers(cluster)).containsExactly(1, 2, 3, fourth);

                change(
                        cluster,
                        load,
                        "broker 2 is drained",
                        () -> cluster.admin().drainBroker(2));
                assertThat(carriers(cluster)).containsExactly(1, 3, fourth);

                cluster.kill(3);
                cluster.wipe(3);
                change(cluster, load, "broker 3 is back without its directory", () -> cluster.restart(3));
                assertThat(carriers(cluster)).containsExactly(1, 3, fourth);
                cluster.awaitHealthy();

                load.finish();
                List<String> violations = HistoryChecker.violations(load.history());
                System.out.println(
                        "membership: " + load.history().summary() + "; " + violations.size() + " violations");
                assertThat(violations).isEmpty();
                assertThat(load.history().acknowledged()).isPositive();
            }
        }
    }

    private static void change(ForkedCluster cluster, Workload load, String what, Runnable change) {
        load.gaps().begin();
        load.ackTimes().begin();
        long begin = System.nanoTime();
        change.run();
        Awaitility.await(what)
                .atMost(MOVED)
                .pollInterval(Duration.ofMillis(200))
                .ignoreExceptionsMatching(Failures::isRetriable)
                .untilAsserted(() -> {
                    ClusterDescription seen = cluster.admin().describeCluster();
                    assertThat(seen.moves()).isEmpty();
                    assertThat(seen.problems()).isEmpty();
                });
        long moved = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begin);
        load.awaitProgress(RECOVERY);
        Figures.print(
                "membership: %-45s in place after %d ms, longest gap %d ms, 99 of 100 acknowledgements within %.1f ms",
                what, moved, load.gaps().longestMillis(), load.ackTimes().millis(99));
    }

    private static Set<Integer> carriers(ForkedCluster cluster) {
        return cluster.admin().describeCluster().shards().stream()
                .flatMap(shard -> shard.replicas().stream())
                .map(ClusterDescription.Replica::broker)
                .collect(Collectors.toCollection(TreeSet::new));
    }
}
