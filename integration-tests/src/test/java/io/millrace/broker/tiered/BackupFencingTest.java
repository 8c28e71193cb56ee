package io.millrace.broker.tiered;

import static io.millrace.broker.tiered.StoredBackups.await;
import static io.millrace.broker.tiered.StoredBackups.backUp;
import static io.millrace.broker.tiered.StoredBackups.publish;
import static io.millrace.broker.tiered.StoredBackups.status;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.millrace.broker.access.Caller;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.broker.metadata.backup.BackupState;
import io.millrace.error.FaultException;
import io.millrace.objects.format.Repository;
import io.millrace.testing.FullStage;
import io.millrace.testing.Nightly;
import io.millrace.tiered.restore.RestoreRequest;
import io.millrace.v1.AlterTopicConfigRequest;
import io.millrace.v1.BackupStatus;
import io.millrace.v1.CreateTopicRequest;
import io.millrace.v1.DeleteTopicRequest;
import io.millrace.v1.RestoreSummary;
import io.millrace.v1.StartPoint;
import io.millrace.v1.SubscribeRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Clusters that have the same repository, or have lost theirs. */
@FullStage
final class BackupFencingTest {
    @TempDir
    Path directory;

    private StoredBackups store;

    @BeforeEach
    void createStore() {
        store = new StoredBackups(directory.resolve("store"));
    }

    private static void copy(Path from, Path to) throws IOException {
        try (Stream<Path> files = Files.walk(from)) {
            for (Path file : files.toList()) {
                Files.copy(file, to.resolve(from.relativize(file)));
            }
        }
    }

    private static BackupStatus init(TestBroker broker) {
        return broker.broker.tieredStorage().init(Caller.BROKER);
    }

    /** Takes restore points until one needs no other repository. */
    private BackupStatus awaitCopy(TestBroker broker) {
        return await().until(
                        () -> backUp(broker),
                        status -> store.newest(status).repositories().size() == 1);
    }

    @Test
    void anIdleCloneLocksItsPacksBeforeTheyArePrunedAndContinuesInANewRepository() throws IOException {
        Repository shared;
        try (TestBroker broker = store.start(directory.resolve("original"))) {
            broker.createTopic("orders", 1);
            publish(broker, "orders", "key", "common-record");
            shared = store.repository(backUp(broker).getRepository());
        }
        copy(directory.resolve("original"), directory.resolve("clone"));

        try (TestBroker original = store.start(directory.resolve("original"));
                TestBroker clone = store.start(directory.resolve("clone"))) {
            original.admin()
                    .deleteTopic(
                            DeleteTopicRequest.newBuilder().setName("orders").build());
            original.broker.tieredStorage().prune(Caller.BROKER);
            assertThat(store.hasInPacks(shared.id(), "common-record")).isTrue();
            assertThat(shared.manifests(0)).hasSize(2);

            publish(clone, "orders", "key", "record-of-the-clone");

            assertThatExceptionOfType(FaultException.class)
                    .isThrownBy(() -> backUp(clone))
                    .withMessageContaining("millrace backup init");
            assertThat(status(clone).getState()).isEqualTo(BackupStatus.State.FENCED);
            assertThat(clone.metric("millrace_backup_fenced")).isEqualTo(1);
            assertThatExceptionOfType(FaultException.class)
                    .isThrownBy(() -> clone.broker.tieredStorage().prune(Caller.BROKER));
            await().until(() -> shared.lockIds().size() == 1);
            original.broker.tieredStorage().prune(Caller.BROKER);
            assertThat(store.hasInPacks(shared.id(), "common-record")).isTrue();
            assertThat(store.hasInPacks(shared.id(), "record-of-the-clone")).isFalse();

            assertThat(init(clone).getRepository()).isNotEqualTo(shared.id());
            assertThat(store.records(awaitCopy(clone))).contains("common-record", "record-of-the-clone");
            assertThat(shared.lockIds()).hasSize(1);

            clone.broker.tieredStorage().prune(Caller.BROKER);
            assertThat(shared.lockIds()).isEmpty();
            original.broker.tieredStorage().prune(Caller.BROKER);
            assertThat(shared.packs()).isEmpty();
        }
    }

