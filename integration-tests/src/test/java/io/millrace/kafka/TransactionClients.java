package io.millrace.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.common.util.concurrent.Futures;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.apache.kafka.clients.admin.AbortTransactionSpec;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Creates Kafka clients for tests of transactions. */
record TransactionClients(Map<String, Object> config) {
    static final Duration PATIENCE = Duration.ofSeconds(60);

    KafkaProducer<String, String> producer(String id) {
        return producer(id, 60_000);
    }

    KafkaProducer<String, String> producer(String id, int timeoutMillis) {
        Map<String, Object> all = new HashMap<>(config);
        all.putAll(Map.of("transactional.id", id, "transaction.timeout.ms", timeoutMillis));
        var producer = new KafkaProducer<>(all, new StringSerializer(), new StringSerializer());
        producer.initTransactions();
        return producer;
    }

    KafkaConsumer<String, String> consumer(Map<String, Object> more) {
        Map<String, Object> all = new HashMap<>(config);
        all.putAll(Map.of(
                "isolation.level",
                "read_committed",
                "enable.auto.commit",
                false,
                "auto.offset.reset",
                "earliest",
                "fetch.max.wait.ms",
                50));
        all.putAll(more);
        return new KafkaConsumer<>(all, new StringDeserializer(), new StringDeserializer());
    }

    /** Begins a transaction, and stores the values in the partitions in turn. */
    static void begin(KafkaProducer<String, String> producer, String topic, String... values) throws Exception {
        producer.beginTransaction();
        int partitions = producer.partitionsFor(topic).size();
        for (int i = 0; i < values.length; i++) {
            producer.send(new ProducerRecord<>(topic, i % partitions, values[i], values[i]))
                    .get();
        }
    }

    /** Returns the committed values up to the last stable offsets. */
    List<String> committed(String topic) {
        try (var consumer = consumer(Map.of())) {
            consumer.assign(consumer.partitionsFor(topic).stream()
                    .map(one -> new TopicPartition(topic, one.partition()))
                    .toList());
            Map<TopicPartition, Long> ends = consumer.endOffsets(consumer.assignment());
            List<String> values = new ArrayList<>();
            await().atMost(PATIENCE).pollInSameThread().until(() -> {
                consumer.poll(Duration.ofMillis(50)).forEach(record -> values.add(record.value()));
                return ends.entrySet().stream().allMatch(end -> consumer.position(end.getKey()) >= end.getValue());
            });
            return values;
        }
    }

    void awaitCommitted(String topic, String... values) {
        await().atMost(PATIENCE)
                .untilAsserted(() -> assertThat(committed(topic)).containsExactlyInAnyOrder(values));
    }

    /** Aborts the open transaction of a partition with the calls of {@code kafka-transactions.sh abort}. */
    static void abortOpen(Admin admin, TopicPartition partition) {
        var open = Objects.requireNonNull(Futures.getUnchecked(
                        admin.describeProducers(List.of(partition)).partitionResult(partition)))
                .activeProducers()
                .stream()
                .filter(one -> one.currentTransactionStartOffset().isPresent())
                .findAny()
                .orElseThrow();
        var spec = new AbortTransactionSpec(partition, open.producerId(), (short) open.producerEpoch(), 0);
        var _ = Futures.getUnchecked(admin.abortTransaction(spec).all());
    }
}
