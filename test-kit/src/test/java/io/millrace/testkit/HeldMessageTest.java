package io.millrace.testkit;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.millrace.client.MillraceClient;
import io.millrace.client.PartitionDescription;
import io.millrace.client.PoisonException;
import io.millrace.client.Producer;
import io.millrace.client.ProducerRecord;
import io.millrace.client.QueueSettings;
import io.millrace.client.QueueWorker;
import io.millrace.testing.FullStage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

/** A message that lies aside in a queue is kept beyond its time, and only the last record with it. */
@Timeout(120)
@ExtendWith(MillraceExtension.class)
@FullStage
class HeldMessageTest {
    private static final int MESSAGES = 3_000;
    private static final String PADDING = "x".repeat(90);

    private static PartitionDescription partition(MillraceClient client, String topic) {
        return client.admin().describeTopic(topic).partitions().get(0);
    }

    @Test
    void oneDeadMessageKeepsNoOther(Sandbox millrace, MillraceClient client) {
        String topic = millrace.topic("jobs", 1);
        client.admin()
                .alterTopicConfig(
                        topic, Map.of("retention.millis", "600000", "retain.unconsumed.millis", "3600000"), Set.of());
        String queue = millrace.name("work");
        client.queues().create(queue, topic, true, QueueSettings.DEFAULT);
        try (Producer producer = client.newProducer()) {
            List<CompletableFuture<?>> sent = new ArrayList<>();
            for (int n = 0; n < MESSAGES; n++) {
                sent.add(producer.send(ProducerRecord.of(topic, null, (n + PADDING).getBytes(UTF_8))));
            }
            sent.forEach(CompletableFuture::join);
        }
        try (QueueWorker _ = client.work(queue).concurrency(16).handle(message -> {
            if (message.offset() == 7) {
                throw new PoisonException("never");
            }
        })) {
            await().atMost(Duration.ofSeconds(60))
                    .until(() ->
                            client.queues().describe(queue).partitions().get(0).acked() == MESSAGES - 1);
        }
        assertThat(partition(client, topic).bytes()).isGreaterThan(MESSAGES * 90L);

        millrace.clock().advance(Duration.ofMinutes(20));
        await().atMost(Duration.ofSeconds(30))
                .untilAsserted(
                        () -> assertThat(partition(client, topic).bytes()).isLessThan(1_000));
        assertThat(client.queues().dead(queue, 10))
                .singleElement()
                .satisfies(dead -> assertThat(
                                new String(Objects.requireNonNull(dead.message().value()), UTF_8))
                        .isEqualTo("7" + PADDING));
        try (var consumer = client.newConsumer()) {
            consumer.assign(topic);
            consumer.seek(consumer.assignment().iterator().next(), MESSAGES - 1);
            assertThat(consumer.poll(Duration.ofSeconds(30)))
                    .as("the last record stays, so that positions reach the end")
                    .anyMatch(record -> record.offset() == MESSAGES - 1);
        }
        client.queues().delete(queue, true);
    }
}
