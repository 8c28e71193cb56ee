package io.millrace.broker.tiered;

import static io.millrace.broker.fixture.TextRecords.committed;
import static io.millrace.broker.tiered.ExampleCluster.SOON;
import static io.millrace.broker.tiered.ExampleCluster.send;
import static io.millrace.broker.tiered.RestoreClusterTest.awaitActive;
import static io.millrace.broker.tiered.RestoreClusterTest.restore;
import static io.millrace.broker.tiered.RestoreTopicTest.assertRefused;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.fixture.Failures;
import io.millrace.broker.fixture.PreferredLeaders;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.broker.fixture.TestCluster;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.client.GroupPosition;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewTopic;
import io.millrace.client.StartAt;
import io.millrace.client.TopicPartition;
import io.millrace.client.admin.Backups;
import io.millrace.client.admin.Restore;
import io.millrace.error.ErrorCode;
import io.millrace.objects.fixture.FaultyStore;
import io.millrace.objects.fixture.FaultyStore.Operation;
import io.millrace.objects.format.Repository;
import io.millrace.objects.store.DirectoryStore;
import io.millrace.testing.FullStage;
import io.millrace.time.Time;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Restores that meet outages, restarts, cancellations and garbage collection. */
@FullStage
@Timeout(300)
class InterruptedRestoreTest {
    private static final TopicPartition ORDERS = new TopicPartition("orders", 0);

    /** The positions of these groups need more than one command. */
    private static final int GROUPS = 30;

    private static final String METADATA = "m".repeat(4_000);

    @TempDir
    Path directory;

    private Path root;
    private FaultyStore store;
    private Repository source;

    @BeforeEach
    void backUpASource() throws IOException {
        root = Files.createDirectory(directory.resolve("store"));
        store = new FaultyStore(new DirectoryStore(root));
        try (TestBroker broker = start("source");
                MillraceClient client = connect(broker)) {
            client.admin().createTopic(NewTopic.of("orders", 6));
            send(client, "orders", "a", "b");
            for (int i = 0; i < GROUPS; i++) {
                long epoch = Objects.requireNonNull(client.groups()
                                .claim("g" + i, List.of(ORDERS), StartAt.start())
                                .get(ORDERS))
                        .ownerEpoch();
                client.groups().commit("g" + i, ORDERS, 1, epoch, METADATA);
            }
            source = new Repository(
                    new DirectoryStore(root), client.admin().backups().create().repository());
        }
    }

    @Test
    void continuesAfterAnOutageAndARestart() {
        try (TestBroker broker = start("target");
                MillraceClient client = connect(broker)) {
            startUntilRowsAreDue(client, () -> store.fail(Operation.GET, source.id() + "/snapshots/"));

            SOON.until(() -> !progress(client).error().isEmpty());
            assertThat(progress(client).state()).isEqualTo(Restore.State.RUNNING);
            assertThat(topics(broker)).singleElement().matches(Topic::isRestoring);
            assertRefused(() -> client.admin().deleteTopic("orders"), ErrorCode.INVALID_REQUEST, "being restored");
        }
        store.heal();
        try (TestBroker broker = start("target");
                MillraceClient client = connect(broker)) {
            awaitRestored(client);
        }
    }

    @Test
    void theNextLeaderOfTheMetadataContinues() {
        try (TestCluster cluster = TestCluster.of(directory.resolve("target"), 3, settings("storage.shards=3"))) {
            cluster.openStoresWith(any -> store);
            cluster.startAll();
            PreferredLeaders.elect(cluster);
            int leader = cluster.broker(1).broker.core().partitions().leader(0).broker();
            try (MillraceClient client = connect(cluster.broker(leader % 3 + 1))) {
                startUntilRowsAreDue(client, () -> store.fail(Operation.GET, source.id() + "/snapshots/"));
                SOON.until(() -> !progress(client).error().isEmpty());

                cluster.stop(leader);
                store.heal();

                awaitRestored(client);
            }
        }
    }

