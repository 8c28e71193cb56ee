package io.millrace.broker.tiered;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.broker.fixture.SecuredBroker;
import io.millrace.client.NewTopic;
import io.millrace.client.QueueSettings;
import io.millrace.client.QueueWorker;
import io.millrace.client.admin.Access;
import io.millrace.client.admin.Restore;
import io.millrace.it.cluster.CliTool;
import io.millrace.objects.format.Manifest;
import io.millrace.objects.format.Repository;
import io.millrace.objects.store.DirectoryStore;
import io.millrace.replication.state.row.OffsetGaps;
import io.millrace.testing.FullStage;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The settings of a new cluster neither delete nor expose the records that it restores, and no offset is reused. */
@FullStage
@Timeout(120)
class RestoreDefaultsTest {
    @TempDir
    Path directory;

    private StoredBackups store;

    @BeforeEach
    void createStore(@TempDir Path root) {
        store = new StoredBackups(root);
    }

    private BackedUpBroker start(String name, String... settings) {
        BackedUpBroker broker = new BackedUpBroker(store, directory.resolve(name), settings);
        RestoreClusterTest.awaitActive(broker.client);
        return broker;
    }

    @Test
    void topicsKeepTheDefaultRetentionOfTheirSource() {
        try (BackedUpBroker source = start("source", "defaults.retention-bytes=1GiB")) {
            source.send("ledger", "one");
            source.send("clicks", "two");
            source.set("clicks", "retention.millis", "86400000");
            source.backups.create();
        }
        try (BackedUpBroker target = start("target", "defaults.retention-time=1s")) {
            target.restore(Restore.cluster());

            assertThat(target.client.admin().describeTopic("ledger").config())
                    .containsEntry("retention.millis", "-1")
                    .containsEntry("retention.bytes", "1073741824");
            assertThat(target.client.admin().describeTopic("clicks").config())
                    .containsEntry("retention.millis", "86400000");
            assertThat(target.read("ledger")).containsExactly("one");
        }
    }

    @Test
    void aRestorePointWithoutDefaultsIsRefusedIfRecordsWouldExpire() {
        Repository repository;
        try (BackedUpBroker source = start("source")) {
            source.send("ledger", "one");
            repository = new Repository(
                    new DirectoryStore(store.root), source.backups.create().repository());
        }
        try (BackedUpBroker target = start("target", "defaults.retention-time=1h")) {
            removeDefaults(repository, 0);
            assertThat(target.backups.plan(Restore.cluster()).warnings())
                    .anyMatch(one -> one.contains("default retention") && one.contains("ledger"));

            removeDefaults(repository, 2 * 3_600_000);
            assertThatThrownBy(() -> target.restore(Restore.cluster()))
                    .hasMessageContainingAll("would delete records", "Topics: ledger.");
        }
    }

    /** Rewrites the manifests as release 0.5 would have written them some time later. */
    private static void removeDefaults(Repository repository, long laterMillis) {
        for (Manifest old : repository.manifests(0).map(repository::manifest).toList()) {
            repository.delete(repository.manifestKey(old.id()));
            repository.putManifest(new Manifest(
                    old.id(), old.shardMillis() + laterMillis, old.repositories(), old.metadata(), old.shards()));
        }
    }

    @Test
    void aRestoreToATimeBeforeAnEarlierGapReusesNoOffset() {
        long gap = OffsetGaps.SIZE;
        Instant beforeGaps;
        try (BackedUpBroker source = start("source")) {
            source.send("orders", "kept");
            beforeGaps =
                    Objects.requireNonNull(source.backups.create().newest()).time();
            for (int restores = 1; restores <= 3; restores++) {
                source.client.admin().deleteTopic("orders");
                source.backups.create();
                source.restore(Restore.topic("orders", "orders").at(beforeGaps));
                assertThat(logEnd(source)).isEqualTo(restores * gap + 1);
                source.send("orders", "new");
                source.backups.create();
                source.backups.create();
            }
        }
        try (BackedUpBroker target = start("target")) {
            target.restore(Restore.cluster().at(beforeGaps));

            assertThat(logEnd(target)).isEqualTo(4 * gap + 1);
            target.send("orders", "last");
            assertThat(target.read("orders")).containsExactly("kept", "last");
        }
    }

