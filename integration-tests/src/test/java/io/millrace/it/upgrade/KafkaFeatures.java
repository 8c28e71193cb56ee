package io.millrace.it.upgrade;

import static io.millrace.it.upgrade.UpgradedCluster.EVENTUALLY;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.NewTopic;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** The part of {@link NewFeatures} that needs Kafka's client. */
record KafkaFeatures(UpgradedCluster cluster) {
    /** Has committed {@link StoredData#COMMITTED} before the upgrade. */
    static final String GROUP = "shipping";

    private static final Duration POLL = Duration.ofMillis(200);

    void store() {
        try (KafkaConsumer<String, String> consumer = member("classic")) {
            EVENTUALLY.until(() -> {
                consumer.poll(POLL);
                return !consumer.assignment().isEmpty();
            });
            consumer.commitSync(consumer.assignment().stream()
                    .collect(Collectors.toMap(
                            partition -> partition, any -> new OffsetAndMetadata(StoredData.COMMITTED))));
        }
    }

    void continueGroupInTransactions() {
        cluster.brokers.createTopic(NewTopic.of("shipments", 2));
        List<String> unread = StoredData.values(cluster.client, "orders", StoredData.COMMITTED);
        try (KafkaConsumer<String, String> consumer = member("consumer");
                KafkaProducer<String, String> producer = new KafkaProducer<>(
                        config(Map.of("transactional.id", GROUP)), new StringSerializer(), new StringSerializer())) {
            producer.initTransactions();
            EVENTUALLY.untilAsserted(() -> {
                ConsumerRecords<String, String> orders = consumer.poll(POLL);
                if (!orders.isEmpty()) {
                    producer.beginTransaction();
                    for (var order : orders) {
                        var _ = producer.send(new ProducerRecord<>("shipments", order.key(), order.value()));
                    }
                    producer.sendOffsetsToTransaction(orders.nextOffsets(), consumer.groupMetadata());
                    producer.commitTransaction();
                }
                assertThat(StoredData.values(cluster.client, "shipments", 0))
                        .containsExactlyInAnyOrderElementsOf(unread);
            });
        }
        EVENTUALLY.untilAsserted(() -> assertThat(StoredData.positions(cluster.client, GROUP, "orders"))
                .allMatch(position -> position >= StoredData.ORDERS_PER_PARTITION));
    }

    void share() throws Exception {
        try (Admin admin = Admin.create(config(Map.of()))) {
            var earliest =
                    new AlterConfigOp(new ConfigEntry("share.auto.offset.reset", "earliest"), AlterConfigOp.OpType.SET);
            admin.incrementalAlterConfigs(
                            Map.of(new ConfigResource(ConfigResource.Type.GROUP, "packing"), List.of(earliest)))
                    .all()
                    .get();
        }
        List<String> all = StoredData.values(cluster.client, "orders", 0);
        List<String> read = new ArrayList<>();
        try (KafkaShareConsumer<String, String> consumer = new KafkaShareConsumer<>(
                config(Map.of("group.id", "packing")), new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of("orders"));
            EVENTUALLY.untilAsserted(() -> {
                consumer.poll(POLL).forEach(order -> read.add(order.value()));
                assertThat(read).hasSameElementsAs(all);
            });
        }
    }

    private KafkaConsumer<String, String> member(String protocol) {
        Map<String, Object> config = config(Map.of(
                "group.id",
                GROUP,
                "group.protocol",
                protocol,
                "enable.auto.commit",
                "false",
                "isolation.level",
                "read_committed"));
        KafkaConsumer<String, String> consumer =
                new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
        consumer.subscribe(List.of("orders"));
        return consumer;
    }

    private Map<String, Object> config(Map<String, String> more) {
        Map<String, Object> config = new HashMap<>(more);
        config.put("bootstrap.servers", cluster.kafkaBootstrap());
        return config;
    }
}
