package io.millrace.kafka;

import static io.millrace.kafka.TransactionClients.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.common.collect.Lists;
import io.millrace.record.ReservedHeaders;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ListShareGroupOffsetsSpec;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.SharePartitionOffsetInfo;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.jspecify.annotations.Nullable;

/** Kafka's clients for a share group, and a new topic of the same name. */
final class ShareClients implements AutoCloseable {
    final Admin admin;
    final String name;
    final Uuid topicId;
    private final Map<String, Object> config;
    private final List<KafkaShareConsumer<String, String>> consumers = new ArrayList<>();

    ShareClients(Map<String, Object> config, int partitions) throws Exception {
        this.config = config;
        this.name = "jobs-" + UUID.randomUUID();
        this.admin = Admin.create(config);
        this.topicId = admin.createTopics(List.of(new NewTopic(name, partitions, (short) 1)))
                .topicId(name)
                .get();
        set("share.auto.offset.reset", "earliest");
    }

    /** @param value null: the default */
    void set(String key, @Nullable String value) throws Exception {
        set(ConfigResource.Type.GROUP, key, value);
    }

    void set(ConfigResource.Type type, String key, @Nullable String value) throws Exception {
        var change = new AlterConfigOp(
                new ConfigEntry(key, value), value == null ? AlterConfigOp.OpType.DELETE : AlterConfigOp.OpType.SET);
        admin.incrementalAlterConfigs(Map.of(new ConfigResource(type, name), List.of(change)))
                .all()
                .get();
    }

    ConfigEntry get(String key) throws Exception {
        var group = new ConfigResource(ConfigResource.Type.GROUP, name);
        return Objects.requireNonNull(
                        admin.describeConfigs(List.of(group)).all().get().get(group))
                .get(key);
    }

    /** Writes the numbers below {@code count} to the partitions in turn. Every third record has a priority. */
    void send(int count) {
        try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
            int partitions = producer.partitionsFor(name).size();
            for (int i = 0; i < count; i++) {
                var record = new ProducerRecord<>(name, i % partitions, "key", Integer.toString(i));
                record.headers()
                        .add(ReservedHeaders.PRIORITY, (i % 3 == 2 ? "5" : "0").getBytes(StandardCharsets.UTF_8));
                var _ = producer.send(record);
            }
        }
    }

    KafkaShareConsumer<String, String> consumer() {
        return consumer(config);
    }

    KafkaShareConsumer<String, String> consumer(Map<String, Object> login) {
        Map<String, Object> all = new HashMap<>(login);
        all.putAll(Map.of(
                "group.id",
                name,
                "share.acknowledgement.mode",
                "explicit",
                "fetch.max.wait.ms",
                50,
                "max.poll.records",
                50));
        var consumer = new KafkaShareConsumer<>(all, new StringDeserializer(), new StringDeserializer());
        consumer.subscribe(List.of(name));
        consumers.add(consumer);
        return consumer;
    }

    /** Returns the next records, without acknowledging them. */
    static List<ConsumerRecord<String, String>> poll(KafkaShareConsumer<String, String> consumer) {
        // Within one long poll, the client may not notice what its background thread has received.
        return await().atMost(PATIENCE)
                .pollInSameThread()
                .pollInterval(Duration.ofMillis(1))
                .until(() -> Lists.newArrayList(consumer.poll(Duration.ofMillis(100))), records -> !records.isEmpty());
    }

    static void commit(
            KafkaShareConsumer<String, String> consumer,
            List<ConsumerRecord<String, String>> records,
            AcknowledgeType type) {
        records.forEach(record -> consumer.acknowledge(record, type));
        assertThat(consumer.commitSync().values()).isNotEmpty().allMatch(Optional::isEmpty);
    }

    /** Acknowledges at least so many records, and returns them. */
    static List<ConsumerRecord<String, String>> take(
            KafkaShareConsumer<String, String> consumer, int count, AcknowledgeType type) {
        List<ConsumerRecord<String, String>> all = new ArrayList<>();
        while (all.size() < count) {
            var some = poll(consumer);
            commit(consumer, some, type);
            all.addAll(some);
        }
        return all;
    }

    Collection<SharePartitionOffsetInfo> offsets() throws Exception {
        return admin.listShareGroupOffsets(Map.of(name, new ListShareGroupOffsetsSpec()))
                .partitionsToOffsetInfo(name)
                .get()
                .values();
    }

    long lag() throws Exception {
        return offsets().stream().mapToLong(one -> one.lag().orElseThrow()).sum();
    }

    void reset(int partition, long offset) throws Exception {
        admin.alterShareGroupOffsets(name, Map.of(new TopicPartition(name, partition), offset))
                .all()
                .get();
    }

    /** Closes the consumers, and waits until the group is empty. */
    void stop() {
        consumers.forEach(KafkaShareConsumer::close);
        await().atMost(PATIENCE)
                .until(() -> admin.describeShareGroups(List.of(name)).all().get().values().stream()
                        .allMatch(group -> group.members().isEmpty()));
    }

    @Override
    public void close() {
        consumers.forEach(KafkaShareConsumer::close);
        admin.close();
    }
}
