package io.millrace.it.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.millrace.broker.fixture.TestCluster;
import io.millrace.it.cluster.CliTool;
import io.millrace.testing.FullStage;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the output and the exit code of {@code cluster status} while a cluster loses brokers. */
@FullStage
final class ClusterStatusTest {
    @Test
    void reportsCriticalRacksStoppedBrokersAndALostMajority(@TempDir Path directory) {
        try (TestCluster cluster = TestCluster.of(directory, 3)) {
            Stream.of(
                            cluster.startLater(1, "cluster.rack=east"),
                            cluster.startLater(2, "cluster.rack=west"),
                            cluster.startLater(3, "cluster.rack=west"))
                    .forEach(started -> cluster.adopt(started.join()));
            CliTool cli = CliTool.in(directory, "127.0.0.1:" + cluster.broker(1).port("grpc"));

            awaitStatus(cli, 0, "can lose 1 broker, but not rack west", "3 +\\S+ +west +\\S+ +active ");

            cluster.stop(3);
            awaitStatus(cli, 4, "can lose no broker", "3 +\\S+ +west +- +active, silent", "\n! .*[Bb]roker 3");

            cluster.stop(2);
            awaitStatus(cli, 4, "0 +metadata +none");
            CliTool.Run json = cli.run("cluster", "status", "-o", "json");
            assertThat(json.out()).contains("\"leader\" : -1");
            assertThat(json.exitCode()).isEqualTo(4);
        }
    }

    private static void awaitStatus(CliTool cli, int exitCode, String... patterns) {
        await().atMost(Duration.ofMinutes(2))
                .pollInterval(Duration.ofMillis(500))
                .untilAsserted(() -> {
                    CliTool.Run status = cli.run("cluster", "status");
                    assertThat(patterns)
                            .allSatisfy(pattern -> assertThat(status.out()).containsPattern(pattern));
                    assertThat(status.exitCode()).as("%s", status).isEqualTo(exitCode);
                });
    }
}