    @Test
    void offloadedRecordsOutliveTheirTopicsBackupAndMoveToANewRepository() throws IOException {
        try (TestBroker broker = store.start(directory.resolve("data"), "backup.interval=200ms")) {
            broker.admin()
                    .createTopic(CreateTopicRequest.newBuilder()
                            .setName("orders")
                            .setPartitions(1)
                            .putConfig("local.retention.bytes", "0")
                            .build());
            publish(broker, "orders", "key", "offloaded-record");
            await().until(() -> broker.metric("millrace_offload_evicted_bytes_total") > 0);
            broker.admin()
                    .alterTopicConfig(AlterTopicConfigRequest.newBuilder()
                            .setName("orders")
                            .putSet("backup", "off")
                            .build());
            String first = broker.broker.tieredStorage().prune(Caller.BROKER).getRepository();

            init(broker);
            awaitCopy(broker);
            assertThat(store.repository(first).lockIds()).hasSize(1);
            broker.broker.tieredStorage().prune(Caller.BROKER);
            assertThat(store.repository(first).lockIds()).isEmpty();
            Files.move(store.root.resolve(first), directory.resolve("removed"));

            List<String> values = new ArrayList<>();
            broker.fetch()
                    .subscribe(SubscribeRequest.newBuilder()
                            .setTopic("orders")
                            .setFrom(StartPoint.newBuilder().setStart(true))
                            .setStopAtEnd(true)
                            .build())
                    .forEachRemaining(page -> page.getRecordsList()
                            .forEach(one -> values.add(one.getValue().toStringUtf8())));
            assertThat(values).containsExactly("offloaded-record");
        }
    }

    @Test
    void aLostRepositoryIsReplacedFromLocalBytes() throws IOException {
        try (TestBroker broker = store.start(directory.resolve("data"))) {
            broker.createTopic("orders", 1);
            publish(broker, "orders", "key", "local-record");
            Files.move(store.root.resolve(backUp(broker).getRepository()), directory.resolve("lost"));
            assertThatExceptionOfType(FaultException.class).isThrownBy(() -> backUp(broker));

            init(broker);

            assertThat(store.records(awaitCopy(broker))).contains("local-record");
            assertThat(broker.broker.tieredStorage().prune(Caller.BROKER).getError())
                    .isEmpty();
        }
    }

    @Test
    void offloadedRecordsOfALostRepositoryAreReported() throws IOException {
        try (TestBroker broker = store.start(directory.resolve("data"), "backup.interval=200ms")) {
            broker.admin()
                    .createTopic(CreateTopicRequest.newBuilder()
                            .setName("orders")
                            .setPartitions(1)
                            .putConfig("local.retention.bytes", "0")
                            .build());
            publish(broker, "orders", "key", "offloaded-record");
            await().until(() -> broker.metric("millrace_offload_evicted_bytes_total") > 0);
            String lost = backUp(broker).getRepository();
            Files.move(store.root.resolve(lost), directory.resolve("lost"));

            init(broker);

            await().untilAsserted(
                            () -> assertThat(status(broker).getError()).contains("are missing", lost + "/packs/"));
            RestoreSummary plan = broker.broker
                    .tieredStorage()
                    .planRestore(Caller.BROKER, new RestoreRequest("", null, null, false, false));
            assertThat(plan.getDamageList()).singleElement().satisfies(range -> {
                assertThat(range.getTopic()).isEqualTo("orders");
                assertThat(range.getFirstOffset()).isZero();
                assertThat(range.getLastOffset()).isZero();
                assertThat(range.getCause()).contains(lost);
            });
            assertThat(plan.getWarningsList()).singleElement().asString().contains("only verified");
        }
    }

    @Test
    @Nightly
    void anOriginalWhoseBackupsFailNoticesACloneThatFreesAFullStore() throws IOException {
        String shared;
        try (BackedUpBroker broker = new BackedUpBroker(store, directory.resolve("original"))) {
            broker.send("orders", "common-record");
            shared = broker.backups.create().repository();
        }
        copy(directory.resolve("original"), directory.resolve("clone"));
        store.faults.full("/snapshots/");
        try (BackedUpBroker original = new BackedUpBroker(store, directory.resolve("original"));
                BackedUpBroker clone = new BackedUpBroker(store, directory.resolve("clone"))) {
            for (int i = 0; i < BackupState.KEPT_TOKENS + 3; i++) {
                assertThatExceptionOfType(FaultException.class).isThrownBy(() -> backUp(original.broker));
            }
            clone.client.admin().deleteTopic("orders");

            assertThatExceptionOfType(FaultException.class)
                    .isThrownBy(() -> clone.broker.broker.tieredStorage().prune(Caller.BROKER))
                    .withMessageContaining("still full");

            assertThat(status(original.broker).getState()).isEqualTo(BackupStatus.State.FENCED);
            assertThat(store.hasInPacks(shared, "common-record")).isTrue();
        }
    }
}
