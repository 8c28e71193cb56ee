package io.millrace.it.failover;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.NewTopic;
import io.millrace.it.check.HistoryChecker;
import io.millrace.it.cluster.ForkedCluster;
import io.millrace.it.load.Workload;
import io.millrace.testing.Nightly;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Clients that reach one broker of three: the others are killed and silenced under load, and all histories are clean. */
@Nightly
@Timeout(600)
class ForwardingIT {
    private static final Duration RECOVERY = Duration.ofSeconds(60);
    private static final int PARTITIONS = 6;

    @Test
    void clientsOfOneBrokerLoseNothingWhenTheOthersDie(@TempDir Path directory) {
        Workload.Size size = new Workload.Size(2, 1, PARTITIONS, 24, 150, 200);
        try (ForkedCluster cluster = ForkedCluster.in(directory).start()) {
            cluster.awaitHealthy();
            cluster.createTopic(NewTopic.of("t", PARTITIONS).replicatedBy(3));
            try (Workload load = new Workload(cluster.bootstrap(1), true, "t", size)) {
                load.start();
                load.awaitProgress(RECOVERY);
                load.gaps().begin();
                load.runFor(Duration.ofSeconds(3));
                tell("calm", load, 0);
                for (int broker : List.of(2, 3)) {
                    load.gaps().begin();
                    cluster.kill(broker);
                    tell("kill -9 of broker " + broker, load, load.awaitProgress(RECOVERY));
                    cluster.restart(broker);
                    cluster.awaitHealthy();
                }
                load.gaps().begin();
                cluster.pause(2);
                load.runFor(Duration.ofSeconds(6));
                cluster.resume(2);
                tell("broker 2 silent for 6 s", load, load.awaitProgress(RECOVERY));
                cluster.awaitHealthy();
                load.finish();
                List<String> violations = HistoryChecker.violations(load.history());
                System.out.println("forwarded: " + load.history().summary() + "; " + violations.size() + " violations");
                assertThat(violations).isEmpty();
                assertThat(load.history().acknowledged()).isPositive();
            }
        }
    }

    private static void tell(String what, Workload load, long after) {
        System.out.printf(
                "forwarded: %-30s longest gap %d ms (%d ms after its end)%n",
                what, load.gaps().longestMillis(), after);
    }
}
