package io.millrace.it.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.millrace.broker.fixture.Failures;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewTopic;
import io.millrace.client.Producer;
import io.millrace.client.ProducerRecord;
import io.millrace.client.admin.ClusterDescription;
import io.millrace.it.check.HistoryChecker;
import io.millrace.it.cluster.ForkedCluster;
import io.millrace.it.load.Workload;
import io.millrace.testing.Nightly;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Slows down and stops the disks of brokers under load. */
@Nightly
@Timeout(600)
class SlowDiskIT {
    private static final Duration RECOVERY = Duration.ofMinutes(1);
    private static final int PARTITIONS = 6;

    private static ConditionFactory eventually() {
        return await().atMost(RECOVERY).ignoreExceptionsMatching(Failures::isRetriable);
    }

    private static List<Integer> leaders(ForkedCluster cluster) {
        return cluster.admin().describeCluster().shards().stream()
                .map(ClusterDescription.Shard::leader)
                .toList();
    }

    private static List<String> slowDisks(ForkedCluster cluster) {
        return cluster.admin().describeCluster().problems().stream()
                .filter(problem -> problem.contains("is slow"))
                .toList();
    }

    @Test
    void leadershipLeavesAHungDiskButNotOneOfThreeSlowDisks(@TempDir Path directory) throws Exception {
        try (ForkedCluster cluster =
                ForkedCluster.in(directory).onLoopback().onFaultyMachines().start()) {
            cluster.awaitLeadersInPlace();
            cluster.createTopic(NewTopic.of("t", PARTITIONS).replicatedBy(3));
            try (Workload load =
                    new Workload(cluster.bootstrap(), "t", new Workload.Size(1, 1, PARTITIONS, 24, 100, 200))) {
                load.start();
                load.awaitProgress(RECOVERY);

                cluster.ids().forEach(broker -> cluster.machine(broker).delayFsyncs(Duration.ofSeconds(3)));
                eventually()
                        .during(Duration.ofSeconds(4))
                        .until(() -> slowDisks(cluster).size() == 3);
                cluster.ids().forEach(broker -> cluster.machine(broker).delayFsyncs(Duration.ZERO));
                cluster.awaitWhole();
                for (int broker : cluster.ids()) {
                    assertThat(Files.readString(cluster.log(broker))).doesNotContain("have waited for the disk");
                }

                // The metadata shard is idle, and must leave with the others.
                int hung = leaders(cluster).get(0);
                load.gaps().begin();
                cluster.machine(hung).hangDisk();
                eventually().until(() -> leaders(cluster).stream().allMatch(leader -> leader > 0 && leader != hung));
                load.awaitProgress(RECOVERY);
                cluster.createTopic(NewTopic.of("later", 1).replicatedBy(3));
                System.out.println("Writes paused for " + load.gaps().longestMillis() + " ms");
                eventually()
                        .untilAsserted(
                                () -> assertThat(slowDisks(cluster)).anyMatch(text -> text.contains("broker " + hung)));

                // This fails if leadership left only when the broker halted.
                cluster.machine(hung).repairDisk();
                cluster.awaitWhole();
                assertThat(leaders(cluster)).doesNotContain(hung);
                load.finish();
                assertThat(HistoryChecker.violations(load.history())).isEmpty();
            }
        }
    }

    /** Each vote then takes longer than the election timeout. */
    @Test
    void slowDisksElectALeader(@TempDir Path directory) throws Exception {
        try (ForkedCluster cluster =
                ForkedCluster.in(directory).onLoopback().onFaultyMachines().start()) {
            cluster.awaitLeadersInPlace();
            cluster.createTopic(NewTopic.of("t", 1).replicatedBy(3));
            int crashed = cluster.awaitLeader("t", 0);

            cluster.ids().forEach(broker -> cluster.machine(broker).delayFsyncs(Duration.ofSeconds(2)));
            cluster.kill(crashed);

            long start = System.nanoTime();
            eventually().until(() -> leaders(cluster).stream().allMatch(leader -> leader > 0 && leader != crashed));
            System.out.println("The elections took " + Duration.ofNanos(System.nanoTime() - start));
            try (MillraceClient client = Millrace.connect(cluster.bootstrap());
                    Producer producer = client.newProducer()) {
                assertThat(producer.send(ProducerRecord.of("t", new byte[1]))).succeedsWithin(RECOVERY);
            }
        }
    }
}
