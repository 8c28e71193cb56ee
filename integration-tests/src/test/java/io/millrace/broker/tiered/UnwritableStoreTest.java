package io.millrace.broker.tiered;

import static io.millrace.broker.tiered.StoredBackups.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.broker.access.Caller;
import io.millrace.client.admin.Backups;
import io.millrace.client.admin.Restore;
import io.millrace.objects.fixture.FaultyStore;
import io.millrace.objects.format.Repository;
import io.millrace.testing.FullStage;
import io.millrace.time.Time;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The ways out of an object store that is read-only or full. */
@FullStage
@Timeout(240)
final class UnwritableStoreTest {
    @TempDir
    Path directory;

    private StoredBackups store;

    @BeforeEach
    void createStore() {
        store = new StoredBackups(directory.resolve("store"));
    }

    private BackedUpBroker start(String name, String... settings) {
        return new BackedUpBroker(store, directory.resolve(name), settings);
    }

    private String loseCluster() {
        try (BackedUpBroker lost = start("lost")) {
            lost.send("orders", "a", "b");
            return lost.backups.create().repository();
        }
    }

    @Test
    void aClusterIsRestoredFromAReadOnlyStoreAndLocksItOnceItCan() {
        String source = loseCluster();
        FaultyStore.Rule readOnly = store.faults.readOnly();
        try (BackedUpBroker broker = start("new")) {
            await().until(() -> broker.backups.status().error().contains("denial"));
            assertThat(broker.backups.verify().records()).isEqualTo(2);

            assertThat(broker.restore(Restore.cluster()).warnings())
                    .singleElement()
                    .asString()
                    .contains("cannot write to the object store");

            assertThat(broker.read("orders")).containsExactly("a", "b");
            await().untilAsserted(() -> assertThat(broker.backups.status().dependencies())
                    .containsExactly(new Backups.Dependency(source, -1, false, true)));
            readOnly.end();
            broker.backups.create();
            await().until(() -> store.repository(source).lockIds().size() == 1);
        }
    }

    private BackedUpBroker startWithSource(StoredBackups own, String name) {
        return new BackedUpBroker(
                List.of(own, store),
                directory.resolve(name),
                Time.system(),
                "object-store.source-url=" + store.root,
                "backup.interval=200ms");
    }

    /** Waits for the copy, and then reads the records without the source. */
    private void assertIndependent(BackedUpBroker broker, String source, String... values) {
        await().untilAsserted(() -> assertThat(broker.backups.status().dependencies())
                .containsExactly(new Backups.Dependency(source, 0, false, true)));
        assertThat(broker.backups.prune().dependencies()).isEmpty();
        store.faults.outage();
        assertThat(broker.backups.verify().damage()).isEmpty();
        assertThat(broker.read("orders")).containsExactly(values);
    }

    @Test
    void aDrillReadsFromTheSourceUrlAndWritesToItsOwn() {
        String source = loseCluster();
        store.faults.readOnly();
        try (BackedUpBroker broker = startWithSource(new StoredBackups(directory.resolve("own")), "drill")) {
            RestoreClusterTest.awaitActive(broker.client);

            broker.restore(Restore.cluster());

            assertIndependent(broker, source, "a", "b");
        }
    }

    @Test
    void aClusterLeavesAFullStoreWithItsOffloadedRecords() {
        String former;
        try (BackedUpBroker broker = start("data", "backup.interval=200ms")) {
            broker.send("orders", "a");
            broker.offload("orders");
            former = broker.backups.status().repository();
        }
        store.faults.fullWhile(() -> true);
        try (BackedUpBroker broker = startWithSource(new StoredBackups(directory.resolve("own")), "data")) {
            await().until(() -> broker.backups.status().error().contains("millrace backup init"));

            assertThat(broker.backups.initRepository().dependencies())
                    .extracting(Backups.Dependency::repository)
                    .containsExactly(former);

            assertIndependent(broker, former, "a");
        }
    }

    @Test
    void pruneFreesAStoreThatAcceptsNoWrite() {
        try (BackedUpBroker broker = start("data")) {
            for (String topic : List.of("deleted", "trimmed", "kept")) {
                broker.send(topic, topic + "-record");
                broker.backups.create();
            }
            String id = broker.backups.status().repository();
            // This pack is in use, but no restore point names it.
            FaultyStore.Rule failing = store.faults.fail(FaultyStore.Operation.PUT, "/manifests/");
            broker.send("kept", "late-record");
            assertThatThrownBy(() -> StoredBackups.backUp(broker.broker)).hasMessageContaining("/manifests/");
            broker.send("deleted", "deleted-late");
            assertThatThrownBy(() -> prune(broker)).hasMessageContaining("/manifests/");
            assertThat(store.repository(id).manifests(0))
                    .as("only a full store is pruned without a backup")
                    .hasSize(3);
            failing.end();
            store.faults.fullWhile(() -> Stream.of("deleted-record", "deleted-late", "trimmed-record")
                    .anyMatch(text -> store.hasInPacks(id, text)));
            broker.send("trimmed", "backlog");

            assertThatThrownBy(() -> prune(broker))
                    .hasMessageContaining("still full")
                    .hasMessageNotContaining("are kept");
            assertThat(broker.backups.verify().records()).isEqualTo(3);

            broker.client.admin().deleteTopic("deleted");
            broker.client.admin().trimTopic("trimmed", Map.of(0, 1L));
            assertThat(broker.backups.prune().error()).isEmpty();

            assertThat(broker.backups.verify().damage()).isEmpty();
            assertThat(store.records(StoredBackups.status(broker.broker)))
                    .contains("kept-record", "late-record", "backlog");
        }
    }

    @Test
    void pruneReportsThatDamageKeepsTheEarlierRestorePoints() {
        try (BackedUpBroker broker = start("data")) {
            broker.send("orders", "a");
            broker.backups.create();
            broker.send("orders", "b");
            Repository repository = store.repository(broker.backups.create().repository());
            store.faults.fullWhile(() -> true);
            repository.packs().toList().forEach(pack -> repository.delete(pack.key()));

            assertThatThrownBy(() -> prune(broker))
                    .hasMessageContainingAll("still full", "Earlier restore points are kept");
            assertThat(repository.manifests(0)).hasSize(2);
        }
    }

    /** Unlike the client, this does not retry. */
    private static void prune(BackedUpBroker broker) {
        broker.broker.broker.tieredStorage().prune(Caller.BROKER);
    }
}
