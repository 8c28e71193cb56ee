package io.millrace.testkit;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.Consumer;
import io.millrace.client.ConsumerRecord;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewTopic;
import io.millrace.client.Producer;
import io.millrace.client.ProducerRecord;
import io.millrace.client.TopicPartition;
import io.millrace.testing.FullStage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

/** A topic that keeps the latest record of each key, with a real broker and a turned clock. */
@Timeout(120)
@ExtendWith(MillraceExtension.class)
@FullStage
class CompactedTopicTest {
    private static final int KEYS = 20;

    private static List<ConsumerRecord> records(MillraceClient client, String topic) {
        List<ConsumerRecord> records = new ArrayList<>();
        try (Consumer consumer = client.newConsumer()) {
            consumer.assign(topic);
            Map<TopicPartition, Long> ends = consumer.endOffsets(consumer.assignment());
            while (ends.entrySet().stream().anyMatch(each -> consumer.position(each.getKey()) < each.getValue())) {
                consumer.poll(Duration.ofMillis(100)).forEach(records::add);
            }
        }
        return records;
    }

    private static String key(ConsumerRecord record) {
        return new String(Objects.requireNonNull(record.key()), UTF_8);
    }

    @Test
    void theLatestRecordOfEachKeyIsKeptAndTombstonesGoInTheEnd(Sandbox millrace, MillraceClient client) {
        String stock = millrace.name("stock");
        client.admin()
                .createTopic(NewTopic.of(stock, 2)
                        .configuredBy(Map.of(
                                "cleanup.policy", "compact",
                                "max.compaction.lag.millis", "60000",
                                "delete.retention.millis", "3600000")));
        Map<String, String> latest = new TreeMap<>();
        List<CompletableFuture<?>> sent = new ArrayList<>();
        try (Producer producer = client.newProducer()) {
            for (int i = 0; i < 1000; i++) {
                String key = "key-" + i % KEYS;
                String value = Integer.toString(i);
                sent.add(producer.send(ProducerRecord.of(stock, key.getBytes(UTF_8), value.getBytes(UTF_8))));
                latest.put(key, value);
                // Other keys follow, because the last record of a partition stays.
                if (i == 1000 - KEYS) {
                    sent.add(producer.send(ProducerRecord.of(stock, key.getBytes(UTF_8), null)));
                }
            }
            sent.forEach(CompletableFuture::join);
        }
        latest.remove("key-0");
        assertThat(records(client, stock)).hasSize(1001);

        millrace.clock().advance(Duration.ofMinutes(2));
        List<ConsumerRecord> left = records(client, stock);
        assertThat(left).hasSize(KEYS);
        assertThat(left).anyMatch(record -> key(record).equals("key-0") && record.value() == null);

        millrace.clock().advance(Duration.ofHours(2));
        Map<String, String> found = new TreeMap<>();
        records(client, stock)
                .forEach(record -> found.put(key(record), new String(Objects.requireNonNull(record.value()), UTF_8)));
        assertThat(found).isEqualTo(latest);
    }
}
