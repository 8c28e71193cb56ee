package io.millrace.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.broker.fixture.Shared;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.testing.FullStage;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.DescribeTopicsOptions;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicCollection;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.InvalidConfigurationException;
import org.apache.kafka.common.errors.InvalidPartitionsException;
import org.apache.kafka.common.errors.TopicExistsException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.serialization.StringSerializer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Kafka's own admin client, unchanged, against a broker. */
@FullStage
class AdminClientTest {
    @TempDir
    Path directory;

    private static <T> T get(KafkaFuture<T> future) throws Exception {
        return future.get(30, TimeUnit.SECONDS);
    }

    private static <K, V> V of(Map<K, V> all, K key) {
        return Objects.requireNonNull(all.get(key));
    }

    @Test
    void createsDescribesTrimsAndDeletesTopics() throws Exception {
        try (TestBroker broker = TestBroker.startWithKafka(directory);
                Admin admin = Admin.create(broker.kafkaConfig())) {
            assertThat(get(admin.describeCluster().nodes()))
                    .singleElement()
                    .satisfies(node -> assertThat(node.port()).isEqualTo(broker.kafkaPort()));
            NewTopic wanted = new NewTopic("orders", Optional.of(3), Optional.empty())
                    .configs(Map.of("cleanup.policy", "compact,delete", "segment.bytes", "1048576"));
            get(admin.createTopics(List.of(wanted)).all());
            assertThatThrownBy(() -> get(admin.createTopics(List.of(wanted)).all()))
                    .isInstanceOf(ExecutionException.class)
                    .hasCauseInstanceOf(TopicExistsException.class);
            assertThatThrownBy(() -> get(admin.createTopics(List.of(
                                    new NewTopic("packed", 1, (short) 1).configs(Map.of("compression.type", "rar"))))
                            .all()))
                    .hasCauseInstanceOf(InvalidConfigurationException.class);

            assertThat(get(admin.listTopics().names())).containsExactly("orders");
            TopicDescription described =
                    of(get(admin.describeTopics(List.of("orders")).allTopicNames()), "orders");
            assertThat(get(admin.describeTopics(TopicCollection.ofTopicIds(List.of(described.topicId())))
                                    .allTopicIds())
                            .values())
                    .extracting(TopicDescription::name)
                    .containsExactly("orders");
            assertThat(described.partitions())
                    .hasSize(3)
                    .allSatisfy(partition -> assertThat(partition.isr()).hasSize(1));
            ConfigResource resource = new ConfigResource(ConfigResource.Type.TOPIC, "orders");
            Config config = of(get(admin.describeConfigs(List.of(resource)).all()), resource);
            assertThat(config.get("cleanup.policy").value()).isEqualTo("compact,delete");
            assertThat(config.get("segment.bytes").value()).isEqualTo("1048576");
            assertThat(config.get("segment.bytes").isDefault()).isFalse();
            assertThat(config.get("max.message.bytes").isDefault()).isTrue();

            try (KafkaProducer<String, String> producer =
                    new KafkaProducer<>(broker.kafkaConfig(), new StringSerializer(), new StringSerializer())) {
                for (int i = 0; i < 4; i++) {
                    producer.send(new ProducerRecord<>("orders", 1, "k" + i, "v"))
                            .get(30, TimeUnit.SECONDS);
                }
            }
            assertThat(of(of(get(admin.describeLogDirs(List.of(1)).allDescriptions()), 1), "data")
                            .replicaInfos())
                    .hasSize(3)
                    .hasEntrySatisfying(
                            new TopicPartition("orders", 1),
                            replica -> assertThat(replica.size()).isPositive());
            TopicPartition partition = new TopicPartition("orders", 1);
            assertThat(get(of(
                                    admin.deleteRecords(Map.of(partition, RecordsToDelete.beforeOffset(-1)))
                                            .lowWatermarks(),
                                    partition))
                            .lowWatermark())
                    .isEqualTo(4);

            get(admin.deleteTopics(List.of("orders")).all());
            assertThatThrownBy(() -> get(admin.deleteTopics(List.of("orders")).all()))
                    .hasCauseInstanceOf(UnknownTopicOrPartitionException.class);
        }
    }

    private static String setting(Admin admin, ConfigResource topic, String name) throws Exception {
        Config config = of(get(admin.describeConfigs(List.of(topic)).all()), topic);
        return config.get(name).value() + (config.get(name).isDefault() ? " by default" : "");
    }

