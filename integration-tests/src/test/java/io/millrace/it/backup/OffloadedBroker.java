package io.millrace.it.backup;

import static io.millrace.it.backup.BackupSteps.EVENTUALLY;
import static io.millrace.it.backup.BackupSteps.VALUE_BYTES;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.fixture.TestBroker;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewTopic;
import io.millrace.it.backup.BackupSteps.Content;
import io.millrace.objects.fixture.FaultyStore;
import io.millrace.testing.DiskUse;
import io.millrace.time.Time;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;

/** A broker in this process, whose topics are mostly in an object store that counts and can delay requests. */
public final class OffloadedBroker implements AutoCloseable {
    /** Eviction removes whole blocks, so this much may stay in addition to a local retention. */
    private static final int SLACK_BYTES = 4 << 20;

    public final FaultyStore store;
    public final MillraceClient client;
    final TestBroker broker;
    private final TestStore objects;
    private final Path data;

    public OffloadedBroker(TestStore.Kind kind, Path directory, String... settings) throws IOException {
        data = directory.resolve("data");
        objects = new TestStore(kind, directory);
        store = new FaultyStore(objects.open());
        try {
            broker = TestBroker.start(
                    data,
                    Time.system(),
                    any -> store,
                    TestBroker.concat(objects.settings("storage.shards=2"), settings));
        } catch (RuntimeException e) {
            objects.close();
            throw e;
        }
        client = Millrace.connect("127.0.0.1:" + broker.broker.grpcPort());
    }

    /** Creates and fills a topic, and waits until all but its local retention is offloaded. */
    public Content offload(String topic, int partitions, int records, long retainedBytes) {
        BackupSteps.awaitBackups(client);
        client.admin()
                .createTopic(NewTopic.of(topic, partitions)
                        .configuredBy(Map.of("local.retention.bytes", Long.toString(retainedBytes))));
        // The partitions are filled in sequence, so that the size of a block does not depend on the write rate.
        Content content =
                BackupSteps.fill(client, topic, record -> record * partitions / records, records, VALUE_BYTES);
        long limit = retainedBytes == 0 ? 0 : retainedBytes + SLACK_BYTES;
        EVENTUALLY.until(() -> BackupSteps.localBytes(client.admin(), topic), bytes -> bytes <= limit);
        return content;
    }

    /** Waits until the data directory is smaller than a limit, and returns its size. */
    public long awaitDiskUseBelow(long limitBytes) {
        return EVENTUALLY
                .pollInterval(Duration.ofSeconds(1))
                .until(() -> DiskUse.of(data, file -> true), bytes -> bytes < limitBytes);
    }

    /** Reads and checks a topic, and returns the bytes that were loaded from the store for each byte of its values. */
    public double readAmplification(String topic, Content expected) {
        long before = store.bytesRead();
        assertThat(BackupSteps.read(client, topic)).isEqualTo(expected);
        return (double) (store.bytesRead() - before) / expected.bytes();
    }

    @Override
    public void close() {
        try (objects;
                broker) {
            client.close();
        }
    }
}
