package io.millrace.it.failover;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.millrace.broker.fixture.Failures;
import io.millrace.broker.fixture.TestCluster;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.testing.FullStage;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Each of three brokers has a rack of its own. */
@FullStage
@Timeout(300)
final class LeaderRacksClusterTest {
    @Test
    void theNamedRackLeadsAllShards(@TempDir Path directory) {
        try (TestCluster cluster = TestCluster.of(directory, 3, "cluster.leader-racks=rack-2")) {
            cluster.ids().stream()
                    .map(id -> cluster.startLater(id, "cluster.rack=rack-" + id))
                    .toList()
                    .forEach(started -> cluster.adopt(started.join()));
            cluster.awaitReady();

            try (MillraceClient client =
                    Millrace.connect("127.0.0.1:" + cluster.broker(2).broker.grpcPort())) {
                await().atMost(Duration.ofMinutes(4))
                        .ignoreExceptionsMatching(Failures::isRetriable)
                        .untilAsserted(() -> assertThat(
                                        client.admin().describeCluster().shards())
                                .hasSizeGreaterThan(2)
                                .allMatch(shard -> shard.leader() == 2));
            }
        }
    }
}
