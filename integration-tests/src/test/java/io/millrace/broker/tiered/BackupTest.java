package io.millrace.broker.tiered;

import static io.millrace.broker.tiered.StoredBackups.await;
import static io.millrace.broker.tiered.StoredBackups.backUp;
import static io.millrace.broker.tiered.StoredBackups.publish;
import static io.millrace.broker.tiered.StoredBackups.status;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.millrace.broker.access.Caller;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.error.FaultException;
import io.millrace.objects.fixture.FaultyStore;
import io.millrace.objects.fixture.FaultyStore.Operation;
import io.millrace.objects.format.Manifest;
import io.millrace.testing.FullStage;
import io.millrace.v1.BackupStatus;
import io.millrace.v1.CreateTopicRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The backups of a standalone broker. */
@FullStage
final class BackupTest {
    @TempDir
    Path directory;

    private StoredBackups store;

    @BeforeEach
    void createStore() {
        store = new StoredBackups(directory.resolve("store"));
    }

    private TestBroker start(String... settings) {
        return store.start(directory.resolve("data"), settings);
    }

    @Test
    void aRestorePointHasAllRecordsAndUploadsEachOnce() {
        BackupStatus second;
        try (TestBroker broker = start("storage.shards=2")) {
            broker.createTopic("orders", 8);
            broker.admin()
                    .createTopic(CreateTopicRequest.newBuilder()
                            .setName("scratch")
                            .putConfig("backup", "off")
                            .build());
            for (int i = 0; i < 20; i++) {
                publish(broker, "orders", "key-" + i, "order-" + i);
            }
            publish(broker, "scratch", "key", "not-backed-up");
            BackupStatus first = backUp(broker);
            publish(broker, "orders", "key", "one-more");
            second = backUp(broker);

            assertThat(store.blocks(first).stream()
                            .mapToInt(block -> block.getRecords())
                            .sum())
                    .isEqualTo(20);
            assertThat(store.records(first)).doesNotContain("one-more", "not-backed-up");
            assertThat(store.records(second)).contains("order-0", "order-19", "one-more");
            assertThat(store.repository(second.getRepository()).packs()).hasSize(3);
            Manifest before = store.newest(first);
            Manifest after = store.newest(second);
            assertThat(after.metadata()).isEqualTo(before.metadata());
            assertThat(after.shards().get(0).full())
                    .isEqualTo(before.shards().get(0).full());
            assertThat(second.getOldest()).isEqualTo(first.getNewest());
        }

        try (TestBroker broker = start("storage.shards=2")) {
            await().until(() -> status(broker).getNewest().equals(second.getNewest()));
            BackupStatus third = backUp(broker);

            assertThat(store.records(third)).isEqualTo(store.records(second));
            assertThat(store.newest(third).shards()).allSatisfy(shard -> {
                // If only the other shard missed the instant, the full snapshot is that of an earlier attempt.
                long full = shard.full().get(0).id().number();
                boolean isOfLastAttempt = full == third.getNewest().getNumber();
                assertThat(full).isGreaterThan(second.getNewest().getNumber());
                assertThat(shard.differential().isEmpty()).isEqualTo(isOfLastAttempt);
            });
        }
    }

    @Test
    void backupsFollowChangesAndAnIdleIntervalSendsNoRequest() {
        try (TestBroker broker = start("backup.interval=100ms")) {
            await().until(() -> status(broker).getState() == BackupStatus.State.ACTIVE);
            awaitIdleChecks(broker);
            assertThat(status(broker).hasNewest()).as("no topic yet").isFalse();

            broker.createTopic("orders", 1);
            publish(broker, "orders", "key", "first-order");
            await().until(() ->
                    status(broker).hasNewest() && store.records(status(broker)).contains("first-order"));

            await().untilAsserted(() -> {
                long requests = store.requests();
                awaitIdleChecks(broker);
                assertThat(store.requests()).isEqualTo(requests);
            });
            assertThat(broker.metrics())
                    .contains(
                            "millrace_backup_lag_seconds ",
                            "millrace_backup_write_delay_seconds_count",
                            "millrace_object_store_requests_total{operation=\"put\",result=\"ok\"}");
        }
    }

