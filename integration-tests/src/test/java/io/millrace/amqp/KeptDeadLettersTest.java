package io.millrace.amqp;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.millrace.broker.fixture.Shared;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.broker.fixture.UniqueName;
import io.millrace.client.Header;
import io.millrace.client.Producer;
import io.millrace.client.ProducerRecord;
import io.millrace.fields.AmqpHeaders;
import io.millrace.testing.FullStage;
import java.io.IOException;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A quorum queue with {@code x-dead-letter-strategy=at-least-once} keeps dead letters until their queues have them. */
@Timeout(120)
@FullStage
final class KeptDeadLettersTest extends BrokerFixture {
    private static final Duration PATIENCE = Duration.ofSeconds(40);

    private void declare(String name) throws IOException {
        channel.exchangeDeclare(name, "direct");
        channel.exchangeDeclare(name + "-dead", "direct");
        channel.queueDeclare(
                name,
                true,
                false,
                false,
                Map.of(
                        "x-queue-type",
                        "quorum",
                        "x-overflow",
                        "reject-publish",
                        "x-dead-letter-strategy",
                        "at-least-once",
                        "x-dead-letter-exchange",
                        name + "-dead"));
    }

    private void bind(String source, String queue, String key, Map<String, Object> arguments) throws IOException {
        channel.queueDeclare(queue, true, false, false, arguments);
        channel.queueBind(queue, source + "-dead", key);
    }

    private void reject(String name, String key) throws Exception {
        channel.queueBind(name, name, key);
        channel.basicPublish(name, key, null, new byte[1]);
        channel.waitForConfirmsOrDie();
        channel.basicReject(
                await().atMost(PATIENCE)
                        .until(() -> channel.basicGet(name, false), Objects::nonNull)
                        .getEnvelope()
                        .getDeliveryTag(),
                false);
    }

    private void take(String queue) {
        await().atMost(PATIENCE).until(() -> channel.basicGet(queue, true), Objects::nonNull);
    }

    @Test
    void aLetterWithoutARouteWaitsForOneAndDoesNotBlockOthers() throws Exception {
        declare("orders");
        bind("orders", "routed", "known", Map.of());
        reject("orders", "unknown");
        reject("orders", "known");
        take("routed");

        bind("orders", "late", "unknown", Map.of());
        take("late");
    }

    /** This holds for every strategy. Only another protocol can store such properties. */
    @Test
    void aLetterWithMalformedPropertiesStaysAndDoesNotBlockOthers(@Shared TestBroker shared, @UniqueName String name)
            throws Exception {
        try (DeadLetterFixture fixture = new DeadLetterFixture(shared, name);
                Producer producer = fixture.client.newProducer()) {
            fixture.bindTarget();
            fixture.declare(false, false, Map.of("x-max-length", 1));
            Header malformed = new Header(AmqpHeaders.PROPERTIES, HexFormat.of().parseHex("2000ffffffff"));
            producer.send(ProducerRecord.of(fixture.topic(), new byte[] {7})
                            .toPartition(0)
                            .withHeaders(List.of(malformed)))
                    .get(PATIENCE.toSeconds(), TimeUnit.SECONDS);
            fixture.publish(2);

            assertThat(fixture.letters(1, "maxlen")).containsExactly(0);
            await().atMost(PATIENCE)
                    .untilAsserted(() -> assertThat(fixture.client.queues().dead(name, 10))
                            .extracting(dead -> dead.message().offset())
                            .containsExactly(0L));
            assertThat(fixture.client.queues().purgeDead(name, "")).isOne();
        }
    }

    @Test
    void aFullQueueGetsItsLetterLaterAndOtherQueuesGetNoSecondCopy() throws Exception {
        declare("bills");
        bind("bills", "narrow", "key", Map.of("x-max-length", 1, "x-overflow", "reject-publish"));
        bind("bills", "wide", "key", Map.of());
        reject("bills", "key");
        reject("bills", "key");
        take("wide");
        take("wide");

        take("narrow");
        take("narrow");
        assertThat(channel.basicGet("wide", true)).isNull();
    }
}
