package io.millrace.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.it.cluster.CliTool;
import io.millrace.it.cluster.ForkedCluster;
import io.millrace.testing.Nightly;
import io.millrace.testing.Release;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The Debian package checks with brokers of the previous release whether one of them can stop. */
@Nightly
class EarlierReleaseStopIT {
    @Test
    void aSecondBrokerCannotStop(@TempDir Path directory) throws Exception {
        try (ForkedCluster cluster = ForkedCluster.in(directory)
                .jars(Release.FORMATS_3.lib())
                .settings("storage.shards=1")
                .start()) {
            cluster.awaitHealthy();
            CliTool cli = CliTool.in(directory, cluster.bootstrap(1));
            CliTool.Run healthy = cli.run("cluster", "can-stop", "1", "--wait", "--wait-timeout", "60");
            assertThat(healthy.exitCode()).as("%s", healthy).isZero();

            cluster.kill(3);

            assertThat(cli.run("cluster", "can-stop", "3", "--wait", "--wait-timeout", "60")
                            .exitCode())
                    .isZero();
            CliTool.Run refused = cli.run("cluster", "can-stop", "1", "--replicated-only");
            assertThat(refused.exitCode()).as("%s", refused).isEqualTo(4);
            assertThat(refused.out()).startsWith("broker 1 cannot stop");
        }
    }
}
