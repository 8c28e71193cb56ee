package io.millrace.it.backup;

import static io.millrace.it.backup.BackupSteps.EVENTUALLY;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.fixture.TestBroker;
import io.millrace.broker.fixture.TextRecords;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewTopic;
import io.millrace.client.PartitionDescription;
import io.millrace.client.Producer;
import io.millrace.client.ProducerRecord;
import io.millrace.client.admin.Backups;
import io.millrace.client.admin.Restore;
import io.millrace.it.backup.BackupSteps.Content;
import io.millrace.it.cluster.CliTool;
import io.millrace.objects.format.Repository;
import io.millrace.objects.store.ObjectStore;
import io.millrace.testing.ByteSearch;
import io.millrace.testing.Nightly;
import io.millrace.time.Time;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

/** Erasure, damage and garbage collection, in either kind of store. */
@Nightly
@ParameterizedClass
@EnumSource(TestStore.Kind.class)
@Timeout(600)
class StoredObjectsIT {
    private static final String MARKER = "marker-to-be-erased";
    private static final int MAX_OBJECT_BYTES = 64 << 20;

    @TempDir
    Path directory;

    private final TestStore.Kind kind;
    private TestStore objects;
    private ObjectStore store;
    private TestBroker broker;
    private MillraceClient client;
    private Backups backups;
    private Repository repository;

    StoredObjectsIT(TestStore.Kind kind) {
        this.kind = kind;
    }

    @BeforeEach
    void start() throws IOException {
        objects = new TestStore(kind, directory);
        store = objects.open();
        broker = TestBroker.start(
                directory.resolve("data"),
                Time.system(),
                any -> objects.open(),
                objects.settings("backup.interval=1d"));
        client = Millrace.connect(address());
        backups = BackupSteps.awaitBackups(client);
        repository = new Repository(store, backups.status().repository());
    }

    @AfterEach
    void stop() {
        client.close();
        broker.close();
        store.close();
        objects.close();
    }

    @Test
    void anErasureAndAPruneLeaveNoMarker() {
        Map<String, String> compacted = Map.of("cleanup.policy", "compact", "max.compaction.lag.millis", "1000");
        client.admin().createTopic(NewTopic.of("compacted", 1).configuredBy(compacted));
        client.admin().createTopic(NewTopic.of("trimmed", 1));
        client.admin().createTopic(NewTopic.of("offloaded", 1).configuredBy(Map.of("local.retention.bytes", "0")));
        List<String> topics = List.of("compacted", "trimmed", "offloaded");
        for (String topic : topics) {
            send(topic, "customer", MARKER);
            send(topic, "other", "kept");
        }
        backups.create();
        send("compacted", "customer", "newer");
        send("compacted", "last", "kept");
        client.admin().trimTopic("trimmed", Map.of(0, 1L));
        EVENTUALLY.until(() -> !TextRecords.committed(client, "compacted").contains(MARKER));
        EVENTUALLY.until(() -> partition("offloaded").offloadedBytes() > 0);
        backups.create();
        assertThat(objectsWithMarker()).isNotEmpty();

        topics.forEach(topic -> client.admin().eraseKey(topic, "customer".getBytes(UTF_8), progress -> {}));
        backups.prune();

        assertThat(objectsWithMarker()).isEmpty();
        assertThat(ByteSearch.filesWith(directory.resolve("data"), MARKER)).isEmpty();
        topics.forEach(topic -> assertThat(TextRecords.committed(client, topic)).containsOnly("kept"));
    }

    @Test
    void aDeepVerificationNamesDamagedPacksAndHasThemUploadedAgain() {
        client.admin().createTopic(NewTopic.of("orders", 1));
        for (int i = 0; i < 3; i++) {
            BackupSteps.fill(client, "orders", 1, 10, 1_000);
            backups.create();
        }
        Content written = BackupSteps.read(client, "orders");
        List<String> packs = repository.packs().map(Repository.Listed::key).toList();
        assertThat(packs).hasSize(3);
        byte[] truncated = store.get(packs.get(1), MAX_OBJECT_BYTES);
        byte[] changed = store.get(packs.get(2), MAX_OBJECT_BYTES);
        changed[500]++;
        packs.forEach(store::delete);
        store.put(packs.get(1), ByteBuffer.wrap(truncated, 0, truncated.length / 2));
        store.put(packs.get(2), ByteBuffer.wrap(changed));
        CliTool cli = CliTool.in(directory, address());

        CliTool.Run damaged = cli.run("verify", "--deep");
        assertThat(damaged.exitCode()).isNotZero();
        assertThat(damaged.out() + damaged.err()).contains(packs);
        backups.create();

        CliTool.Run repaired = cli.run("verify", "--deep");
        assertThat(repaired.exitCode()).as(repaired.out()).isZero();
        BackupSteps.restore(backups, Restore.topic("orders", "copy"));
        assertThat(BackupSteps.read(client, "copy")).isEqualTo(written);
    }

    @Test
    void offloadedRecordsSurviveGarbageCollectionWhenTheirBackupIsOff() {
        client.admin().createTopic(NewTopic.of("orders", 1).configuredBy(Map.of("local.retention.bytes", "0")));
        Content written = BackupSteps.fill(client, "orders", 1, 100, 1_000);
        backups.create();
        EVENTUALLY.until(() -> partition("orders").offloadedBytes() > 0);

        client.admin().alterTopicConfig("orders", Map.of("backup", "off"), List.of());
        backups.prune();

        assertThat(BackupSteps.read(client, "orders")).isEqualTo(written);
    }

    private List<String> objectsWithMarker() {
        return Stream.concat(repository.packs(), repository.snapshotParts())
                .map(Repository.Listed::key)
                .filter(key -> new String(store.get(key, MAX_OBJECT_BYTES), ISO_8859_1).contains(MARKER))
                .toList();
    }

    private PartitionDescription partition(String topic) {
        return client.admin().describeTopic(topic).partitions().get(0);
    }

    private void send(String topic, String key, String value) {
        try (Producer producer = client.newProducer()) {
            producer.send(ProducerRecord.of(topic, key.getBytes(UTF_8), value.getBytes(UTF_8)))
                    .join();
        }
    }

    private String address() {
        return "127.0.0.1:" + broker.broker.grpcPort();
    }
}
