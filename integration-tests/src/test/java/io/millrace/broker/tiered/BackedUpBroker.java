package io.millrace.broker.tiered;

import io.millrace.broker.fixture.TestBroker;
import io.millrace.broker.fixture.TextRecords;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewTopic;
import io.millrace.client.admin.Backups;
import io.millrace.client.admin.Restore;
import io.millrace.time.Time;
import io.millrace.v1.AlterTopicConfigRequest;
import java.nio.file.Path;
import java.util.List;

/** A standalone broker with one shard and its client. By default it takes a backup only on request. */
final class BackedUpBroker implements AutoCloseable {
    final TestBroker broker;
    final MillraceClient client;
    final Backups backups;

    BackedUpBroker(StoredBackups store, Path directory, String... settings) {
        this(List.of(store), directory, Time.system(), settings);
    }

    /** @param stores the first one is the broker's own */
    BackedUpBroker(List<StoredBackups> stores, Path directory, Time time, String... settings) {
        this.broker = TestBroker.start(
                directory,
                time,
                wanted -> stores.stream()
                        .filter(store -> store.root.toString().equals(wanted.url()))
                        .findAny()
                        .orElseThrow()
                        .faults,
                TestBroker.concat(
                        new String[] {"object-store.url=" + stores.get(0).root, "backup.interval=1d", "storage.shards=1"
                        },
                        settings));
        this.client = Millrace.connect("127.0.0.1:" + broker.broker.grpcPort());
        this.backups = client.admin().backups();
    }

    /** Appends to a topic with one partition, which it creates if necessary. */
    void send(String topic, String... values) {
        if (broker.broker.core().metadata().image().topics().all().stream()
                .noneMatch(one -> one.name().equals(topic))) {
            client.admin().createTopic(NewTopic.of(topic, 1));
        }
        ExampleCluster.send(client, topic, values);
    }

    List<String> read(String topic) {
        return TextRecords.committed(client, topic);
    }

    void set(String topic, String key, String value) {
        broker.admin()
                .alterTopicConfig(AlterTopicConfigRequest.newBuilder()
                        .setName(topic)
                        .putSet(key, value)
                        .build());
    }

    /** Offloads a topic that has one block. */
    void offload(String topic) {
        set(topic, "local.retention.bytes", "0");
        backups.create();
        StoredBackups.await().until(() -> broker.metric("millrace_offload_evicted_bytes_total") > 0);
    }

    Restore.Plan restore(Restore restore) {
        return RestoreClusterTest.restore(backups, restore);
    }

    @Override
    public void close() {
        client.close();
        broker.close();
    }
}
