package io.millrace.broker.tiered;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.millrace.backup.v1.SnapshotEntry;
import io.millrace.broker.access.Caller;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.objects.fixture.FaultyStore;
import io.millrace.objects.format.Manifest;
import io.millrace.objects.format.ObjectId;
import io.millrace.objects.format.Repository;
import io.millrace.objects.store.DirectoryStore;
import io.millrace.replication.state.snapshot.SnapshotMerge;
import io.millrace.time.Time;
import io.millrace.v1.BackupStatus;
import io.millrace.v1.PublishRecord;
import io.millrace.v1.PublishRequest;
import io.millrace.v1.PublishResult;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;

/** A directory that brokers back up to, through a store with faults. The test reads it without faults. */
final class StoredBackups {
    final Path root;
    final FaultyStore faults;
    private final DirectoryStore directory;

    StoredBackups(Path root) {
        try {
            this.root = Files.createDirectories(root);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        this.directory = new DirectoryStore(root);
        this.faults = new FaultyStore(directory);
    }

    static ConditionFactory await() {
        return Awaitility.await().atMost(Duration.ofSeconds(90)).pollInterval(Duration.ofMillis(25));
    }

    static BackupStatus status(TestBroker broker) {
        return broker.broker.tieredStorage().status(Caller.BROKER);
    }

    static BackupStatus backUp(TestBroker broker) {
        return broker.broker.tieredStorage().create(Caller.BROKER);
    }

    static void publish(TestBroker broker, String topic, String key, String value) {
        assertThat(broker.produce()
                        .publish(PublishRequest.newBuilder()
                                .setTopic(topic)
                                .addRecords(PublishRecord.newBuilder()
                                        .setKey(ByteString.copyFromUtf8(key))
                                        .setValue(ByteString.copyFromUtf8(value)))
                                .build())
                        .getResultsList())
                .noneMatch(PublishResult::hasError);
    }

    /** Starts a standalone broker, which by default takes a backup only on request. */
    TestBroker start(Path directory, String... settings) {
        return TestBroker.start(
                directory,
                Time.system(),
                any -> faults,
                TestBroker.concat(new String[] {"object-store.url=" + root, "backup.interval=1d"}, settings));
    }

    Repository repository(String id) {
        return new Repository(directory, id);
    }

    Manifest newest(BackupStatus status) {
        Repository repository = repository(status.getRepository());
        return repository.manifest(
                repository.manifests(status.getNewest().getNumber()).findFirst().orElseThrow());
    }

    /** Returns the blocks of the newest restore point. */
    List<SnapshotEntry.Block> blocks(BackupStatus status) {
        Repository repository = repository(status.getRepository());
        List<SnapshotEntry.Block> blocks = new ArrayList<>();
        for (Manifest.ShardSnapshot shard : newest(status).shards()) {
            SnapshotMerge.merge(
                    repository.readSnapshot(shard.full(), SnapshotEntry.parser()),
                    repository.readSnapshot(shard.differential(), SnapshotEntry.parser()),
                    entry -> {
                        if (entry.hasBlock()) {
                            blocks.add(entry.getBlock());
                        }
                    });
        }
        return blocks;
    }

    /** Returns the bytes of all blocks of the newest restore point, as text. */
    String records(BackupStatus status) {
        Manifest manifest = newest(status);
        StringBuilder text = new StringBuilder();
        for (SnapshotEntry.Block block : blocks(status)) {
            byte[] bytes = repository(
                            Objects.requireNonNull(manifest.repositories().get(block.getRepository())))
                    .readPack(
                            new ObjectId(block.getPackNumber(), block.getPackRandom()),
                            block.getPosition(),
                            block.getLength());
            text.append(new String(bytes, ISO_8859_1));
        }
        return text.toString();
    }

    /** Whether a pack of a repository contains a text. */
    boolean hasInPacks(String repository, String text) {
        return repository(repository).packs().anyMatch(pack -> {
            try {
                return Files.readString(root.resolve(pack.key()), ISO_8859_1).contains(text);
            } catch (NoSuchFileException e) {
                return false;
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
    }

    long requests() {
        return Stream.of(FaultyStore.Operation.values())
                .mapToLong(faults::requests)
                .sum();
    }
}
