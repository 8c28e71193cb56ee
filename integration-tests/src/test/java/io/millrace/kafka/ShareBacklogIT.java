package io.millrace.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.common.io.Closer;
import io.millrace.it.cluster.ForkedBroker;
import io.millrace.it.cluster.ProcessCost;
import io.millrace.testing.Nightly;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Twenty share groups consume a backlog on 1,000 partitions from a broker with a heap of 512 MiB. */
@Nightly
class ShareBacklogIT {
    private static final int GROUPS = 20;
    private static final int PARTITIONS = 1_000;

    /** Without a bound for the broker, the feeds would read all of these, which takes 2 GB. */
    private static final int RECORDS = 1_000;

    @Test
    void everyGroupReceivesFromEveryPartition(@TempDir Path directory) throws Exception {
        try (ForkedBroker broker = ForkedBroker.in(directory)
                        .heap("512m")
                        .with("--set", "kafka.port=0")
                        .start();
                Closer clients = Closer.create()) {
            String server = "127.0.0.1:" + broker.port("kafkaPort");
            var topic = new ShareClients(Map.of("bootstrap.servers", server), PARTITIONS);
            clients.register(topic::close);
            fill(server, topic.name);
            Map<KafkaShareConsumer<String, String>, BitSet> seen = new LinkedHashMap<>();
            for (int i = 0; i < GROUPS; i++) {
                seen.put(clients.register(consumer(server, topic, "group-" + i)), new BitSet());
            }
            await().atMost(Duration.ofMinutes(10))
                    .pollInSameThread()
                    .pollInterval(Duration.ofMillis(1))
                    .failFast(() -> !broker.process().isAlive())
                    .untilAsserted(() -> {
                        seen.forEach(ShareBacklogIT::poll);
                        assertThat(seen.values())
                                .extracting(BitSet::cardinality)
                                .containsOnly(PARTITIONS);
                    });
            long live = ProcessCost.liveHeapBytes(broker.process().pid());
            System.out.println("Live heap: " + (live >> 20) + " MiB");
            assertThat(live).isLessThan(320L << 20);
            assertThat(Files.readString(broker.log())).doesNotContain("OutOfMemoryError", "take turns");
        }
    }

    private static void fill(String server, String topic) {
        Map<String, Object> config = Map.of("bootstrap.servers", server, "batch.size", 64 << 10, "linger.ms", 200);
        try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
            for (int i = 0; i < PARTITIONS * RECORDS; i++) {
                var _ = producer.send(new ProducerRecord<>(topic, i / RECORDS, null, "job"));
            }
        }
    }

    private static KafkaShareConsumer<String, String> consumer(String server, ShareClients topic, String group)
            throws Exception {
        var earliest =
                new AlterConfigOp(new ConfigEntry("share.auto.offset.reset", "earliest"), AlterConfigOp.OpType.SET);
        topic.admin
                .incrementalAlterConfigs(
                        Map.of(new ConfigResource(ConfigResource.Type.GROUP, group), List.of(earliest)))
                .all()
                .get();
        Map<String, Object> config = Map.of("bootstrap.servers", server, "group.id", group, "max.poll.records", 2_000);
        var consumer = new KafkaShareConsumer<>(config, new StringDeserializer(), new StringDeserializer());
        consumer.subscribe(List.of(topic.name));
        return consumer;
    }

    /** A consumer that has seen all partitions stops, and its group keeps its memory. */
    private static void poll(KafkaShareConsumer<String, String> consumer, BitSet seen) {
        if (seen.cardinality() < PARTITIONS) {
            consumer.poll(Duration.ofMillis(10)).partitions().forEach(one -> seen.set(one.partition()));
        }
    }
}
