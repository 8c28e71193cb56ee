package io.millrace.bench.compare;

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
    private final Map<String, Object> connection;
    private final Admin admin;
    private final KafkaProducer<byte[], byte[]> producer;

    KafkaClient(String bootstrap, Map<String, Object> producerSettings) {
        connection = Map.of("bootstrap.servers", bootstrap);
        admin = Admin.create(connection);
        Map<String, Object> settings = new HashMap<>(connection);
        settings.putAll(producerSettings);
        producer = new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer());
    }

    @Override
    public void createTopic(String topic) {
        await(admin.createTopics(List.of(new NewTopic(topic, PARTITIONS, (short) REPLICAS)))
                .all());
    }

    @Override
    public void deleteTopic(String topic) {
        await(admin.deleteTopics(List.of(topic)).all());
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
    public void send(String topic, @Nullable Integer partition, byte[] value, Consumer<@Nullable Throwable> done) {
        var unused = producer.send(
                new ProducerRecord<>(topic, partition, null, value), (stored, error) -> done.accept(error));
    }

    @Override
    public void flush() {
        producer.flush();
    }

    @Override
    public Reader read(String topic, boolean isFromStart) {
        var consumer = new KafkaConsumer<>(connection, new ByteArrayDeserializer(), new ByteArrayDeserializer());
        List<TopicPartition> partitions = IntStream.range(0, PARTITIONS)
                .mapToObj(number -> new TopicPartition(topic, number))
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