    private static AlterConfigOp op(String name, @Nullable String value, AlterConfigOp.OpType type) {
        return new AlterConfigOp(new ConfigEntry(name, value), type);
    }

    @Test
    void changesSettings(@Shared TestBroker broker) throws Exception {
        try (Admin admin = Admin.create(broker.kafkaConfig())) {
            get(admin.createTopics(List.of(new NewTopic("t", 1, (short) 1))).all());
            ConfigResource topic = new ConfigResource(ConfigResource.Type.TOPIC, "t");
            get(admin.incrementalAlterConfigs(Map.of(
                            topic,
                            List.of(
                                    op("retention.ms", "3600000", AlterConfigOp.OpType.SET),
                                    op("segment.bytes", "2097152", AlterConfigOp.OpType.SET),
                                    op("cleanup.policy", "compact", AlterConfigOp.OpType.APPEND))))
                    .all());
            assertThat(setting(admin, topic, "retention.ms")).isEqualTo("3600000");
            assertThat(setting(admin, topic, "segment.bytes")).isEqualTo("2097152");
            assertThat(setting(admin, topic, "cleanup.policy")).isIn("delete,compact", "compact,delete");
            get(admin.incrementalAlterConfigs(Map.of(
                            topic,
                            List.of(
                                    op("segment.bytes", null, AlterConfigOp.OpType.DELETE),
                                    op("cleanup.policy", "delete", AlterConfigOp.OpType.SUBTRACT))))
                    .all());
            assertThat(setting(admin, topic, "segment.bytes")).isEqualTo("1073741824 by default");
            assertThat(setting(admin, topic, "cleanup.policy")).isEqualTo("compact");
            assertThat(setting(admin, topic, "retention.ms")).isEqualTo("3600000");
            assertThatThrownBy(() -> get(admin.incrementalAlterConfigs(
                                    Map.of(topic, List.of(op("retention.seconds", "1", AlterConfigOp.OpType.SET))))
                            .all()))
                    .hasCauseInstanceOf(InvalidConfigurationException.class);
        }
    }

    @Test
    void addsPartitions(@Shared TestBroker broker) throws Exception {
        try (Admin admin = Admin.create(broker.kafkaConfig());
                KafkaProducer<String, String> producer =
                        new KafkaProducer<>(broker.kafkaConfig(), new StringSerializer(), new StringSerializer())) {
            get(admin.createTopics(List.of(new NewTopic("t", 1, (short) 1))).all());
            get(admin.createPartitions(Map.of("t", NewPartitions.increaseTo(4))).all());
            assertThat(of(get(admin.describeTopics(List.of("t")).allTopicNames()), "t")
                            .partitions())
                    .hasSize(4);
            assertThat(producer.send(new ProducerRecord<>("t", 3, "k", "v"))
                            .get(30, TimeUnit.SECONDS)
                            .partition())
                    .isEqualTo(3);
            assertThatThrownBy(() -> get(admin.createPartitions(Map.of("t", NewPartitions.increaseTo(4)))
                            .all()))
                    .hasCauseInstanceOf(InvalidPartitionsException.class);
        }
    }

    @Test
    void describesTopicsInPages(@Shared TestBroker broker) throws Exception {
        try (Admin admin = Admin.create(broker.kafkaConfig())) {
            get(admin.createTopics(List.of(new NewTopic("a", 3, (short) 1), new NewTopic("b", 4, (short) 1)))
                    .all());
            Map<String, TopicDescription> described = get(admin.describeTopics(
                            List.of("b", "a"), new DescribeTopicsOptions().partitionSizeLimitPerResponse(2))
                    .allTopicNames());
            assertThat(described.values())
                    .allSatisfy(topic -> assertThat(topic.partitions())
                            .extracting(TopicPartitionInfo::partition)
                            .containsExactlyElementsOf(
                                    IntStream.range(0, topic.name().equals("a") ? 3 : 4)
                                            .boxed()
                                            .toList())
                            .hasSize(topic.name().equals("a") ? 3 : 4))
                    .hasSize(2);
            assertThatThrownBy(
                            () -> get(admin.describeTopics(List.of("missing")).allTopicNames()))
                    .hasCauseInstanceOf(UnknownTopicOrPartitionException.class);
            assertThat(get(admin.listConfigResources().all()))
                    .contains(
                            new ConfigResource(ConfigResource.Type.TOPIC, "a"),
                            new ConfigResource(ConfigResource.Type.BROKER, "1"));
        }
    }
}