    @Test
    void aReadOnlyTopicGetsItsGapOnceWhenItBecomesWritableAndItsCopyNone() {
        try (BackedUpBroker broker = start("broker")) {
            var admin = broker.client.admin();
            broker.send("orders", "kept");
            broker.client.queues().create("work", "orders", true, QueueSettings.DEFAULT);
            admin.setReadOnly("orders", true);
            broker.backups.create();
            broker.client.queues().deleteWithTopic("work", true);
            broker.restore(Restore.topic("orders", "orders"));
            broker.restore(Restore.topic("orders", "copy"));
            assertThat(logEnd(broker)).isOne();

            Set<Long> handled = ConcurrentHashMap.newKeySet();
            try (QueueWorker _ = broker.client.work("work").handle(message -> handled.add(message.offset()))) {
                StoredBackups.await().until(() -> handled.contains(0L));
                for (boolean isReadOnly : List.of(false, true, false)) {
                    admin.setReadOnly("orders", isReadOnly);
                    assertThat(logEnd(broker)).isEqualTo(OffsetGaps.SIZE + 1L);
                }
                broker.send("orders", "new");
                StoredBackups.await().until(() -> handled.contains(OffsetGaps.SIZE + 1L));
            }
            assertThat(broker.read("orders")).containsExactly("kept", "new");
            admin.setReadOnly("copy", false);
            assertThat(admin.describeTopic("copy").partitions().get(0).logEnd()).isOne();
        }
    }

    @Test
    void anImportDoesNotSkipRecordsThatARestoreHasLost(@TempDir Path home) {
        String[] kept = {"produce", "orders", "--bookmark", home.resolve("kept").toString()};
        String[] lost = {"produce", "orders", "--bookmark", home.resolve("lost").toString()};
        Instant before;
        try (BackedUpBroker source = start("source")) {
            CliTool cli = CliTool.in(home, "127.0.0.1:" + source.broker.grpcPort());
            source.client.admin().createTopic(NewTopic.of("orders", 1));
            assertThat(cli.runWith("1\n", kept).exitCode()).isZero();
            before = Objects.requireNonNull(source.backups.create().newest()).time();
            assertThat(cli.runWith("8\n", lost).exitCode()).isZero();
        }
        try (BackedUpBroker target = start("target")) {
            CliTool cli = CliTool.in(home, "127.0.0.1:" + target.broker.grpcPort());
            target.restore(Restore.cluster().at(before));

            assertThat(cli.runWith("8\n9\n", lost).err()).contains("were lost since", "--restart");
            assertThat(cli.runWith("1\n2\n", kept).err()).startsWith("1 record stored");
            assertThat(target.read("orders")).containsExactly("1", "2");
        }
    }

    private static long logEnd(BackedUpBroker broker) {
        return broker.client.admin().describeTopic("orders").partitions().get(0).logEnd();
    }

    @Test
    void aSecondRestoreFromAnotherClusterUndoesNoRevocationOfThisOne() throws IOException {
        String url = "object-store.url=" + store.root;
        Access.Rule kept = SecuredBroker.rule("ann", Access.Operation.READ, Access.Kind.TOPIC, "payroll");
        Access.Rule removed = SecuredBroker.rule("ann", Access.Operation.WRITE, Access.Kind.TOPIC, "payroll");
        String token;
        String repository;
        try (SecuredBroker source = new SecuredBroker(directory.resolve("source"), url)) {
            source.admin().admin().createTopic(NewTopic.of("payroll", 1));
            source.user("ann", false);
            source.user("bob", false);
            token = source.token("ann");
            source.access().addRules(List.of(kept, removed));
            RestoreClusterTest.awaitActive(source.admin());
            repository = source.admin().admin().backups().create().repository();
        }
        try (SecuredBroker target = new SecuredBroker(directory.resolve("target"), url)) {
            var admin = target.admin().admin();
            RestoreClusterTest.awaitActive(target.admin());
            Runnable restoreTopicThenCluster = () -> {
                RestoreClusterTest.restore(
                        admin.backups(), Restore.topic("payroll", "copy").from(repository));
                admin.deleteTopic("copy");
                RestoreClusterTest.restore(admin.backups(), Restore.cluster().from(repository));
            };
            restoreTopicThenCluster.run();
            target.access().deleteUser("bob");
            target.revoke(token);
            target.access().removeRules(List.of(removed));
            admin.deleteTopic("payroll");

            restoreTopicThenCluster.run();

            assertThat(target.access().users())
                    .extracting(Access.User::name)
                    .contains("ann")
                    .doesNotContain("bob");
            assertThat(target.access().tokens("ann")).isEmpty();
            assertThat(target.access().rules()).containsExactly(kept);
        }
    }

    @Test
    void aBackupWithUsersNeedsAChoiceOfSecurity() throws IOException {
        try (SecuredBroker source = new SecuredBroker(directory.resolve("source"), "object-store.url=" + store.root)) {
            source.admin().admin().createTopic(NewTopic.of("payroll", 1));
            ExampleCluster.send(source.admin(), "payroll", "salary");
            RestoreClusterTest.awaitActive(source.admin());
            source.admin().admin().backups().create();
        }
        try (BackedUpBroker target = start("target")) {
            for (Restore restore : List.of(Restore.cluster(), Restore.topic("payroll", "copy"))) {
                assertThatThrownBy(() -> target.restore(restore)).hasMessageContaining("--security on");
            }
        }
        try (BackedUpBroker target = start("target", "security=off")) {
            target.restore(Restore.cluster());
            assertThat(target.read("payroll")).containsExactly("salary");
        }
    }
}
