package io.millrace.it.mirror;

import static io.millrace.it.mirror.Migration.eventually;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.fixture.Failures;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.jspecify.annotations.Nullable;

/** Kafka's Java clients for one cluster, of Kafka or of Millrace. Settings are given as key=value. Thread safe. */
public final class KafkaClients implements AutoCloseable {
    public final String bootstrap;
    public final Admin admin;

    public KafkaClients(String bootstrap) {
        this.bootstrap = bootstrap;
        this.admin = Admin.create(config());
    }

    public static <T> T get(Future<T> result) {
        try {
            return result.get(3, TimeUnit.MINUTES);
        } catch (InterruptedException | ExecutionException | TimeoutException e) {
            throw new KafkaException(e);
        }
    }

    private static Map<String, String> parse(String... settings) {
        Map<String, String> parsed = new HashMap<>();
        Stream.of(settings).map(one -> one.split("=", 2)).forEach(pair -> parsed.put(pair[0], pair[1]));
        return parsed;
    }

    private Map<String, Object> config(String... settings) {
        Map<String, Object> config = new HashMap<>(parse(settings));
        config.put("bootstrap.servers", bootstrap);
        return config;
    }

    public KafkaProducer<String, String> producer(String... settings) {
        return new KafkaProducer<>(config(settings), new StringSerializer(), new StringSerializer());
    }

    public KafkaProducer<String, String> transactionalProducer(String id) {
        KafkaProducer<String, String> producer = producer("transactional.id=" + id, "transaction.timeout.ms=600000");
        producer.initTransactions();
        return producer;
    }

    /** Returns a consumer that reads committed records, and commits only when it is told to. */
    public KafkaConsumer<String, String> consumer(String... settings) {
        Map<String, Object> config = config(settings);
        config.putIfAbsent("isolation.level", "read_committed");
        config.put("enable.auto.commit", "false");
        config.put("fetch.max.wait.ms", "100");
        config.putIfAbsent("auto.offset.reset", "earliest");
        return new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
    }

    /** Creates a topic on broker 1. */
    public void createTopic(String name, int partitions, String... settings) {
        Map<Integer, List<Integer>> replicas = new HashMap<>();
        IntStream.range(0, partitions).forEach(number -> replicas.put(number, List.of(1)));
        createTopic(new NewTopic(name, replicas).configs(parse(settings)));
    }

    public void createTopic(NewTopic topic) {
        get(admin.createTopics(List.of(topic)).all());
        eventually("the leaders of " + topic.name())
                .ignoreExceptionsMatching(Failures::isRetriable)
                .until(() -> !ends(topic.name()).isEmpty());
    }

    /** Returns a record whose value is a number. */
    static ProducerRecord<String, String> numbered(String topic, int partition, long number) {
        var record = new ProducerRecord<>(topic, partition, "key-" + number, Long.toString(number));
        record.headers().add("trace", Long.toHexString(number).getBytes(UTF_8));
        return record;
    }

    /** Writes the numbers from {@code first} on, to the partitions in turn. */
    public void write(String topic, int first, int count, String... settings) {
        int partitions = partitions(topic).size();
        write(count, i -> numbered(topic, i % partitions, first + i), settings);
    }

    public void write(int count, IntFunction<ProducerRecord<String, String>> records, String... settings) {
        AtomicReference<@Nullable Exception> failure = new AtomicReference<>();
        try (var producer = producer(settings)) {
            for (int i = 0; i < count; i++) {
                var _ = producer.send(records.apply(i), (written, error) -> failure.compareAndSet(null, error));
            }
        }
        assertThat(failure.get()).isNull();
    }

    /** Returns the records of a topic, partition by partition. By default, these are the committed ones. */
    public <T> List<T> read(String topic, Function<ConsumerRecord<String, String>, T> extract, String... settings) {
        List<T> all = new ArrayList<>();
        try (var consumer = consumer(settings)) {
            for (TopicPartition partition : partitions(topic)) {
                consumer.assign(List.of(partition));
                long end = Objects.requireNonNull(
                        consumer.endOffsets(List.of(partition)).get(partition));
                eventually("the end of " + partition)
                        .pollInterval(Duration.ofNanos(1))
                        .until(() -> {
                            consumer.poll(Duration.ofMillis(20)).forEach(record -> all.add(extract.apply(record)));
                            return consumer.position(partition) >= end;
                        });
            }
        }
        return all;
    }

    /** Returns everything that a consumer sees of each record, as text. */
    List<String> content(String topic) {
        return read(topic, ConsumerRecord::toString);
    }

    public List<TopicPartition> partitions(String topic) {
        var description =
                get(admin.describeTopics(List.of(topic)).allTopicNames()).get(topic);
        return IntStream.range(
                        0, Objects.requireNonNull(description).partitions().size())
                .mapToObj(number -> new TopicPartition(topic, number))
                .toList();
    }

    List<Long> starts(String topic) {
        return offsets(topic, OffsetSpec.earliest());
    }

    public List<Long> ends(String topic) {
        return offsets(topic, OffsetSpec.latest());
    }

    private List<Long> offsets(String topic, OffsetSpec spec) {
        List<TopicPartition> partitions = partitions(topic);
        var found = admin.listOffsets(partitions.stream().collect(Collectors.toMap(one -> one, one -> spec)));
        return partitions.stream()
                .map(one -> get(found.partitionResult(one)).offset())
                .toList();
    }

    /** Deletes the records of partition 0 below an offset. */
    void trim(String topic, long start) {
        get(admin.deleteRecords(Map.of(new TopicPartition(topic, 0), RecordsToDelete.beforeOffset(start)))
                .all());
    }

    /** @param offsets by partition number */
    public void commit(String group, String topic, List<Long> offsets) {
        Map<TopicPartition, OffsetAndMetadata> all = new HashMap<>();
        offsets.forEach(offset -> all.put(new TopicPartition(topic, all.size()), new OffsetAndMetadata(offset)));
        get(admin.alterConsumerGroupOffsets(group, all).all());
    }

    /** Returns a group's offsets in a topic, in the order of the partitions that have one. */
    public List<Long> committed(String group, String topic) {
        Map<Integer, Long> offsets = new TreeMap<>();
        get(admin.listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata())
                .forEach((partition, offset) -> {
                    if (partition.topic().equals(topic) && offset != null) {
                        offsets.put(partition.partition(), offset.offset());
                    }
                });
        return List.copyOf(offsets.values());
    }

    @Override
    public void close() {
        admin.close(Duration.ZERO);
    }
}
