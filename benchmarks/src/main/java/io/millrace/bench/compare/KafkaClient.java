package io.millrace.bench.compare;

import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.jspecify.annotations.Nullable;

/** Kafka's Java client, with its defaults except for the given producer settings. */
final class KafkaClient implements Client {
    private final Map<String, Object> connection = new HashMap<>();
    private final Admin admin;
    private final KafkaProducer<byte[], byte[]> producer;

    KafkaClient(String bootstrap, @Nullable Path authority, Map<String, Object> producerSettings) {
        connection.put("bootstrap.servers", bootstrap);
        if (authority != null) {
            connection.put("security.protocol", "SSL");
            connection.put("ssl.truststore.type", "PEM");
            connection.put("ssl.truststore.location", authority.toString());
        }
        admin = Admin.create(connection);
        Map<String, Object> settings = new HashMap<>(connection);
        settings.putAll(producerSettings);
        producer = new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer());
    }

    @Override
    public void createTopic(Topic topic) {
        NewTopic created = new NewTopic(topic.name(), topic.partitions(), (short) topic.replicas());
        await(admin.createTopics(List.of(created.configs(topic.settings()))).all());
        // A Kafka broker that is still creating a partition rejects the first batch. If it accepts a later one, it
        // rejects the retry as out of order until the delivery timeout. So the first batch is sent alone.
        for (int partition = 0; partition < topic.partitions(); partition++) {
            var unused = producer.send(new ProducerRecord<>(topic.name(), partition, null, new byte[0]));
        }
        producer.flush();
    }

    @Override
    public int leader(String topic) {
        return await(admin.describeTopics(List.of(topic)).allTopicNames())
                .values()
                .iterator()
                .next()
                .partitions()
                .get(0)
                .leader()
                .id();
    }

    @Override
    public void send(String topic, byte[] value, Consumer<@Nullable Throwable> done) {
        var unused = producer.send(new ProducerRecord<>(topic, value), (stored, error) -> done.accept(error));
    }

    @Override
    public void flush() {
        producer.flush();
    }

    @Override
    public Reader read(Topic topic, boolean isFromStart) {
        var consumer = new KafkaConsumer<>(connection, new ByteArrayDeserializer(), new ByteArrayDeserializer());
        List<TopicPartition> partitions = IntStream.range(0, topic.partitions())
                .mapToObj(number -> new TopicPartition(topic.name(), number))
                .toList();
        consumer.assign(partitions);
        (isFromStart ? consumer.beginningOffsets(partitions) : consumer.endOffsets(partitions)).forEach(consumer::seek);
        return new Reader() {
            @Override
            public void poll(Consumer<byte[]> sink) {
                consumer.poll(Duration.ofMillis(100)).forEach(record -> sink.accept(record.value()));
            }

            @Override
            public void close() {
                consumer.close();
            }
        };
    }

    @Override
    public void close() {
        producer.close();
        admin.close();
    }

    private static <T> T await(KafkaFuture<T> future) {
        return future.toCompletionStage().toCompletableFuture().join();
    }
}
