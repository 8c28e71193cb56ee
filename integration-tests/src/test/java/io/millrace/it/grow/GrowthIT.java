package io.millrace.it.grow;

import static io.millrace.it.grow.OperatedCluster.LONG;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.fixture.Failures;
import io.millrace.client.MillraceClient;
import io.millrace.client.MillraceException;
import io.millrace.client.PartitionDescription;
import io.millrace.it.cluster.ForkedCluster;
import io.millrace.it.load.Workload;
import io.millrace.testing.Nightly;
import io.millrace.testing.Release;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Clusters grow under load. One begins with the data of a release that could not move partitions. */
@Nightly
@Timeout(2400)
final class GrowthIT {
    private static final String STANDALONE = "From a standalone broker to three";
    private static final String REPLICAS = "Change the number of replicas";
    private static final String REMEDY = "millrace topic alter --all --balance on";
    private static final int PARTITIONS = 12;

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path directory;

    @Test
    void aReleasedStandaloneBrokerGrowsAndShrinksAsThePageSays() throws IOException {
        try (OperatedCluster cluster = new OperatedCluster(directory, 5)) {
            ForkedCluster brokers = cluster.brokers;
            writeWithTheRelease(cluster);
            becomeThree(cluster);
            // 0.5 MB/s, because each step copies all that was written during the earlier ones.
            try (Workload load = cluster.startLoad(PARTITIONS, 50, 10_000)) {
                cluster.follow(STANDALONE, 1);
                brokers.kill(1);
                brokers.wipe(1);
                assertNothingIsMissing(cluster);
                cluster.installCertificate(1);
                brokers.restart(1);
                cluster.awaitShards(3, 3);

                assertThat(shardsOfLoad(brokers)).containsOnly(1);
                Awaitility.await()
                        .atMost(LONG)
                        .untilAsserted(() -> assertThat(
                                        cluster.attempt("", "cluster status").out())
                                .contains("letters", REMEDY));
                cluster.follow(STANDALONE, 2);
                Awaitility.await("partitions move")
                        .atMost(LONG)
                        .pollInterval(Duration.ofSeconds(1))
                        .ignoreExceptionsMatching(Failures::isRetriable)
                        .until(() -> shardsOfLoad(brokers).size() > 1);

                becomeFiveAndLoseTwo(cluster, load);
                removeOneAndAddItAgain(cluster);
                assertNothingIsMissing(cluster);
                assertThat(cluster.run("consume letters --group readers")).containsExactly("c");
                cluster.verify(load);
            }
        }
    }

    private static void writeWithTheRelease(OperatedCluster cluster) {
        cluster.brokers.install(1, Release.V0_2.lib());
        cluster.brokers.join();
        cluster.createUser();
        cluster.run("topic create load --partitions " + PARTITIONS);
        cluster.run("topic create letters --partitions 1");
        cluster.run("queue create jobs --topic letters");
        assertThat(cluster.attempt("a\nb\nc\n", "produce letters - --format lines")
                        .exitCode())
                .isZero();
        assertThat(cluster.run("consume letters --group readers --max 2")).containsExactly("a", "b");
        cluster.run("work jobs --exec true --max 1");
        cluster.brokers.stop(1);
        cluster.brokers.install(1, null);
    }

    /** Repeats its reads, because they may fall into an election. */
    private static void assertNothingIsMissing(OperatedCluster cluster) {
        try (MillraceClient client = cluster.connect()) {
            Awaitility.await()
                    .atMost(Duration.ofMinutes(2))
                    .ignoreExceptionsInstanceOf(MillraceException.class)
                    .untilAsserted(() -> {
                        assertThat(cluster.run("consume letters --from start")).containsExactly("a", "b", "c");
                        assertThat(client.admin().positions("readers", "letters"))
                                .singleElement()
                                .matches(one -> one.position() == 2);
                        assertThat(client.queues().describe("jobs").partitions())
                                .singleElement()
                                .matches(one -> one.acked() == 1 && one.logEnd() == 3);
                    });
        }
    }

    private static void becomeThree(OperatedCluster cluster) throws IOException {
        ForkedCluster brokers = cluster.brokers;
        brokers.configure("cluster.balance-delay=10s", "cluster.balance-disk-percent=100", "cluster.copy-rate=1GiB");
        brokers.useSeeds(3);
        brokers.restart(1);
        assertThat(brokers.awaitEnd(1, LONG)).isEqualTo(5);
        assertThat(brokers.logTail(1)).contains("Start it once without cluster.seeds");

        brokers.useSeeds(0);
        brokers.restart(1);
        brokers.awaitHealthy();
        assertThat(cluster.attempt("", "cluster finalize").err()).contains("letters", REMEDY);
        assertThat(cluster.attempt("", "doctor --data " + brokers.data(1)).out())
                .contains("letters", REMEDY);
        brokers.stop(1);
        brokers.useSeeds(3);
        brokers.restart(1);
        brokers.join();
        brokers.join();
        brokers.awaitHealthy();
    }

