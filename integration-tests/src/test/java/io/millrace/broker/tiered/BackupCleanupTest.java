package io.millrace.broker.tiered;

import static io.millrace.broker.tiered.StoredBackups.await;
import static io.millrace.broker.tiered.StoredBackups.backUp;
import static io.millrace.broker.tiered.StoredBackups.publish;
import static io.millrace.broker.tiered.StoredBackups.status;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import com.google.protobuf.ByteString;
import io.millrace.broker.access.Caller;
import io.millrace.broker.fixture.Failures;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.error.FaultException;
import io.millrace.objects.fixture.FaultyStore;
import io.millrace.objects.fixture.FaultyStore.Operation;
import io.millrace.objects.format.Lock;
import io.millrace.objects.format.Manifest;
import io.millrace.objects.format.ObjectId;
import io.millrace.objects.format.Repository;
import io.millrace.objects.store.ObjectStoreException;
import io.millrace.testing.FullStage;
import io.millrace.v1.BackupStatus;
import io.millrace.v1.CreateTopicRequest;
import io.millrace.v1.DeleteTopicRequest;
import io.millrace.v1.EraseRecordsRequest;
import io.millrace.v1.RepositoryLock;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HexFormat;
import java.util.NoSuchElementException;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What leaves the object store, and what must stay. */
@FullStage
final class BackupCleanupTest {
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

    private static BackupStatus prune(TestBroker broker) {
        return broker.broker.tieredStorage().prune(Caller.BROKER);
    }

    private static void delete(TestBroker broker, String topic) {
        broker.admin()
                .deleteTopic(DeleteTopicRequest.newBuilder().setName(topic).build());
    }

    @Test
    void deletedRecordsLeaveAfterTheRetentionAlsoFromAPackThatIsPartlyLive() {
        try (TestBroker broker = start("backup.interval=200ms", "backup.retention=1s")) {
            broker.createTopic("kept", 1);
            broker.createTopic("deleted", 1);
            // Uploads fail for a while, so that one pack gets both records.
            FaultyStore.Rule paused = store.faults.fail(Operation.PUT, "/packs/");
            publish(broker, "kept", "key", "kept-record");
            byte[] noise = new byte[50_000];
            new Random(1).nextBytes(noise);
            publish(broker, "deleted", "deleted-record", HexFormat.of().formatHex(noise));
            assertThatExceptionOfType(FaultException.class).isThrownBy(() -> backUp(broker));
            paused.end();
            String repository = backUp(broker).getRepository();
            assertThat(store.repository(repository).packs()).hasSize(1);
            assertThat(store.hasInPacks(repository, "deleted-record")).isTrue();

            delete(broker, "deleted");

            await().until(() -> !store.hasInPacks(repository, "deleted-record"));
            await().until(() -> store.repository(repository).manifests(0).count() == 1);
            assertThat(store.records(backUp(broker))).contains("kept-record");
        }
    }

    @Test
    void aLockKeepsOldObjectsAndOrphansAboveItAreDeleted() {
        try (TestBroker broker = start()) {
            broker.createTopic("orders", 1);
            publish(broker, "orders", "key", "locked-record");
            BackupStatus locked = backUp(broker);
            Repository repository = store.repository(locked.getRepository());
            ObjectId lock = new ObjectId(locked.getNewest().getNumber(), 7);
            repository.putLock(new Lock(lock, "other-cluster", 0, "restore"));
            publish(broker, "orders", "key", "orphaned-record");
            FaultyStore.Rule lost = store.faults.loseResponses(Operation.PUT, "/packs/", Integer.MAX_VALUE);
            assertThatExceptionOfType(FaultException.class).isThrownBy(() -> backUp(broker));
            lost.end();
            assertThat(store.hasInPacks(repository.id(), "orphaned-record")).isTrue();
            delete(broker, "orders");

            BackupStatus pruned = prune(broker);

            assertThat(pruned.getOldest()).isEqualTo(pruned.getNewest());
            assertThat(pruned.getLocksList()).map(RepositoryLock::getKey).containsExactly(repository.lockKey(lock));
            assertThat(store.hasInPacks(repository.id(), "locked-record")).isTrue();
            assertThat(store.hasInPacks(repository.id(), "orphaned-record")).isFalse();

            repository.delete(repository.lockKey(lock));
            BackupStatus last = prune(broker);

            assertThat(repository.packs()).isEmpty();
            assertThat(repository.snapshotParts())
                    .hasSameSizeAs(store.newest(last).parts());
        }
    }

