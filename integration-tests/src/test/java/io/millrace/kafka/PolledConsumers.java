package io.millrace.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RebalanceInProgressException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Kafka's consumers in one group, polled by the test's thread. The group and its topic have the same name. Fails if a
 * partition has two readers, or if a member loses partitions without releasing them.
 */
final class PolledConsumers implements AutoCloseable {
    static final Map<String, Object> CONSUMER = Map.of("group.protocol", "consumer");

    final List<KafkaConsumer<String, String>> members = new ArrayList<>();
    final List<String> values = new ArrayList<>();
    final List<TopicPartition> revoked = new ArrayList<>();
    private final Set<TopicPartition> assigned = new HashSet<>();
    private final List<String> violations = new ArrayList<>();
    private final Map<String, Object> config;
    private final String name;
    private final int partitions;
    private final KafkaProducer<String, String> producer;
    private int produced;

    PolledConsumers(Map<String, Object> config, Admin admin, String name, int partitions) throws Exception {
        this.config = config;
        this.name = name;
        this.partitions = partitions;
        admin.createTopics(List.of(new NewTopic(name, partitions, (short) 1)))
                .all()
                .get();
        producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
    }

    KafkaConsumer<String, String> create(Map<String, Object> settings) {
        Map<String, Object> all = new HashMap<>(config);
        all.putAll(Map.of(
                "group.id",
                name,
                "auto.offset.reset",
                "earliest",
                "enable.auto.commit",
                false,
                "fetch.max.wait.ms",
                50));
        all.putAll(settings);
        KafkaConsumer<String, String> member =
                new KafkaConsumer<>(all, new StringDeserializer(), new StringDeserializer());
        members.add(member);
        return member;
    }

    @SuppressWarnings({"deprecation", "removal"}) // the listener of all supported client versions
    void start(Map<String, Object> settings) {
        create(settings).subscribe(List.of(name), new ConsumerRebalanceListener() {
            @Override
            public void onPartitionsAssigned(Collection<TopicPartition> some) {
                some.stream()
                        .filter(one -> !assigned.add(one))
                        .forEach(one -> violations.add(one + " has two readers"));
            }

            @Override
            public void onPartitionsRevoked(Collection<TopicPartition> some) {
                revoked.addAll(some);
                assigned.removeAll(some);
            }

            @Override
            public void onPartitionsLost(Collection<TopicPartition> some) {
                violations.add("lost " + some);
            }
        });
    }

    void stopOldest() {
        members.remove(0).close();
    }

    void pollUntil(BooleanSupplier condition) {
        await().pollInSameThread()
                .pollInterval(Duration.ofMillis(10))
                .atMost(Duration.ofSeconds(60))
                .until(() -> {
                    members.forEach(
                            member -> member.poll(Duration.ofMillis(10)).forEach(record -> values.add(record.value())));
                    assertThat(violations).isEmpty();
                    return condition.getAsBoolean();
                });
    }

    /** Waits for equal shares. Then writes a record to each partition, reads them all once, and commits. */
    void balanceAndRead() {
        pollUntil(() -> members.stream().allMatch(one -> one.assignment().size() == partitions / members.size()));
        for (int partition = 0; partition < partitions; partition++) {
            var _ = producer.send(new ProducerRecord<>(name, partition, null, "v" + produced++));
        }
        pollUntil(() -> values.size() >= produced && members.stream().allMatch(PolledConsumers::commit));
        assertThat(values).hasSize(produced).doesNotHaveDuplicates();
    }

    private static boolean commit(KafkaConsumer<String, String> member) {
        try {
            member.commitSync();
            return true;
        } catch (RebalanceInProgressException e) {
            return false;
        }
    }

    @Override
    public void close() {
        members.forEach(KafkaConsumer::close);
        producer.close();
    }
}
