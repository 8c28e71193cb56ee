package io.millrace.broker.tiered;

import static io.millrace.broker.tiered.StoredBackups.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.client.admin.Backups;
import io.millrace.client.admin.Restore;
import io.millrace.objects.fixture.FaultyStore;
import io.millrace.objects.format.Repository;
import io.millrace.testing.FullStage;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Damage in the object store is found by reading, is reported until it is gone, and is repaired from local records. */
@Timeout(240)
@FullStage
final class BackupVerificationTest {
    /** The middle of its pack is within this value. */
    private static final String LARGE =
            new Random(1).ints(2_000, 'a', 'z').mapToObj(Character::toString).collect(Collectors.joining());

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

    @Test
    void verifyNamesAChangedBitAndTheNextBackupsRepairIt() {
        try (BackedUpBroker broker = start("data")) {
            broker.send("orders", "first");
            Instant intact =
                    Objects.requireNonNull(broker.backups.create().newest()).time();
            FaultyStore.Rule corruption = store.faults.corrupt("/packs/");
            broker.send("orders", LARGE);
            broker.backups.create();
            corruption.end();

            assertThat(broker.backups.plan(Restore.cluster()).damage())
                    .as("a listing shows nothing")
                    .isEmpty();
            assertThat(broker.backups.verify().damage()).singleElement().satisfies(damage -> {
                assertThat(List.of(damage.topic(), damage.firstOffset(), damage.lastOffset()))
                        .isEqualTo(List.of("orders", 1L, 1L));
                assertThat(damage.cause()).contains(".pack fails its checksum");
            });
            assertThat(broker.backups.verify("", intact, progress -> {}).damage())
                    .isEmpty();
            assertThat(broker.broker.metric("millrace_backup_damaged")).isOne();
        }
        try (BackedUpBroker broker = start("data")) {
            await().untilAsserted(
                            () -> assertThat(broker.backups.status().error()).contains("is damaged", "offsets 1 to 1"));

            broker.backups.create();
            broker.backups.create();

            Restore.Plan repaired = broker.backups.verify();
            assertThat(repaired.damage()).isEmpty();
            assertThat(repaired.records()).isEqualTo(2);
            Backups.Status status = broker.backups.status();
            assertThat(status.error()).isEmpty();
            assertThat(status.verification())
                    .extracting("checkedBytes", "totalBytes", "damaged")
                    .containsExactly(repaired.bytes(), repaired.bytes(), false);

            Repository repository = store.repository(status.repository());
            repository.delete(repository.manifestKey(
                    store.newest(StoredBackups.status(broker.broker)).id()));
            assertThatThrownBy(broker.backups::verify).hasMessageContaining("The manifest of restore point");
        }
    }

    @Test
    void theClusterFindsAndRepairsDamageByItself() {
        try (BackedUpBroker broker = start("data", "backup.interval=100ms", "backup.verify-interval=200ms")) {
            FaultyStore.Rule corruption = store.faults.corrupt("/packs/");
            broker.send("orders", LARGE);
            await().until(() -> broker.broker.metric("millrace_backup_damaged") == 1);
            assertThatThrownBy(broker.backups::prune).hasMessageContaining("has damaged packs");

            corruption.end();

            await().until(() -> broker.broker.metric("millrace_backup_damaged") == 0);
            broker.restore(Restore.topic("orders", "copy"));
            assertThat(broker.read("copy")).containsExactly(LARGE);

            store.faults.fail(FaultyStore.Operation.GET, "/packs/");
            await().untilAsserted(() ->
                    assertThat(broker.backups.status().error()).startsWith("Verification of backups failed"));
        }
    }

    @Test
    void aCorruptedUploadReplacesNeitherARestorePointNorAnOffloadedBlock() {
        try (BackedUpBroker broker = start("data", "backup.interval=200ms")) {
            broker.send("orders", LARGE);
            broker.offload("orders");
            for (String folder : List.of("/snapshots/", "/manifests/")) {
                FaultyStore.Rule corruption = store.faults.corrupt(folder);
                assertThatThrownBy(() -> StoredBackups.backUp(broker.broker))
                        .hasMessageContainingAll(folder, "differs from what was uploaded");
                corruption.end();
            }

            FaultyStore.Rule corruption = store.faults.corrupt("/packs/");
            String former = broker.backups.create().repository();
            broker.backups.initRepository();
            await().until(() -> corruption.hits() > 1);

            Restore.Plan content = broker.backups.verify();
            assertThat(content.damage()).isEmpty();
            await().untilAsserted(() -> assertThat(broker.backups.status().dependencies())
                    .containsExactly(new Backups.Dependency(former, content.bytes(), true, true)));
            corruption.end();
            await().untilAsserted(() -> assertThat(broker.backups.status().dependencies())
                    .containsExactly(new Backups.Dependency(former, 0, true, true)));
            assertThat(broker.backups.prune().dependencies()).isEmpty();
            assertThat(broker.read("orders")).containsExactly(LARGE);
        }
    }
}
