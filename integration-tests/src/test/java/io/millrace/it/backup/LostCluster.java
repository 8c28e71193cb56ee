package io.millrace.it.backup;

import static io.millrace.it.backup.BackupSteps.EVENTUALLY;
import static io.millrace.it.backup.BackupSteps.VALUE_BYTES;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.Consumer;
import io.millrace.client.GroupPosition;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewTopic;
import io.millrace.client.QueueSettings;
import io.millrace.client.QueueWorker;
import io.millrace.client.StartAt;
import io.millrace.client.TopicPartition;
import io.millrace.client.admin.Restore;
import io.millrace.it.backup.BackupSteps.Content;
import io.millrace.it.cluster.ClusterBuilder;
import io.millrace.it.cluster.ForkedBroker;
import io.millrace.it.cluster.ForkedCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Three broker processes with records, a group and a queue, which a new broker replaces from their backup. */
public final class LostCluster implements AutoCloseable {
    public static final int TOPIC_PARTITIONS = 50;

    public final ForkedCluster brokers;
    private final Path directory;
    private final String[] options;
    private final List<String> topics;
    private final MillraceClient client;

    /** The brokers begin to start. */
    public LostCluster(Path directory, TestStore store, int topicCount) {
        this.directory = directory;
        options = store.options("backup.interval=1d");
        topics = IntStream.range(0, topicCount).mapToObj(i -> "t" + i).toList();
        ClusterBuilder builder =
                ForkedCluster.in(directory.resolve("lost")).onLoopback().options(options);
        IntStream.rangeClosed(1, 3).forEach(id -> builder.runUnder(id, TestStore.withKeys()));
        brokers = builder.start();
        client = Millrace.connect(brokers.bootstrap());
    }

    /** Stores the data, backs it up, and adds a record to each partition, so that the next backup is incremental. */
    public void fill(int recordsPerPartition) {
        brokers.awaitHealthy();
        populate(recordsPerPartition);
        backUp();
        topics.forEach(topic -> BackupSteps.fill(client, topic, TOPIC_PARTITIONS, TOPIC_PARTITIONS, 100));
    }

    public void backUp() {
        BackupSteps.awaitBackups(client).create();
    }

    /**
     * Destroys the brokers and their disks, restores the last backup on a new broker, and checks that it has the same
     * records, positions and queue. Returns the time from the start of that broker until it served a record.
     */
    public Duration assertRestoredAfterLoss() {
        Map<String, Object> before = state(client, topics);
        brokers.ids().forEach(brokers::kill);
        brokers.ids().forEach(brokers::wipe);

        long start = System.nanoTime();
        try (ForkedBroker broker = ForkedBroker.in(directory.resolve("new"))
                        .under(TestStore.withKeys().toArray(String[]::new))
                        .with(options)
                        .start();
                MillraceClient restored = Millrace.connect(broker.bootstrap())) {
            BackupSteps.restore(BackupSteps.awaitBackups(restored), Restore.cluster());
            try (Consumer consumer = restored.newConsumer()) {
                consumer.assign(topics.get(0));
                EVENTUALLY.until(() -> !consumer.poll(Duration.ofMillis(100)).isEmpty());
            }
            Duration outage = Duration.ofNanos(System.nanoTime() - start);
            assertThat(state(restored, topics)).isEqualTo(before);
            return outage;
        }
    }

    private void populate(int recordsPerPartition) {
        for (String topic : topics) {
            brokers.createTopic(NewTopic.of(topic, TOPIC_PARTITIONS).replicatedBy(3));
            BackupSteps.fill(
                    client, topic, TOPIC_PARTITIONS, (long) TOPIC_PARTITIONS * recordsPerPartition, VALUE_BYTES);
            Map<TopicPartition, Long> offsets = IntStream.range(0, TOPIC_PARTITIONS)
                    .boxed()
                    .collect(Collectors.toMap(
                            number -> new TopicPartition(topic, number),
                            number -> (long) number % recordsPerPartition));
            var claims = client.groups().claim("readers", offsets.keySet(), StartAt.start());
            offsets.forEach((partition, offset) -> client.groups()
                    .commit(
                            "readers",
                            partition,
                            offset,
                            Objects.requireNonNull(claims.get(partition)).ownerEpoch(),
                            ""));
        }
        client.queues().create("work", topics.get(0), true, QueueSettings.DEFAULT);
        try (QueueWorker _ = client.work("work").concurrency(50).handle(message -> {})) {
            EVENTUALLY.until(() -> client.queues().describe("work").partitions().stream()
                    .allMatch(one -> one.acked() == recordsPerPartition));
        }
    }

    private static Map<String, Object> state(MillraceClient client, List<String> topics) {
        Map<String, Object> state = new TreeMap<>();
        for (String topic : topics) {
            Content content = BackupSteps.read(client, topic);
            state.put("records of " + topic, content);
            state.put(
                    "positions in " + topic,
                    client.admin().positions("readers", topic).stream()
                            .collect(Collectors.toMap(GroupPosition::topicPartition, GroupPosition::position)));
        }
        state.put(
                "queue",
                client.queues().describe("work").partitions().stream()
                        .map(one -> List.of(one.pending(), one.acked(), one.dead()))
                        .toList());
        return state;
    }

    @Override
    public void close() {
        client.close();
        brokers.close();
    }
}