    /** Waits until the coordinator has twice found that the newest restore point is current, or has taken one. */
    private static void awaitIdleChecks(TestBroker broker) {
        for (int i = 0; i < 2; i++) {
            long now = System.currentTimeMillis();
            await().until(() -> System.currentTimeMillis() - status(broker).getLagMillis() > now);
        }
    }

    @Test
    void aStoreThatFailsOrHangsDelaysNoWriteAndLosesNoRecord() {
        try (TestBroker broker = start()) {
            broker.createTopic("orders", 1);
            BackupStatus before = backUp(broker);
            publish(broker, "orders", "key", "during-the-outage");

            for (String folder : new String[] {"/packs/", "/snapshots/", "/manifests/"}) {
                FaultyStore.Rule failing = store.faults.fail(Operation.PUT, folder);
                assertThatExceptionOfType(FaultException.class)
                        .isThrownBy(() -> backUp(broker))
                        .withMessageContaining(folder);
                assertThat(status(broker).getError()).contains(folder);
                assertThat(status(broker).getNewest()).isEqualTo(before.getNewest());
                failing.end();
            }
            assertThat(broker.metric("millrace_backup_failing")).isEqualTo(1);

            publish(broker, "orders", "key", "before-the-snapshot");
            FaultyStore.Rule hanging = store.faults.hold(Operation.PUT, "/packs/");
            CompletableFuture<BackupStatus> backup =
                    CompletableFuture.supplyAsync(() -> backUp(broker), task -> new Thread(task).start());
            await().until(() -> hanging.hits() > 0);
            assertThat(status(broker).getBacklogBytes()).isPositive();
            publish(broker, "orders", "key", "after-the-snapshot");
            hanging.end();

            BackupStatus after = backup.orTimeout(90, TimeUnit.SECONDS).join();
            assertThat(after.getError()).isEmpty();
            assertThat(store.records(after)).contains("during-the-outage", "before-the-snapshot");
            assertThat(store.records(backUp(broker))).contains("after-the-snapshot");
        }
    }

    @Test
    void smallBlocksAreMerged() {
        try (TestBroker broker = start()) {
            broker.createTopic("orders", 1);
            for (int i = 0; i < 17; i++) {
                publish(broker, "orders", "key", "order-" + i + ".");
                backUp(broker);
            }
            BackupStatus merged = backUp(broker);

            assertThat(store.blocks(merged)).map(block -> block.getRecords()).containsExactly(16, 1);
            assertThat(store.records(merged)).contains("order-0.", "order-15.", "order-16.");
        }
    }

    @Test
    void aMissingDirectoryIsReportedAndAnUnmountedOneGetsNoObject() throws IOException {
        Files.delete(store.root);
        try (TestBroker broker = start()) {
            await().until(() -> status(broker).getError().contains(store.root.toString()));
            assertThat(status(broker).getState()).isEqualTo(BackupStatus.State.WAITING);

            Files.createDirectory(store.root);
            broker.createTopic("orders", 1);
            backUp(broker);
            Files.move(store.root, directory.resolve("unmounted"));
            Files.createDirectory(store.root);
            publish(broker, "orders", "key", "value");

            assertThatExceptionOfType(FaultException.class)
                    .isThrownBy(() -> backUp(broker))
                    .withMessageContaining("mounted");
            assertThat(store.root).isEmptyDirectory();
        }
    }

    @Test
    void withoutAStoreTheCommandsNameTheSettingAndOnlyAdministratorsRunThem() {
        try (TestBroker broker = TestBroker.start(directory.resolve("data"))) {
            assertThat(status(broker).getState()).isEqualTo(BackupStatus.State.OFF);
            assertThatExceptionOfType(FaultException.class)
                    .isThrownBy(() -> backUp(broker))
                    .withMessageContaining("object-store.url");
            assertThatExceptionOfType(FaultException.class)
                    .isThrownBy(() -> broker.broker.tieredStorage().prune(Caller.UNKNOWN))
                    .withMessageContaining("Only administrators");
            assertThat(broker.metrics()).doesNotContain("millrace_backup");
        }
    }
}
