package io.millrace.it.faults.probe;

import io.millrace.it.cluster.ForkedCluster;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.function.BooleanSupplier;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RebalanceInProgressException;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.jspecify.annotations.Nullable;

/** Kafka's producer and consumer. With an ID, they also commit a transaction and a group's offset in each round trip. */
final class KafkaProbe implements Probe {
    private static final Duration POLL = Duration.ofMillis(200);

    private final String topic;
    private final boolean hasCoordinator;
    private final KafkaProducer<byte[], byte[]> producer;
    private final KafkaConsumer<byte[], byte[]> consumer;

    /** @param id the transactional ID and the group, or null for clients without a coordinator */
    KafkaProbe(ForkedCluster cluster, String topic, @Nullable String id) {
        this.topic = topic;
        hasCoordinator = id != null;
        Map<String, Object> producing = defaults(cluster);
        Map<String, Object> consuming = defaults(cluster);
        consuming.put("auto.offset.reset", "earliest");
        if (id != null) {
            producing.put("transactional.id", id);
            consuming.put("group.id", id);
        }
        producer = new KafkaProducer<>(producing, new ByteArraySerializer(), new ByteArraySerializer());
        consumer = new KafkaConsumer<>(consuming, new ByteArrayDeserializer(), new ByteArrayDeserializer());
        if (hasCoordinator) {
            producer.initTransactions();
            consumer.subscribe(List.of(topic));
        } else {
            consumer.assign(List.of(new TopicPartition(topic, 0)));
        }
    }

    static Map<String, Object> defaults(ForkedCluster cluster) {
        Map<String, Object> settings = new HashMap<>(cluster.credentials().kafkaProperties());
        settings.put("bootstrap.servers", cluster.kafkaBootstrap());
        return settings;
    }

    @Override
    public void roundTrip(long startNanos, BooleanSupplier running) throws InterruptedException, ExecutionException {
        if (hasCoordinator) {
            producer.beginTransaction();
        }
        producer.send(new ProducerRecord<>(topic, Probe.value(startNanos))).get();
        if (hasCoordinator) {
            producer.commitTransaction();
        }
        boolean hasRead = false;
        while (running.getAsBoolean() && !(hasRead && commitOffset())) {
            for (ConsumerRecord<byte[], byte[]> record : consumer.poll(POLL)) {
                hasRead |= Probe.isSince(record.value(), startNanos);
            }
        }
    }

    /** Returns false if the consumer must poll first, to join its group again. */
    private boolean commitOffset() {
        try {
            if (hasCoordinator) {
                consumer.commitSync();
            }
            return true;
        } catch (RebalanceInProgressException e) {
            return false;
        }
    }

    @Override
    public void close() {
        try (producer) {
            consumer.close();
        }
    }
}
