package io.millrace.it.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.config.Machine;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.broker.fixture.TestCluster;
import io.millrace.testing.FullStage;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The machine determines the shards of a new cluster only. */
@FullStage
class MachineSizesTest {
    private static final Machine SMALL = Machine.of(1, 256L << 20);
    private static final Machine MEDIUM = Machine.of(8, 1L << 30);
    private static final Machine LARGE = Machine.of(64, 4L << 30);

    @TempDir
    Path directory;

    @Test
    void aBrokerKeepsItsShardsOnAnotherMachine() {
        for (Machine machine : List.of(MEDIUM, LARGE, SMALL)) {
            try (TestBroker broker = TestBroker.startOn(machine, directory)) {
                broker.createTopic("cores-" + machine.cores(), 4);
                assertThat(dataShards(broker)).isEqualTo(2);
            }
        }
    }

    @Test
    void brokersOfDifferentSizesFormRestartAndJoinWithOneNumberOfShards() {
        try (TestCluster cluster = TestCluster.of(directory, 3)) {
            TestBroker.init(cluster.directory(1));
            List.of(start(cluster, 1, LARGE), start(cluster, 2, MEDIUM), start(cluster, 3, LARGE))
                    .forEach(started -> cluster.adopt(started.join()));
            cluster.awaitReady();

            cluster.stop(2);
            cluster.adopt(start(cluster, 2, LARGE).join());
            cluster.awaitNoProblems(1, Duration.ofSeconds(60));
            cluster.join(4);
            cluster.awaitReady();

            assertThat(cluster.brokers()).map(MachineSizesTest::dataShards).containsExactly(6, 6, 6, 6);
        }
    }

    private static CompletableFuture<TestBroker> start(TestCluster cluster, int id, Machine machine) {
        String[] settings = cluster.settings(id, "storage.shards=auto");
        return CompletableFuture.supplyAsync(
                        () -> TestBroker.startOn(machine, cluster.directory(id), settings),
                        task -> new Thread(task).start())
                .orTimeout(120, TimeUnit.SECONDS);
    }

    private static int dataShards(TestBroker broker) {
        return broker.broker.core().partitions().image().dataShards();
    }
}
