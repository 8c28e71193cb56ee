package io.millrace.it.load;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.it.check.History;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * Kafka's clients on partition 0 of a {@link Workload}'s topic, in its history: an idempotent producer, and a consumer
 * of each group protocol. A consumer fails if it loses its position or its generation.
 */
public final class KafkaWorkload implements AutoCloseable {
    /** Each is named after its protocol. */
    public static final List<String> GROUPS = List.of("classic", "consumer");

    public static final String SHARE_GROUP = "share";

    private static final int PRODUCER = 1_000;

    private final String bootstrap;
    private final TopicPartition partition;
    private final History history;
    private final List<Meanwhile> clients = new ArrayList<>();
    private final Map<String, Long> reached = new ConcurrentHashMap<>();

    public KafkaWorkload(String bootstrap, String topic, History history) {
        this.bootstrap = bootstrap;
        this.partition = new TopicPartition(topic, 0);
        this.history = history;
        clients.add(Meanwhile.run("kafka-producer", this::produce));
        GROUPS.forEach(group -> clients.add(Meanwhile.run("kafka-" + group, goesOn -> consume(group, goesOn))));
        clients.add(Meanwhile.run("kafka-share", this::share));
    }

    private void produce(BooleanSupplier goesOn) {
        try (var producer = new KafkaProducer<>(
                Map.of("bootstrap.servers", bootstrap), new ByteArraySerializer(), new ByteArraySerializer())) {
            for (long next = 0; goesOn.getAsBoolean(); next++) {
                long sequence = next;
                byte[] value = Values.value(PRODUCER, sequence, History.NO_KEY, 100);
                var _ = producer.send(new ProducerRecord<>(partition.topic(), 0, null, value), (stored, failure) -> {
                    History.Fate fate = failure == null ? History.Fate.ACKNOWLEDGED : History.Fate.UNKNOWN;
                    history.sent(new History.Send(PRODUCER, sequence, 0, fate, stored.offset()));
                    reached.put("producer", stored.offset());
                });
                Worker.nap(10);
            }
        }
    }

    private void consume(String group, BooleanSupplier goesOn) {
        Map<String, Object> config = Map.of(
                "bootstrap.servers",
                bootstrap,
                "group.id",
                group,
                "group.protocol",
                group,
                "enable.auto.commit",
                false,
                "auto.offset.reset",
                "none");
        try (var consumer = new KafkaConsumer<>(config, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
            consumer.partitionsFor(partition.topic())
                    .forEach(one -> consumer.commitSync(
                            Map.of(new TopicPartition(one.topic(), one.partition()), new OffsetAndMetadata(0))));
            consumer.subscribe(List.of(partition.topic()));
            Set<Integer> generations = new HashSet<>();
            while (goesOn.getAsBoolean()) {
                var records = consumer.poll(Duration.ofMillis(100));
                records.forEach(one -> history.readAlong(
                        new History.Live(group, Values.seen(one.partition(), one.offset(), one.value()))));
                if (!records.isEmpty()) {
                    long position = consumer.position(partition);
                    consumer.commitSync();
                    assertThat(consumer.committed(Set.of(partition)).get(partition))
                            .extracting(OffsetAndMetadata::offset)
                            .isEqualTo(position);
                    generations.add(consumer.groupMetadata().generationId());
                    reached.put(group, position);
                }
            }
            assertThat(generations).as("generations of group " + group).hasSize(1);
        }
    }

    /** A record whose acknowledgement meets a change of leader may come again, but none may be missing. */
    private void share(BooleanSupplier goesOn) {
        shortenLocks();
        try (var consumer = new KafkaShareConsumer<>(
                Map.of("bootstrap.servers", bootstrap, "group.id", SHARE_GROUP),
                new ByteArrayDeserializer(),
                new ByteArrayDeserializer())) {
            consumer.subscribe(List.of(partition.topic()));
            BitSet seen = new BitSet();
            while (goesOn.getAsBoolean()) {
                consumer.poll(Duration.ofMillis(100)).records(partition).forEach(one -> seen.set((int) one.offset()));
                if (!seen.isEmpty()) {
                    reached.put(SHARE_GROUP, (long) seen.nextClearBit(seen.nextSetBit(0)));
                }
            }
        }
    }

    /** Such a record comes again only when its lock has ended. */
    private void shortenLocks() {
        var group = new ConfigResource(ConfigResource.Type.GROUP, SHARE_GROUP);
        var change =
                new AlterConfigOp(new ConfigEntry("share.record.lock.duration.ms", "2000"), AlterConfigOp.OpType.SET);
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", bootstrap))) {
            admin.incrementalAlterConfigs(Map.of(group, List.of(change)))
                    .all()
                    .toCompletionStage()
                    .toCompletableFuture()
                    .join();
        }
    }

    /** Whether the producer has written, and each group has committed, beyond an offset. Throws a client's failure. */
    public boolean hasPassed(long offset) {
        clients.forEach(Meanwhile::check);
        return reached.size() == clients.size() && reached.values().stream().allMatch(one -> one > offset);
    }

    public void finish() {
        close();
        clients.forEach(Meanwhile::finish);
    }

    @Override
    public void close() {
        clients.forEach(Meanwhile::close);
    }
}
