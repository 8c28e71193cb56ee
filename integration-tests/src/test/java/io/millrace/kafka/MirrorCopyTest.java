package io.millrace.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.millrace.broker.fixture.Failures;
import io.millrace.broker.fixture.PreferredLeaders;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.client.Admin;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewTopic;
import io.millrace.client.admin.MirrorTopic;
import io.millrace.client.admin.Mirrors;
import io.millrace.client.admin.NewLink;
import io.millrace.client.admin.Quotas;
import io.millrace.error.ErrorCode;
import io.millrace.testing.FreePorts;
import io.millrace.testing.FullStage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A link between two brokers. Each test has its own link, named as its topic. */
@Timeout(240)
@FullStage
class MirrorCopyTest {
    private static final ConditionFactory SOON = await().atMost(Duration.ofSeconds(90));
    private static VersionProxy proxy;
    private static TestBroker source;
    private static TestBroker mirror;
    private static MillraceClient sourceClient;
    private static MillraceClient mirrorClient;
    private static KafkaProducer<String, String> producer;

    @BeforeAll
    static void start(@TempDir Path directory) throws IOException {
        int proxied = FreePorts.take(1).get(0);
        proxy = new VersionProxy(proxied);
        source = TestBroker.startWithKafka(
                directory.resolve("source"),
                "kafka.outside-port=" + proxied,
                "kafka.outside-advertised-host=127.0.0.1",
                "kafka.outside-advertised-port=" + proxy.port());
        Files.writeString(directory.resolve("proxied.properties"), "bootstrap.servers=127.0.0.1:" + proxy.port());
        Files.writeString(directory.resolve("old.properties"), "bootstrap.servers=127.0.0.1:" + source.kafkaPort());
        mirror = TestBroker.startWithKafka(directory.resolve("mirror"), "mirror.sources=" + directory);
        sourceClient = Millrace.connect("127.0.0.1:" + source.grpcPort());
        mirrorClient = Millrace.connect("127.0.0.1:" + mirror.grpcPort());
        producer = new KafkaProducer<>(source.kafkaConfig(), new StringSerializer(), new StringSerializer());
    }

    @AfterAll
    static void stop() throws IOException {
        producer.close();
        mirrorClient.close();
        sourceClient.close();
        mirror.close();
        proxy.close();
        source.close();
    }

    private static Mirrors mirrors() {
        return mirrorClient.admin().mirrors();
    }

    private static void link(String topic, Map<String, String> settings) {
        sourceClient.admin().createTopic(NewTopic.of(topic, 1).configuredBy(settings));
        mirrors().create(NewLink.of(topic, "old").topics(topic));
    }

    private static void send(String topic, String... keys) {
        for (String key : keys) {
            var _ = producer.send(new ProducerRecord<>(topic, 0, key, "value"));
        }
        producer.flush();
    }