    private static Set<Integer> shardsOfLoad(ForkedCluster brokers) {
        return brokers.admin().describeTopic("load").partitions().stream()
                .map(PartitionDescription::shard)
                .collect(Collectors.toSet());
    }

    private static void becomeFiveAndLoseTwo(OperatedCluster cluster, Workload load) throws IOException {
        ForkedCluster brokers = cluster.brokers;
        assertThat(cluster.attempt("", "cluster replication 5").err()).contains("Start more brokers");
        brokers.join();
        brokers.join();
        brokers.awaitHealthy();
        cluster.follow("Add brokers", 1);
        cluster.run("cluster balance");
        cluster.follow(REPLICAS, 1);
        cluster.awaitShards(5, 5);

        brokers.kill(1);
        brokers.kill(2);
        load.awaitProgress(LONG);
        assertNothingIsMissing(cluster);
        brokers.repair();
        cluster.awaitShards(5, 5);
    }

    private static void removeOneAndAddItAgain(OperatedCluster cluster) throws IOException {
        cluster.follow(REPLICAS, 2);
        cluster.follow("Remove brokers", 1);
        assertThat(cluster.brokers.awaitEnd(5, LONG)).isEqualTo(5);
        cluster.awaitShards(4, 3);
        cluster.follow("Add a removed broker again", 1);
        cluster.brokers.restart(5);
        cluster.awaitShards(5, 3);
    }

    /** Many small batches fill the segments of the Raft log, so that it is purged during the copy. */
    @Test
    void aShardOfTwentyTimesTheRetainedBytesGetsReplicasUnderWrites() throws IOException {
        long retained = 8 << 20;
        try (OperatedCluster cluster = new OperatedCluster(directory, 3)) {
            ForkedCluster brokers = cluster.brokers;
            brokers.configure("cluster.retained-bytes=" + retained, "cluster.copy-rate=8MiB");
            brokers.useSeeds(1);
            brokers.join();
            cluster.createUser();
            cluster.run("cluster balance off");
            cluster.run("topic create load --partitions 200");
            try (Workload load = cluster.startLoad(200, 2_000, 1_000)) {
                Awaitility.await("the shard is large")
                        .atMost(LONG)
                        .pollInterval(Duration.ofSeconds(1))
                        .ignoreExceptionsMatching(Failures.retriableOr(NoSuchFileException.class))
                        .until(() -> stored(brokers) > 20 * retained && isPurged(brokers));
                brokers.join();
                brokers.join();
                brokers.awaitHealthy();
                Awaitility.await("the copies have begun")
                        .atMost(LONG)
                        .until(() -> Files.exists(brokers.data(2).resolve("shards/1")));
                assertThat(cluster.run("cluster replication 3"))
                        .anyMatch(line -> line.contains("1: copy to brokers 2, 3"));
                cluster.awaitShards(1, 3);

                assertCopiedOnce(brokers, 2, 20 * retained);
                assertCopiedOnce(brokers, 3, 20 * retained);
                cluster.verify(load);
            }
        }
    }

    private static long stored(ForkedCluster brokers) {
        return brokers.admin().balancing().describe().shards().stream()
                .limit(1)
                .mapToLong(shard -> shard.bytes())
                .sum();
    }

    private static boolean isPurged(ForkedCluster brokers) throws IOException {
        try (Stream<Path> files = Files.walk(brokers.data(1).resolve("shards/1/raft"))) {
            return files.noneMatch(file -> file.getFileName().toString().matches("log_(0-.*|inprogress_0)"));
        }
    }

    private static void assertCopiedOnce(ForkedCluster brokers, int id, long minBytes) throws IOException {
        String log = Files.readString(brokers.log(id));
        List<MatchResult> copies = Pattern.compile("Installed a copy of shard 1 .*: (\\d+) bytes, of which (\\d+) .*")
                .matcher(log)
                .results()
                .toList();
        assertThat(copies).hasSize(1);
        long size = Long.parseLong(copies.get(0).group(1));
        assertThat(Long.parseLong(copies.get(0).group(2))).isBetween(minBytes, size * 13 / 10);
        assertThat(log).contains("during the last pass");
    }
}
