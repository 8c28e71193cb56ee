package io.millrace.it.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.fixture.TestBroker;
import io.millrace.broker.host.DataDirectory.ShardPaths;
import io.millrace.testing.FullStage;
import io.millrace.v1.DescribeClusterRequest;
import io.millrace.v1.DescribeClusterResponse;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A data shard whose files are damaged is quarantined, the rest serves, and whoever looks is told. */
@FullStage
final class QuarantineTest {
    @TempDir
    Path directory;

    @Test
    void aShardThatDoesNotOpenIsNamedByMetricsReadinessAndStatus() throws IOException {
        try (TestBroker broker = TestBroker.start(directory, "storage.shards=2")) {
            assertThat(broker.metrics())
                    .contains("millrace_shard_quarantined{shard=\"1\"} 0.0")
                    .contains("millrace_shard_quarantined{shard=\"2\"} 0.0");
            assertThat(status(broker).getProblemsList()).noneMatch(problem -> problem.contains("quarantined"));
        }
        Files.writeString(ShardPaths.of(directory, 1).index().resolve("CURRENT"), "no manifest");
        try (TestBroker broker = TestBroker.start(directory)) {
            assertThat(broker.metrics())
                    .contains("millrace_shard_quarantined{shard=\"0\"} 0.0")
                    .contains("millrace_shard_quarantined{shard=\"1\"} 1.0")
                    .contains("millrace_shard_quarantined{shard=\"2\"} 0.0");
            assertThat(broker.readiness())
                    .startsWith("503 ")
                    .contains("shard/1 is quarantined: ")
                    .doesNotContain("shard/1 has no ready leader");
            DescribeClusterResponse status = status(broker);
            assertThat(status.getProblemsList())
                    .anyMatch(problem -> problem.startsWith("Shard 1 is quarantined: "))
                    .noneMatch(problem -> problem.startsWith("Shard 2 is quarantined"));
            assertThat(status.getShardsList())
                    .filteredOn(shard -> !shard.getReplicas(0).getProblem().isEmpty())
                    .singleElement()
                    .satisfies(shard -> assertThat(shard.getId()).isEqualTo(1));
        }
    }

    private static DescribeClusterResponse status(TestBroker broker) {
        return broker.admin()
                .describeCluster(
                        DescribeClusterRequest.newBuilder().setWithHealth(true).build());
    }
}
