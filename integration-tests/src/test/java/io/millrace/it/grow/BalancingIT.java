package io.millrace.it.grow;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.fixture.TestCluster;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.client.Admin;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.MillraceException;
import io.millrace.client.NewTopic;
import io.millrace.client.admin.BalanceDescription;
import io.millrace.client.admin.ClusterDescription;
import io.millrace.it.check.HistoryChecker;
import io.millrace.it.cluster.CliTool;
import io.millrace.it.load.Workload;
import io.millrace.testing.Nightly;
import io.millrace.testing.TestSize;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Under load, shards and partitions follow the brokers without a command. */
@Nightly
final class BalancingIT {
    private static final int PARTITIONS = 24;
    private static final int RECORDS_PER_SECOND = 72;

    /** Below 1 MB/s, the balancer tolerates more imbalance. */
    private static final int BYTES_PER_SECOND = 1_200_000;

    private static final Duration LONG = Duration.ofMinutes(10);

    /** The large size outlasts the twelve balance delays for which a moved partition stays in place anyway. */
    private static final Duration REST = Duration.ofSeconds(TestSize.of(20, 140));

    /** The tests must not depend on the free space of this machine. */
    private static final String ANY_DISK = "cluster.balance-disk-percent=100";

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path directory;

    private interface Scenario {
        void run(TestCluster cluster, Admin admin) throws IOException;
    }

    /** Runs a scenario that begins with three brokers, and then checks the clients' history and the replicas. */
    private void underLoad(String delay, int valueBytes, Scenario scenario) throws IOException {
        try (TestCluster cluster =
                TestCluster.start(directory, 3, "cluster.balance-delay=" + delay, ANY_DISK, "cluster.copy-rate=1GiB")) {
            String bootstrap = "127.0.0.1:" + cluster.broker(1).broker.grpcPort();
            try (MillraceClient client = Millrace.connect(bootstrap);
                    Workload load = new Workload(
                            bootstrap,
                            "load",
                            new Workload.Size(1, 1, PARTITIONS, PARTITIONS, RECORDS_PER_SECOND, valueBytes))) {
                await("the topic exists")
                        .untilAsserted(() -> client.admin().createTopicIfAbsent(NewTopic.of("load", PARTITIONS)));
                load.start();
                scenario.run(cluster, client.admin());
                load.awaitProgress(LONG);
                load.finish();
                assertThat(HistoryChecker.violations(load.history())).isEmpty();
                CliTool.Run verify = CliTool.in(directory, bootstrap).run("verify", "--deep");
                assertThat(verify.exitCode()).as("%s", verify).isZero();
            }
        }
    }

    /** The broker leaves while its shard is still being filled. */
    @Test
    @Timeout(600)
    void aFourthBrokerGetsAShardThatIsRemovedWithIt() throws IOException {
        underLoad("5s", 100, (cluster, admin) -> {
            cluster.join(4);
            await("a fourth shard has partitions and slots")
                    .untilAsserted(() -> assertThat(admin.balancing().describe().shards())
                            .hasSize(4)
                            .allMatch(shard -> shard.partitions() > 0 && shard.slots() > 0));
            remove(cluster, admin, List.of(4));
            await("three shards remain").until(() -> image(cluster).dataShards() == 3);
        });
    }

    @Test
    @Timeout(1800)
    void threeBrokersBecomeSixThreeAndSixAgain() throws IOException {
        List<Integer> added = List.of(4, 5, 6);
        underLoad("10s", BYTES_PER_SECOND / RECORDS_PER_SECOND, (cluster, admin) -> {
            added.forEach(cluster::join);
            awaitEven(admin, 6);
            remove(cluster, admin, added);
            awaitEven(admin, 3);

            for (int id : List.of(5, 6)) {
                Files.move(cluster.directory(id), directory.resolve("old-disk-" + id));
            }
            added.forEach(id -> await("broker " + id + " is readmitted").untilAsserted(() -> admin.addBroker(id)));
            cluster.startAll();
            awaitEven(admin, 6);

            List<?> before = placement(cluster);
            await("nothing moves")
                    .during(REST)
                    .atMost(REST.plusSeconds(30))
                    .failFast(() -> assertThat(placement(cluster)).isEqualTo(before))
                    .until(() -> image(cluster).layout().reassignments().isEmpty());
        });
    }

    private static ConditionFactory await(String what) {
        return Awaitility.await(what)
                .atMost(LONG)
                .pollInterval(Duration.ofSeconds(1))
                .ignoreExceptionsInstanceOf(MillraceException.class);
    }

    private static ClusterImage image(TestCluster cluster) {
        return cluster.broker(1).broker.core().metadata().image();
    }

    /** Returns where the replicas, slots and partitions are. */
    private static List<?> placement(TestCluster cluster) {
        ClusterImage image = image(cluster);
        return List.of(
                image.shards(), image.slots(), image.topics().all().get(0).partitions());
    }

    private static void remove(TestCluster cluster, Admin admin, List<Integer> brokers) {
        brokers.forEach(id -> await("broker " + id + " is draining").untilAsserted(() -> admin.drainBroker(id)));
        brokers.forEach(id -> await("broker " + id + " is removed").untilAsserted(() -> admin.removeBroker(id)));
        brokers.forEach(cluster::stop);
    }

    private static BalanceDescription awaitRest(Admin admin, int shards) {
        return await("the balancer rests with " + shards + " shards")
                .until(
                        () -> admin.balancing().describe(),
                        balance -> balance.shards().size() == shards
                                && !balance.working()
                                && balance.waits().stream().noneMatch(wait -> wait.contains("uneven")));
    }

    /** Waits until each broker leads one data shard, and the loads are within 25 % of their mean. */
    private static void awaitEven(Admin admin, int brokers) {
        long start = System.nanoTime();
        await(brokers + " even shards").untilAsserted(() -> {
            List<Long> loads = awaitRest(admin, brokers).shards().stream()
                    .map(shard -> Math.round(100 * shard.load()))
                    .toList();
            assertThat(loads).allMatch(load -> Math.abs(load - 100) <= 25);
            ClusterDescription cluster = admin.describeCluster();
            assertThat(cluster.moves()).isEmpty();
            assertThat(cluster.shards().stream().skip(1).map(ClusterDescription.Shard::leader))
                    .doesNotHaveDuplicates()
                    .doesNotContain(-1);
            System.out.println("scale: " + brokers + " brokers lead one shard each after "
                    + TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - start) + " s; loads in % of the mean: "
                    + loads);
        });
    }
}