    private static double metric(String name, String topic) {
        return mirror.metrics()
                .lines()
                .filter(line -> line.startsWith("millrace_mirror_" + name + "{") && line.contains('"' + topic + '"'))
                .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))))
                .findAny()
                .orElse(Double.NaN);
    }

    private static void awaitEnd(String topic, long end) {
        SOON.ignoreExceptionsMatching(Failures.retriableOr(ErrorCode.UNKNOWN_TOPIC))
                .until(() -> mirrors().describe(topic, topic).partitions().stream()
                        .limit(1)
                        .anyMatch(first -> first.logEnd().orElse(-1) == end));
    }

    private static void pause(String topic) {
        mirrors().pause(topic);
        SOON.until(() -> Thread.getAllStackTraces().keySet().stream()
                .noneMatch(thread -> thread.getName().equals("broker-mirror-fetcher-" + topic)));
    }

    /** Returns the offsets and keys that a reader of uncommitted records gets from the mirror. */
    private static List<String> read(String topic) {
        TopicPartition partition = new TopicPartition(topic, 0);
        List<String> found = new ArrayList<>();
        try (var consumer =
                new KafkaConsumer<>(mirror.kafkaConfig(), new StringDeserializer(), new StringDeserializer())) {
            consumer.assign(List.of(partition));
            consumer.seekToBeginning(List.of(partition));
            long end = consumer.endOffsets(List.of(partition)).getOrDefault(partition, 0L);
            while (consumer.position(partition) < end) {
                consumer.poll(Duration.ofMillis(50)).forEach(record -> found.add(record.offset() + record.key()));
            }
        }
        return found;
    }

    @Test
    void copiesCommittedRecordsAndFindsOneThatTheSourceHasErased() {
        link("orders", Map.of());
        Map<String, Object> config = new HashMap<>(source.kafkaConfig());
        config.put("transactional.id", "writer");
        try (var writer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
            writer.initTransactions();
            writer.beginTransaction();
            var _ = writer.send(new ProducerRecord<>("orders", 0, "a", "value"));
            writer.flush();
            writer.abortTransaction();
            writer.beginTransaction();
            var _ = writer.send(new ProducerRecord<>("orders", 0, "b", "value"));
            writer.commitTransaction();
        }
        awaitEnd("orders", 4);
        send("orders", "c", "d");
        awaitEnd("orders", 6);

        assertThat(read("orders")).containsExactly("2b", "4c", "5d");
        assertThat(mirrors().verify("orders", "orders")).isEqualTo(new Mirrors.Comparison(3, List.of()));
        SOON.until(() -> metric("bytes_total", "orders") > 0 && metric("lag_records", "orders") == 0);

        sourceClient.admin().eraseKey("orders", "c".getBytes(UTF_8), progress -> {});
        SOON.untilAsserted(() -> assertThat(read("orders")).containsExactly("2b", "5d"));
        send("orders", "e");
        awaitEnd("orders", 7);
        assertThat(mirrors().verify("orders", "orders")).isEqualTo(new Mirrors.Comparison(3, List.of()));
    }

    @Test
    void aComparisonOutlastsAnElectionAtTheSource() {
        link("elected", Map.of());
        send("elected", "a", "b");
        awaitEnd("elected", 2);

        int shard = sourceClient
                .admin()
                .describeTopic("elected")
                .partitions()
                .get(0)
                .shard();
        PreferredLeaders.depose(source, shard);

        assertThat(mirrors().verify("elected", "elected")).isEqualTo(new Mirrors.Comparison(2, List.of()));
    }

    @Test
    void removesARecordWhoseTombstoneItHasMissed() {
        link("users", Map.of("cleanup.policy", "compact", "delete.retention.millis", "0"));
        send("users", "a", "b");
        awaitEnd("users", 2);
        pause("users");
        send("users", "a", "c");
        // As after a tombstone has expired, no record of the key is left.
        sourceClient.admin().eraseKey("users", "a".getBytes(UTF_8), progress -> {});
        mirrors().resume("users");

        SOON.untilAsserted(() -> assertThat(read("users")).containsExactly("1b", "3c"));
    }

    @Test
    void aFullNamespaceSuspendsTheCopyAndOffsetsLostMeanwhileAreCounted() {
        Admin admin = mirrorClient.admin();
        link("logs", Map.of());
        send("logs", "a");
        awaitEnd("logs", 1);
        admin.quotas().set(Quotas.Entity.NAMESPACE, "*", Map.of(Quotas.Kind.STORED_BYTES, 0L));
        try {
            send("logs", "b", "c", "d");
            SOON.untilAsserted(() -> assertThat(mirrors().describe("logs", "logs"))
                    .extracting(MirrorTopic::problem)
                    .asString()
                    .contains("is full"));
            sourceClient.admin().trimTopic("logs", Map.of(0, 3L));
        } finally {
            admin.quotas().unset(Quotas.Entity.NAMESPACE, "*", Set.of(Quotas.Kind.STORED_BYTES));
        }

        SOON.untilAsserted(() -> assertThat(read("logs")).containsExactly("3d"));
        SOON.until(() -> metric("lost_offsets_total", "logs") == 2);
    }

    /** Redpanda 23.1 to 25.1 differ only in these two requests. They have no topic IDs. */
    private static Map<ApiKeys, Integer> redpanda(int metadata, int listGroups) {
        return Map.ofEntries(
                Map.entry(ApiKeys.API_VERSIONS, 3),
                Map.entry(ApiKeys.METADATA, metadata),
                Map.entry(ApiKeys.FETCH, 11),
                Map.entry(ApiKeys.LIST_OFFSETS, 4),
                Map.entry(ApiKeys.OFFSET_FOR_LEADER_EPOCH, 4),
                Map.entry(ApiKeys.FIND_COORDINATOR, 3),
                Map.entry(ApiKeys.OFFSET_FETCH, 7),
                Map.entry(ApiKeys.LIST_GROUPS, listGroups),
                Map.entry(ApiKeys.DESCRIBE_GROUPS, 5),
                Map.entry(ApiKeys.DESCRIBE_CONFIGS, 4),
                Map.entry(ApiKeys.DESCRIBE_ACLS, 2));
    }

    private static KafkaConsumer<String, String> consumer(TestBroker broker, String group) {
        Map<String, Object> config = new HashMap<>(broker.kafkaConfig());
        config.put("group.id", group);
        return new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
    }

    @Test
    void aTopicAndItsGroupMoveWithTheVersionsOfRedpanda23() {
        proxy.offer(redpanda(7, 3));
        sourceClient.admin().createTopic(NewTopic.of("moved", 1));
        send("moved", "a", "b");
        var offsets = Map.of(new TopicPartition("moved", 0), new OffsetAndMetadata(1));
        try (var there = consumer(source, "moved")) {
            there.commitSync(offsets);
        }
        mirrors().create(NewLink.of("moved", "proxied").topics("moved").groups("moved"));
        awaitEnd("moved", 2);
        send("moved", "c");
        awaitEnd("moved", 3);

        assertThat(mirrors().verify("moved", "moved")).isEqualTo(new Mirrors.Comparison(3, List.of()));
        SOON.pollInterval(Duration.ofSeconds(1)).untilAsserted(() -> {
            var result = mirrors().promote("moved", List.of("moved"));
            assertThat(result.promoted()).as("%s", result).hasSize(1);
        });
        try (var here = consumer(mirror, "moved")) {
            assertThat(here.committed(offsets.keySet())).isEqualTo(offsets);
        }
    }

    @Test
    void aRecreatedTopicFailsWithTheVersionsOfRedpanda25() {
        proxy.offer(redpanda(8, 4));
        sourceClient.admin().createTopic(NewTopic.of("again", 1));
        send("again", "old");
        mirrors().create(NewLink.of("again", "proxied").topics("again"));
        awaitEnd("again", 1);
        pause("again");
        sourceClient.admin().deleteTopic("again");
        sourceClient.admin().createTopic(NewTopic.of("again", 1));
        try (var writer = new KafkaProducer<>(source.kafkaConfig(), new StringSerializer(), new StringSerializer())) {
            for (int i = 0; i < 2; i++) {
                var _ = writer.send(new ProducerRecord<>("again", 0, "new", "value"));
                writer.flush();
            }
        }
        mirrors().resume("again");

        SOON.untilAsserted(
                () -> assertThat(mirrors().describe("again", "again").problem()).contains("diverged"));
        assertThat(read("again")).containsExactly("0old");
    }

    @Test
    void aSourceWhoseFetchIsTooOldGetsNoLink() {
        proxy.offer(Map.of(ApiKeys.API_VERSIONS, 2, ApiKeys.METADATA, 7, ApiKeys.FETCH, 10));

        assertThatThrownBy(
                        () -> mirrors().create(NewLink.of("ancient", "proxied").topics("ancient")))
                .hasMessageContaining("is too old");
    }

    @Test
    void theVersionsOfKafka23AreTooOld() {
        proxy.offer(Map.of(ApiKeys.API_VERSIONS, 2, ApiKeys.METADATA, 8, ApiKeys.FETCH, 11, ApiKeys.OFFSET_FETCH, 5));

        assertThatThrownBy(() -> mirrors().create(NewLink.of("stale", "proxied").topics("stale")))
                .hasMessageContaining("needs Kafka 2.4");
    }
}
