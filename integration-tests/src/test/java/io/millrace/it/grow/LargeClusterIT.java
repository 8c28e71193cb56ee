package io.millrace.it.grow;

import static io.millrace.it.grow.GrowingCluster.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.millrace.client.NewTopic;
import io.millrace.it.check.HistoryChecker;
import io.millrace.it.cluster.ForkedCluster;
import io.millrace.it.load.Workload;
import io.millrace.testing.Nightly;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** A cluster grows to twelve broker processes, or to five at the small size. */
@Nightly
final class LargeClusterIT {
    private static final int PARTITIONS = 4 * GrowingCluster.LARGEST;

    @Test
    @Timeout(1200)
    void aGrownClusterKeepsAllRecordsWhenOneBrokerAndThenAllAreKilled(
            @TempDir(cleanup = CleanupMode.ON_SUCCESS) Path directory) {
        try (GrowingCluster growing = new GrowingCluster(ForkedCluster.in(directory))) {
            ForkedCluster cluster = growing.brokers;
            growing.growTo(GrowingCluster.SEEDS);
            try (Workload early = load(cluster, "early");
                    Workload late = load(cluster, "late")) {
                start(early, cluster, "early");
                growing.growTo(GrowingCluster.LARGEST);
                early.awaitProgress(PATIENCE);
                early.finish();

                start(late, cluster, "late");
                assertThat(IntStream.range(0, PARTITIONS)
                                .map(partition -> cluster.awaitLeader("late", partition))
                                .distinct())
                        .as("the leaders of the new topic")
                        .hasSizeGreaterThan(GrowingCluster.SEEDS);
                cluster.kill(metadataLeader(cluster));
                late.awaitProgress(PATIENCE);

                cluster.ids().stream().filter(cluster::isAlive).forEach(cluster::kill);
                cluster.ids().forEach(cluster::restart);
                cluster.awaitWhole();
                cluster.ids().forEach(cluster::awaitReady);
                late.awaitProgress(PATIENCE);

                for (Workload load : List.of(late, early)) {
                    load.history().readAgain();
                    load.finish();
                    assertThat(load.history().acknowledged()).isPositive();
                    assertThat(HistoryChecker.violations(load.history())).isEmpty();
                }
            }
        }
    }

    private static int metadataLeader(ForkedCluster cluster) {
        return await().atMost(PATIENCE)
                .until(() -> cluster.awaitDescription().shards().get(0).leader(), id -> id > 0);
    }

    private static Workload load(ForkedCluster cluster, String topic) {
        return new Workload(cluster.bootstrap(), topic, new Workload.Size(1, 1, PARTITIONS, PARTITIONS, 24, 200));
    }

    private static void start(Workload load, ForkedCluster cluster, String topic) {
        cluster.createTopic(NewTopic.of(topic, PARTITIONS));
        load.start();
        load.awaitProgress(PATIENCE);
    }
}