    @Test
    void aCancelledRestoreLeavesNoPartitionAndNoLock() {
        try (TestBroker broker = start("target");
                MillraceClient client = connect(broker)) {
            FaultyStore.Rule held =
                    startUntilRowsAreDue(client, () -> store.hold(Operation.GET, source.id() + "/snapshots/"));
            SOON.until(() -> held.hits() > 0);

            client.admin().backups().cancelRestore();
            SOON.until(() -> topics(broker).isEmpty());
            held.end();

            SOON.until(() -> source.lockIds().isEmpty());
            assertThat(progress(client).state()).isEqualTo(Restore.State.FAILED);
            assertThat(broker.broker.core().partitions().shard(1).table().size())
                    .isZero();
            restore(client.admin().backups(), Restore.cluster());
            awaitRestored(client);
        }
    }

    @Test
    void theLockKeepsTheRecordsUntilTheyAreCopied() throws IOException {
        try (TestBroker broker = start("target");
                MillraceClient client = connect(broker)) {
            restore(client.admin().backups(), Restore.cluster());
            try (TestBroker original = start("source");
                    MillraceClient owner = connect(original)) {
                owner.admin().deleteTopic("orders");
                assertThat(owner.admin().backups().prune().locks()).hasSize(1);
            }
            assertThat(committed(client, "orders")).containsExactly("a", "b");
        }
        try (TestBroker broker = start("target", "backup.interval=200ms", "backup.retention=1s");
                MillraceClient client = connect(broker)) {
            SOON.until(() -> source.lockIds().isEmpty());
            // On a busy machine a periodic backup can miss its instant, and the next one clears that error.
            SOON.untilAsserted(
                    () -> assertThat(client.admin().backups().status().error()).isEmpty());
        }
        Files.move(root.resolve(source.id()), directory.resolve("deleted"));
        try (TestBroker broker = start("target");
                MillraceClient client = connect(broker)) {
            awaitRestored(client);
        }
    }

    /** Starts a restore, and adds a rule for the store once the restore has verified the snapshots. */
    private FaultyStore.Rule startUntilRowsAreDue(MillraceClient client, Supplier<FaultyStore.Rule> rule) {
        FaultyStore.Rule lock = store.hold(Operation.PUT, "/locks/");
        Backups backups = client.admin().backups();
        var _ = CompletableFuture.runAsync(
                () -> backups.restore(Restore.cluster(), plan -> {}, progress -> {}), task -> new Thread(task).start());
        SOON.until(() -> lock.hits() > 0);
        FaultyStore.Rule added = rule.get();
        lock.end();
        return added;
    }

    private static void awaitRestored(MillraceClient client) {
        SOON.ignoreExceptionsMatching(Failures::isRetriable)
                .untilAsserted(
                        () -> assertThat(client.admin().backups().status().restore())
                                .isNotNull()
                                .extracting(Restore.Progress::state)
                                .isEqualTo(Restore.State.DONE));
        assertThat(progress(client).error()).isEmpty();
        assertThat(committed(client, "orders")).containsExactly("a", "b");
        for (int i = 0; i < GROUPS; i++) {
            GroupPosition position = client.admin().positions("g" + i, "orders").get(0);
            assertThat(List.<Object>of(position.position(), position.metadata()))
                    .containsExactly(1L, METADATA);
        }
    }

    private static Restore.Progress progress(MillraceClient client) {
        return Objects.requireNonNull(client.admin().backups().status().restore());
    }

    private static List<Topic> topics(TestBroker broker) {
        return broker.broker.core().metadata().image().topics().all();
    }

    private String[] settings(String... more) {
        return TestBroker.concat(
                new String[] {"object-store.url=" + root, "backup.interval=1d", "storage.shards=1"}, more);
    }

    private TestBroker start(String name, String... more) {
        return TestBroker.start(directory.resolve(name), Time.system(), any -> store, settings(more));
    }

    private static MillraceClient connect(TestBroker broker) {
        MillraceClient client = Millrace.connect("127.0.0.1:" + broker.broker.grpcPort());
        awaitActive(client);
        return client;
    }
}
