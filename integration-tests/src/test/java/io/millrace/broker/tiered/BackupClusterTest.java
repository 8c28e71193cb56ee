package io.millrace.broker.tiered;

import static io.millrace.broker.tiered.StoredBackups.await;
import static io.millrace.broker.tiered.StoredBackups.backUp;
import static io.millrace.broker.tiered.StoredBackups.publish;
import static io.millrace.broker.tiered.StoredBackups.status;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.fixture.Failures;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.broker.fixture.TestCluster;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.objects.fixture.FaultyStore;
import io.millrace.testing.FullStage;
import io.millrace.v1.BackupStatus;
import io.millrace.v1.TopicDescription;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The backups of three brokers. */
@FullStage
final class BackupClusterTest {
    @TempDir
    Path directory;

    private StoredBackups store;

    @BeforeEach
    void createStore() {
        store = new StoredBackups(directory.resolve("store"));
    }

    private static int metadataLeader(TestCluster cluster) {
        return cluster.describe(1).getShardsList().stream()
                .filter(shard -> shard.getId() == 0)
                .findFirst()
                .orElseThrow()
                .getLeader();
    }

    private static void publishAtLeader(TestCluster cluster, String value) {
        await().ignoreExceptionsMatching(Failures::isRetriable).untilAsserted(() -> {
            TestBroker any = cluster.brokers().iterator().next();
            var topic = TopicDescription.newBuilder().setName("orders").build();
            publish(cluster.broker(cluster.leader(any.id(), topic, 0)), "orders", "key", value);
        });
    }

    private void awaitBackedUp(TestBroker broker, String... values) {
        await().ignoreExceptionsMatching(Failures::isRetriable).untilAsserted(() -> {
            BackupStatus status = status(broker);
            assertThat(status.hasNewest()).as("a restore point exists").isTrue();
            assertThat(store.records(status)).contains(values);
        });
    }

    @Test
    void aNewBrokerHasItsStoreAsSoonAsItIsAMember() {
        try (TestCluster cluster = TestCluster.start(directory, 1, "object-store.url=" + store.root)) {
            CompletableFuture<TestBroker> joined = CompletableFuture.supplyAsync(() -> cluster.join(2));
            ClusterImage first = await().atMost(Duration.ofSeconds(60))
                    .pollInterval(Duration.ofNanos(1))
                    .until(
                            cluster.broker(1).broker.core().metadata()::image,
                            image -> image.brokers().containsKey(2));
            joined.join();

            assertThat(first.backups().urls()).containsKey(2);
        }
    }

    @Test
    void backupsWaitUntilAllBrokersShareTheStoreAndOutlastTheirCoordinator() {
        StoredBackups unshared = new StoredBackups(directory.resolve("unshared"));
        try (TestCluster cluster =
                TestCluster.of(directory, 3, "object-store.url=" + store.root, "backup.interval=500ms")) {
            // Broker 2 sees another directory under the same path. The store is down until all have registered.
            FaultyStore.Rule outage = store.faults.outage();
            FaultyStore.Rule otherOutage = unshared.faults.outage();
            cluster.openStoresWith(
                    any -> Thread.currentThread().getName().equals("start-2") ? unshared.faults : store.faults);
            cluster.startAll();
            cluster.awaitReady();
            await().until(() -> cluster.brokers().stream()
                    .allMatch(one -> one.broker
                                    .core()
                                    .metadata()
                                    .image()
                                    .backups()
                                    .urls()
                                    .size()
                            == 3));
            outage.end();
            otherOutage.end();
            await().until(() -> status(cluster.broker(1)).getError().contains("cannot read the new repository"));
            assertThat(status(cluster.broker(1)).getState()).isEqualTo(BackupStatus.State.WAITING);

            cluster.openStoresWith(any -> store.faults);
            cluster.stop(2);
            cluster.start(2, "object-store.url=");
            await().ignoreExceptionsMatching(Failures::isRetriable)
                    .until(() -> status(cluster.broker(1)).getError().contains("broker 2 has registered no"));

            cluster.stop(2);
            cluster.start(2);
            cluster.awaitReady();
            cluster.broker(1).createTopic("orders", 1);
            publishAtLeader(cluster, "before-the-failover");
            awaitBackedUp(cluster.broker(3), "before-the-failover");

            cluster.stop(await().until(() -> metadataLeader(cluster), leader -> leader > 0));
            publishAtLeader(cluster, "after-the-failover");
            for (TestBroker broker : cluster.brokers()) {
                awaitBackedUp(broker, "before-the-failover", "after-the-failover");
            }
            await().ignoreExceptionsMatching(Failures::isRetriable)
                    .until(() -> backUp(cluster.brokers().iterator().next()).getState() == BackupStatus.State.ACTIVE);
        }
    }
}
