package io.millrace.testkit;

import static io.millrace.testkit.Jobs.SOON;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.millrace.client.ConsumerRecord;
import io.millrace.client.MillraceClient;
import io.millrace.client.PoisonException;
import io.millrace.client.Producer;
import io.millrace.client.ProducerConfig;
import io.millrace.client.ProducerRecord;
import io.millrace.record.Compression;
import io.millrace.testing.FullStage;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

/** A dead-letter topic with default settings takes every record that another such topic has accepted. */
@Timeout(120)
@ExtendWith(MillraceExtension.class)
@FullStage
class DeadLetterLimitsTest {
    private static final int LIMIT_BYTES = 4 << 20;

    /** The second value leaves room for its origin, and the last one meets the limit only after compression. */
    private final List<byte[]> values = List.of(
            noise(LIMIT_BYTES - 100),
            noise(LIMIT_BYTES - 300),
            "0123456789".repeat(LIMIT_BYTES / 5).getBytes(UTF_8));

    private static byte[] noise(int length) {
        byte[] bytes = new byte[length];
        new Random(length).nextBytes(bytes);
        return bytes;
    }

    private static void reject() {
        throw new PoisonException("x".repeat(1_000));
    }

    private void publish(MillraceClient client, String topic) {
        for (byte[] value : values) {
            try (Producer producer = client.newProducer(ProducerConfig.builder()
                    .maxBatchBytes(4 * LIMIT_BYTES)
                    .compression(value.length > LIMIT_BYTES ? Compression.GZIP : Compression.NONE)
                    .build())) {
                var _ = producer.send(ProducerRecord.of(topic, new byte[1], value))
                        .join();
            }
        }
    }

    private static List<ConsumerRecord> awaitLetters(MillraceClient client, String topic, int count) {
        List<ConsumerRecord> letters = new CopyOnWriteArrayList<>();
        var _ = client.subscribe(topic).handle(letters::add);
        await().atMost(SOON).until(() -> letters.size() == count);
        return letters;
    }

    @Test
    void aSubscriptionCopiesTheLargestRecords(Sandbox millrace, MillraceClient client) {
        String topic = millrace.topic("orders");
        String dead = millrace.topic("dead");
        publish(client, topic);

        var _ = client.subscribe(topic).deadLettersTo(dead).handle(record -> reject());

        List<ConsumerRecord> letters = awaitLetters(client, dead, values.size());
        assertThat(letters).extracting(ConsumerRecord::value).containsExactlyElementsOf(values);
        assertThat(letters).extracting(letter -> letter.headers().size()).containsExactly(0, 1, 3);
    }

    @Test
    void aQueueMovesTheLargestMessages(Sandbox millrace, MillraceClient client) {
        String topic = millrace.topic("orders");
        String dead = millrace.topic("dead");
        publish(client, topic);
        client.queues().create(topic, topic, true, Jobs.FAST.withDeadLetterTopic(dead));

        var _ = client.work(topic).handle(message -> reject());

        assertThat(awaitLetters(client, dead, values.size()))
                .extracting(ConsumerRecord::value)
                .containsExactlyElementsOf(values);
    }

    @Test
    void aSubscriptionCopiesInstructionsWithoutTheirEffect(Sandbox millrace, MillraceClient client) {
        String topic = millrace.topic("orders");
        String dead = millrace.topic("dead");
        client.admin().alterTopicConfig(topic, Map.of("message.id.window.millis", "60000"), List.of());
        var stored = client.newProducer()
                .send(ProducerRecord.of(topic, new byte[1]).withMessageId("7").withPriority(2))
                .join();

        var _ = client.subscribe(topic).deadLettersTo(dead).handle(record -> reject());

        assertThat(awaitLetters(client, dead, 1).get(0).headers())
                .extracting(header -> header.key() + "=" + new String(Objects.requireNonNull(header.value()), UTF_8))
                .startsWith(
                        "millrace-dead-message-id=7",
                        "millrace-priority=2",
                        "millrace-dead-origin=" + topic + "/0/" + stored.offset());
    }
}