    @Test
    void nothingIsDeletedWhileAnInputIsUnreadable() {
        try (TestBroker broker = start()) {
            broker.createTopic("orders", 1);
            publish(broker, "orders", "key", "deleted-record");
            String repository = backUp(broker).getRepository();
            delete(broker, "orders");

            // The snapshots become unreadable after the backup has read them back.
            FaultyStore.Rule manifest = store.faults.hold(Operation.PUT, "/manifests/");
            CompletableFuture<?> pruning =
                    CompletableFuture.runAsync(() -> prune(broker), task -> new Thread(task).start());
            await().until(() -> manifest.hits() > 0);
            FaultyStore.Rule snapshots = store.faults.fail(Operation.GET, "/snapshots/");
            manifest.end();
            assertThat(pruning)
                    .failsWithin(Duration.ofSeconds(90))
                    .withThrowableThat()
                    .withMessageContaining("/snapshots/");
            snapshots.end();
            assertThat(store.faults.requests(Operation.DELETE)).isZero();

            store.faults.fail(Operation.LIST, "/locks/");
            assertThatExceptionOfType(FaultException.class).isThrownBy(() -> prune(broker));
            assertThat(store.hasInPacks(repository, "deleted-record")).isTrue();
        }
    }

    @Test
    void aLostPackIsReportedAndUploadedAgainFromLocalBytes() {
        try (TestBroker broker = start()) {
            broker.createTopic("orders", 1);
            publish(broker, "orders", "key", "local-record");
            Repository repository = store.repository(backUp(broker).getRepository());
            await().until(() -> status(broker).getLiveBytes() > 0); // the first cleanup is over
            String pack = repository.packs().findFirst().orElseThrow().key();
            repository.delete(pack);

            assertThatExceptionOfType(FaultException.class)
                    .isThrownBy(() -> prune(broker))
                    .withMessageContaining(pack);
            backUp(broker);

            assertThat(store.records(prune(broker))).contains("local-record");
        }
    }

    @Test
    void pruneRemovesAnErasedRecordFromAPackThatIsStillInUse() {
        try (TestBroker broker = start()) {
            broker.admin()
                    .createTopic(CreateTopicRequest.newBuilder()
                            .setName("customers")
                            .setPartitions(1)
                            .putConfig("cleanup.policy", "compact")
                            .build());
            broker.createTopic("orders", 1);
            publish(broker, "customers", "forgotten", "secret-address");
            publish(broker, "customers", "remembered", "public-address");
            publish(broker, "orders", "key", "an-order");
            String repository = backUp(broker).getRepository();

            broker.admin()
                    .withDeadlineAfter(90, TimeUnit.SECONDS)
                    .eraseRecords(EraseRecordsRequest.newBuilder()
                            .setTopic("customers")
                            .setKey(ByteString.copyFromUtf8("forgotten"))
                            .build())
                    .forEachRemaining(event -> {});
            assertThat(status(broker).getPendingErasures()).isEqualTo(1);
            assertThat(store.hasInPacks(repository, "secret-address")).isTrue();
            BackupStatus pruned = prune(broker);

            assertThat(store.hasInPacks(repository, "secret-address")).isFalse();
            assertThat(store.records(pruned)).contains("public-address", "an-order");
            assertThat(pruned.getPendingErasures()).isZero();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void anIdleClusterReplacesARestorePointThatHasLostItsMetadataOrManifest(boolean losesMetadata) {
        try (TestBroker broker = start("backup.interval=200ms", "backup.retention=1s")) {
            broker.createTopic("orders", 1);
            BackupStatus taken = backUp(broker);
            Repository repository = store.repository(taken.getRepository());
            Manifest lost = store.newest(taken);

            repository.delete(
                    losesMetadata
                            ? repository.snapshotKey(lost.metadata().get(0).id())
                            : repository.manifestKey(lost.id()));

            // The status names the deleted manifest until the next backup.
            await().ignoreExceptionsMatching(Failures.retriableOr(NoSuchElementException.class)
                            .or(ObjectStoreException.class::isInstance))
                    .untilAsserted(() -> assertThat(store.newest(status(broker)).metadata())
                            .doesNotContainAnyElementsOf(lost.metadata()));
        }
    }

    @Test
    void theStatusTellsTheClustersOwnLockFromThatOfAClone() {
        try (TestBroker broker = start()) {
            Repository repository = store.repository(backUp(broker).getRepository());
            repository.putLock(new Lock(new ObjectId(1, 1), repository.clusterId(), 0, "restore"));
            repository.putLock(new Lock(new ObjectId(1, 2), repository.clusterId(), 0, "fenced"));
        }
        try (TestBroker broker = start()) {
            await().ignoreExceptionsMatching(Failures::isRetriable)
                    .untilAsserted(() -> assertThat(status(broker).getLocksList())
                            .map(RepositoryLock::getOwn)
                            .containsExactly(true, false));
        }
    }
}
