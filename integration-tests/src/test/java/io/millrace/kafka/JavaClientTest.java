package io.millrace.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.millrace.broker.fixture.TestBroker;
import io.millrace.testing.FullStage;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Kafka's own Java client, unchanged, against a broker. */
@FullStage
class JavaClientTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    @TempDir
    static Path directory;

    private static TestBroker broker;

    @BeforeAll
    static void start() throws Exception {
        broker = TestBroker.startWithKafka(directory);
    }

    @AfterAll
    static void stop() {
        broker.close();
    }

    private static KafkaProducer<String, String> producer(Map<String, Object> more) {
        Map<String, Object> config = new HashMap<>(broker.kafkaConfig());
        config.putAll(more);
        return new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
    }

    private static KafkaConsumer<String, String> consumer() {
        Map<String, Object> config = new HashMap<>(broker.kafkaConfig());
        config.put("auto.offset.reset", "none");
        config.put("enable.auto.commit", false);
        return new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
    }

    private static List<ConsumerRecord<String, String>> readAll(String topic) {
        try (KafkaConsumer<String, String> consumer = consumer()) {
            List<TopicPartition> partitions = consumer.partitionsFor(topic, TIMEOUT).stream()
                    .map(info -> new TopicPartition(topic, info.partition()))
                    .toList();
            consumer.assign(partitions);
            consumer.seekToBeginning(partitions);
            Map<TopicPartition, Long> ends = consumer.endOffsets(partitions, TIMEOUT);
            List<ConsumerRecord<String, String>> found = new ArrayList<>();
            long deadline = System.nanoTime() + TIMEOUT.toNanos();
            while (partitions.stream().anyMatch(each -> consumer.position(each, TIMEOUT) < ends.getOrDefault(each, 0L))
                    && System.nanoTime() < deadline) {
                consumer.poll(Duration.ofMillis(200)).forEach(found::add);
            }
            return found;
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"none", "gzip", "snappy", "lz4", "zstd"})
    void readsWhatItProduced(String codec) throws Exception {
        String topic = "codec-" + codec;
        List<Future<RecordMetadata>> sent = new ArrayList<>();
        try (KafkaProducer<String, String> producer = producer(Map.of("compression.type", codec))) {
            for (int i = 0; i < 1_000; i++) {
                ProducerRecord<String, String> record =
                        new ProducerRecord<>(topic, null, 1_700_000_000_000L + i, "key-" + i % 10, "värde " + i);
                record.headers().add("trace", ("t" + i).getBytes(StandardCharsets.UTF_8));
                sent.add(producer.send(record));
            }
            for (Future<RecordMetadata> each : sent) {
                assertThat(each.get(30, TimeUnit.SECONDS).hasOffset()).isTrue();
            }
        }
        List<ConsumerRecord<String, String>> found = readAll(topic);
        assertThat(found.stream().map(ConsumerRecord::value))
                .containsExactlyInAnyOrderElementsOf(
                        IntStream.range(0, 1_000).mapToObj(i -> "värde " + i).toList());
        for (ConsumerRecord<String, String> record : found) {
            int number = Integer.parseInt(record.value().substring("värde ".length()));
            assertThat(record.timestamp()).isEqualTo(1_700_000_000_000L + number);
            assertThat(record.key()).isEqualTo("key-" + number % 10);
            assertThat(new String(record.headers().lastHeader("trace").value(), StandardCharsets.UTF_8))
                    .isEqualTo("t" + number);
        }
    }

    @Test
    void findsOffsetsByTimeAndNoneAfterTheLastRecord() throws Exception {
        try (KafkaProducer<String, String> producer = producer(Map.of())) {
            for (int i = 0; i < 5; i++) {
                producer.send(new ProducerRecord<>("times", 0, 1_000L * (i + 1), null, "v" + i))
                        .get(30, TimeUnit.SECONDS);
            }
        }
        TopicPartition partition = new TopicPartition("times", 0);
        try (KafkaConsumer<String, String> consumer = consumer()) {
            assertThat(consumer.beginningOffsets(List.of(partition), TIMEOUT)).containsEntry(partition, 0L);
            assertThat(consumer.endOffsets(List.of(partition), TIMEOUT)).containsEntry(partition, 5L);
            var found = Objects.requireNonNull(
                    consumer.offsetsForTimes(Map.of(partition, 2_500L), TIMEOUT).get(partition));
            assertThat(found.offset()).isEqualTo(2);
            assertThat(found.timestamp()).isEqualTo(3_000);
            assertThat(consumer.offsetsForTimes(Map.of(partition, 9_000L), TIMEOUT))
                    .containsEntry(partition, null);
        }
    }

    @Test
    void theBrokersTimeIsReturned() throws Exception {
        try (Admin admin = Admin.create(broker.kafkaConfig());
                KafkaProducer<String, String> producer = producer(Map.of())) {
            admin.createTopics(List.of(new NewTopic("appended", 1, (short) 1)
                            .configs(Map.of("message.timestamp.type", "LogAppendTime"))))
                    .all()
                    .get(30, TimeUnit.SECONDS);
            RecordMetadata stored = producer.send(new ProducerRecord<>("appended", 0, 5L, "k", "v"))
                    .get(30, TimeUnit.SECONDS);
            assertThat(readAll("appended").get(0).timestamp())
                    .isEqualTo(stored.timestamp())
                    .isGreaterThan(1_700_000_000_000L);
        }
    }

    @Test
    void aPositionOutsideThePartitionIsCounted() throws Exception {
        try (KafkaProducer<String, String> producer = producer(Map.of());
                KafkaConsumer<String, String> consumer = consumer()) {
            producer.send(new ProducerRecord<>("short", 0, "k", "v")).get(30, TimeUnit.SECONDS);
            TopicPartition partition = new TopicPartition("short", 0);
            consumer.assign(List.of(partition));
            consumer.seek(partition, 99);
            assertThatThrownBy(() -> consumer.poll(TIMEOUT)).isInstanceOf(OffsetOutOfRangeException.class);
            assertThat(broker.metric("millrace_kafka_out_of_range_total")).isPositive();
            assertThat(broker.metric("millrace_kafka_requests_total")).isPositive();
        }
    }

    /** It is held until a response was sent, so that slow clients cannot fill the broker's memory. */
    @Test
    void theMemoryOfResponsesIsReleased() throws Exception {
        try (KafkaProducer<String, String> producer = producer(Map.of())) {
            for (int i = 0; i < 50; i++) {
                var _ = producer.send(new ProducerRecord<>("large", 0, null, "x".repeat(100_000)));
            }
        }
        assertThat(readAll("large")).hasSize(50);
        await().atMost(TIMEOUT).until(() -> broker.metric("millrace_inflight_bytes{lane=\"read\"}") == 0);
        assertThat(broker.metric("millrace_inflight_bytes{lane=\"append\"}")).isZero();
    }

    @Test
    void acceptsAnyLevelOfAcknowledgement() throws Exception {
        for (String acks : List.of("0", "1", "all")) {
            try (KafkaProducer<String, String> producer = producer(Map.of("acks", acks, "enable.idempotence", false))) {
                producer.send(new ProducerRecord<>("acks", 0, "k", acks)).get(30, TimeUnit.SECONDS);
            }
        }
        assertThat(readAll("acks").stream().map(ConsumerRecord::value)).containsExactly("0", "1", "all");
    }
}
