package io.millrace.amqp;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.BuiltinExchangeType;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.GetResponse;
import com.rabbitmq.client.Return;
import io.millrace.client.Consumer;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.testing.FullStage;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Exchanges, bindings, dead letters and limits, used by RabbitMQ's own Java client. */
@FullStage
final class ExchangeTest extends BrokerFixture {
    private static final int SECONDS = 30;

    private void publish(String exchange, String key, String body) throws Exception {
        publish(exchange, key, body, new AMQP.BasicProperties());
    }

    private void publish(String exchange, String key, String body, AMQP.BasicProperties properties) throws Exception {
        channel.basicPublish(exchange, key, true, properties, body.getBytes(UTF_8));
        channel.waitForConfirmsOrDie(TimeUnit.SECONDS.toMillis(SECONDS));
    }

    private static AMQP.BasicProperties headers(Map<String, Object> headers) {
        return new AMQP.BasicProperties.Builder().headers(headers).build();
    }

    private List<String> drain(String queue) throws IOException {
        List<String> bodies = new ArrayList<>();
        for (GetResponse got = channel.basicGet(queue, true); got != null; got = channel.basicGet(queue, true)) {
            bodies.add(new String(got.getBody(), UTF_8));
        }
        return bodies;
    }

    private GetResponse next(String queue) {
        return await().atMost(Duration.ofSeconds(SECONDS))
                .pollInterval(Duration.ofMillis(20))
                .until(() -> channel.basicGet(queue, true), Objects::nonNull);
    }

    private String queue(String name, Map<String, Object> arguments) throws IOException {
        return channel.queueDeclare(name, true, false, false, arguments).getQueue();
    }

    @Test
    void eachTypeRoutesByItsRule() throws Exception {
        for (String name : List.of("r-direct", "r-topic", "r-headers")) {
            queue(name, Map.of());
        }
        channel.exchangeDeclare("r-fan", BuiltinExchangeType.FANOUT, true);
        channel.exchangeDeclare("r-all", BuiltinExchangeType.TOPIC, true, false, Map.of("alternate-exchange", "r-fan"));
        channel.exchangeBind("r-all", "amq.direct", "inner");
        channel.queueBind("r-direct", "amq.direct", "d");
        channel.queueBind("r-topic", "r-all", "eu.*");
        channel.queueBind("r-topic", "r-all", "#.order");
        channel.queueBind("r-headers", "amq.headers", "", Map.of("x-match", "any", "a", 1, "b", "x"));
        channel.queueBind("r-headers", "r-fan", "");

        publish("amq.direct", "d", "direct");
        publish("r-all", "eu.order", "once, though two patterns match");
        publish("r-all", "us.invoice", "alternate");
        publish("amq.headers", "", "headers", headers(Map.of("a", 1L)));
        publish("amq.direct", "inner", "inner");
        publish("", "r-direct", "copies", headers(Map.of("CC", List.of("r-topic"), "BCC", List.of("r-headers"))));

        assertThat(drain("r-direct")).containsExactly("direct", "copies");
        assertThat(drain("r-topic")).containsExactly("once, though two patterns match", "copies");
        assertThat(drain("r-headers")).containsExactly("alternate", "headers", "inner", "copies");
    }

    @Test
    void consumersSeeTheExchangeAndNotTheHiddenKeys() throws Exception {
        queue("hidden", Map.of());
        channel.queueBind("hidden", "amq.topic", "a.#");
        publish("amq.topic", "a.b", "x", headers(Map.of("BCC", List.of("a.c"), "CC", List.of("a.d"), "own", true)));
        GetResponse got = next("hidden");
        assertThat(got.getEnvelope().getExchange()).isEqualTo("amq.topic");
        assertThat(got.getEnvelope().getRoutingKey()).isEqualTo("a.b");
        assertThat(got.getProps().getHeaders()).containsOnlyKeys("CC", "own");
        assertThat(drain("hidden")).isEmpty();
    }

    @Test
    void aMessageWithoutBindingReturnsAndUnbindingTakesEffect() throws Exception {
        BlockingQueue<Return> returned = new LinkedBlockingQueue<>();
        channel.addReturnListener(returned::add);
        queue("bound", Map.of());
        channel.exchangeDeclare("b", "direct", false, true, Map.of());
        channel.queueBind("bound", "b", "k");
        channel.queueBind("bound", "b", "k2");
        channel.queueUnbind("bound", "b", "k");
        publish("b", "k", "lost");
        assertThat(Objects.requireNonNull(returned.poll(SECONDS, TimeUnit.SECONDS))
                        .getReplyCode())
                .isEqualTo(312);
        channel.queueDelete("bound");
        assertCloses(404, "NOT_FOUND - no exchange 'b' in vhost '/'", () -> channel.exchangeDeclarePassive("b"));
    }

    @Test
    void errorsHaveRabbitMqsTexts() throws Exception {
        channel.exchangeDeclare("errors", "direct", true);
        channel.exchangeDeclare("errors", "direct", true);
        assertCloses(
                406,
                "PRECONDITION_FAILED - inequivalent arg 'type' for exchange 'errors' in vhost '/': received 'fanout' but"
                        + " current is 'direct'",
                () -> channel.exchangeDeclare("errors", "fanout", true));
        assertCloses(
                406,
                "PRECONDITION_FAILED - inequivalent arg 'alternate-exchange' for exchange 'errors' in vhost '/': received"
                        + " the value 'a' of type 'longstr' but current is none",
                () -> channel.exchangeDeclare("errors", "direct", true, false, Map.of("alternate-exchange", "a")));
        assertCloses(404, "NOT_FOUND - no exchange 'none' in vhost '/'", () -> channel.queueBind("any", "none", ""));
        assertCloses(404, "NOT_FOUND - no queue 'none' in vhost '/'", () -> channel.queueBind("none", "errors", ""));
        assertCloses(
                403,
                "ACCESS_REFUSED - exchange name 'amq.mine' contains reserved prefix 'amq.*'",
                () -> channel.exchangeDeclare("amq.mine", "direct"));
        assertCloses(
                403,
                "ACCESS_REFUSED - operation not permitted on the default exchange",
                () -> channel.queueBind("any", "", "k"));
        queue("used", Map.of());
        channel.queueBind("used", "errors", "");
        assertCloses(
                406,
                "PRECONDITION_FAILED - exchange 'errors' in vhost '/' in use",
                () -> channel.exchangeDelete("errors", true));
        channel.exchangeDelete("errors");
        channel.exchangeDelete("errors");
        channel.queueUnbind("used", "errors", "");
        assertThat(connection.isOpen()).isTrue();
    }

    // ---- dead letters

    private static List<String> deaths(GetResponse got) {
        return deaths(got.getProps().getHeaders())
                .map(one -> one.get("queue") + " " + one.get("reason") + " " + one.get("count"))
                .toList();
    }

    private static Stream<Map<?, ?>> deaths(@Nullable Map<String, Object> headers) {
        Object all = headers == null ? null : headers.get("x-death");
        return all instanceof List<?> deaths ? deaths.stream().map(one -> (Map<?, ?>) one) : Stream.of();
    }

    @Test
    void rejectedExpiredAndSurplusMessagesReachTheDeadLetterExchange() throws Exception {
        queue("dead", Map.of());
        channel.exchangeDeclare("dlx", "topic", true);
        channel.queueBind("dead", "dlx", "#");
        Map<String, Object> arguments = new HashMap<>(Map.of("x-dead-letter-exchange", "dlx", "x-max-length", 2));
        queue("live", arguments);

        publish("", "live", "rejected");
        channel.basicReject(channel.basicGet("live", false).getEnvelope().getDeliveryTag(), false);
        GetResponse got = next("dead");
        assertThat(deaths(got)).containsExactly("live rejected 1");
        assertThat(got.getEnvelope().getExchange()).isEqualTo("dlx");
        assertThat(got.getEnvelope().getRoutingKey()).isEqualTo("live");
        assertThat(got.getProps().getHeaders().get("x-first-death-reason")).hasToString("rejected");

        publish(
                "",
                "live",
                "expired",
                new AMQP.BasicProperties.Builder().expiration("50").build());
        got = next("dead");
        assertThat(deaths(got)).containsExactly("live expired 1");
        assertThat(got.getProps().getExpiration()).isNull();

        for (String body : List.of("one", "two", "three")) {
            publish("", "live", body);
        }
        got = next("dead");
        assertThat(new String(got.getBody(), UTF_8)).isEqualTo("one");
        assertThat(deaths(got)).containsExactly("live maxlen 1");
        assertThat(drain("live")).containsExactly("two", "three");
    }

    @Test
    void aDeliveryLimitDeadLetters() throws Exception {
        queue("limited-dead", Map.of());
        queue(
                "limited",
                Map.of(
                        "x-queue-type",
                        "quorum",
                        "x-delivery-limit",
                        1,
                        "x-dead-letter-exchange",
                        "",
                        "x-dead-letter-routing-key",
                        "limited-dead"));
        publish("", "limited", "poison");
        for (int i = 0; i < 2; i++) {
            channel.basicNack(next("limited", false).getEnvelope().getDeliveryTag(), false, true);
        }
        assertThat(deaths(next("limited-dead"))).containsExactly("limited delivery_limit 1");
        assertThat(drain("limited")).isEmpty();
    }

    private GetResponse next(String queue, boolean isAcked) {
        return await().atMost(Duration.ofSeconds(SECONDS))
                .pollInterval(Duration.ofMillis(20))
                .until(() -> channel.basicGet(queue, isAcked), Objects::nonNull);
    }

    /** The usual way to retry later: a queue without consumers, whose messages expire back into the first one. */
    @Test
    void aRetryLoopGoesRoundTwentyTimes() throws Exception {
        queue("work", Map.of("x-dead-letter-exchange", "", "x-dead-letter-routing-key", "wait"));
        queue("wait", Map.of("x-message-ttl", 20, "x-dead-letter-exchange", "", "x-dead-letter-routing-key", "work"));
        BlockingQueue<Long> counts = new LinkedBlockingQueue<>();
        Channel worker = connection.createChannel();
        worker.basicConsume(
                "work",
                false,
                (tag, got) -> {
                    long count = count(got.getProperties().getHeaders());
                    counts.add(count);
                    if (count == 20) {
                        worker.basicAck(got.getEnvelope().getDeliveryTag(), false);
                    } else {
                        worker.basicReject(got.getEnvelope().getDeliveryTag(), false);
                    }
                },
                tag -> {});
        publish("", "work", "again");
        for (long i = 0; i <= 20; i++) {
            assertThat(counts.poll(SECONDS, TimeUnit.SECONDS)).isEqualTo(i);
        }
    }

    private static long count(@Nullable Map<String, Object> headers) {
        return deaths(headers)
                .filter(one -> String.valueOf(one.get("reason")).equals("rejected"))
                .mapToLong(one -> Long.parseLong(String.valueOf(one.get("count"))))
                .sum();
    }

    @Test
    void aLoopWithoutARejectEnds() throws Exception {
        queue("round", Map.of("x-message-ttl", 20, "x-dead-letter-exchange", "", "x-dead-letter-routing-key", "round"));
        publish("", "round", "x");
        await().atMost(Duration.ofSeconds(SECONDS))
                .until(() -> channel.queueDeclarePassive("round").getMessageCount() == 0);
    }

    // ---- consumers and unused queues

    @Test
    void aCommonPrefetchHoldsForAllConsumersOfTheChannel() throws Exception {
        BlockingQueue<Long> tags = new LinkedBlockingQueue<>();
        for (String name : List.of("common-a", "common-b")) {
            queue(name, Map.of());
            for (int i = 0; i < 5; i++) {
                publish("", name, Integer.toString(i));
            }
        }
        channel.basicQos(3, true);
        for (String name : List.of("common-a", "common-b")) {
            channel.basicConsume(
                    name, false, (tag, got) -> tags.add(got.getEnvelope().getDeliveryTag()), tag -> {});
        }
        for (int i = 0; i < 3; i++) {
            assertThat(tags.poll(SECONDS, TimeUnit.SECONDS)).isNotNull();
        }
        assertThat(tags.poll(300, TimeUnit.MILLISECONDS)).isNull();
        channel.basicAck(3, true);
        for (int i = 0; i < 3; i++) {
            assertThat(tags.poll(SECONDS, TimeUnit.SECONDS)).isNotNull();
        }
        assertThat(tags.poll(300, TimeUnit.MILLISECONDS)).isNull();
        channel.basicQos(0, true);
        for (int i = 0; i < 4; i++) {
            assertThat(tags.poll(SECONDS, TimeUnit.SECONDS)).isNotNull();
        }
    }

    @Test
    void anUnusedQueueExpires() throws Exception {
        queue("celery@host.pidbox", Map.of("x-expires", 4_000));
        String tag = channel.basicConsume("celery@host.pidbox", true, (any, got) -> {}, any -> {});
        assertThat(channel.queueDeclarePassive("celery@host.pidbox").getConsumerCount())
                .isEqualTo(1);
        channel.basicCancel(tag);
        await().atMost(Duration.ofSeconds(SECONDS)).until(() -> {
            Channel look = connection.createChannel();
            try {
                look.queueBind("celery@host.pidbox", "amq.direct", "probe"); // a declare would renew it
                return false;
            } catch (IOException e) {
                return String.valueOf(e.getCause()).contains("404");
            }
        });
    }

    @Test
    void aDelayedExchangeHoldsMessagesBack() throws Exception {
        channel.exchangeDeclare("later", "x-delayed-message", true, false, Map.of("x-delayed-type", "topic"));
        channel.queueBind(queue("reminders", Map.of()), "later", "a.*");
        publish(
                "later",
                "a.b",
                "in a year",
                headers(Map.of("x-delay", Duration.ofDays(365).toMillis())));
        publish("later", "a.b", "in an hour", headers(Map.of("x-delay", "3600000")));
        publish("later", "a.b", "no delay");
        publish("", "reminders", "other exchange", headers(Map.of("x-delay", 3_600_000)));
        assertThat(drain("reminders")).containsExactly("no delay", "other exchange");

        publish("later", "a.b", "soon", headers(Map.of("x-delay", 200)));
        assertThat(next("reminders").getProps().getHeaders()).containsEntry("x-delay", -200);
        assertThatThrownBy(() -> publish("later", "a.b", "never", headers(Map.of("x-delay", Long.MAX_VALUE))))
                .hasMessageContaining("x-delay must be at most");
        assertThatThrownBy(() -> newChannel().exchangeDeclare("untyped", "x-delayed-message"))
                .hasStackTraceContaining("PRECONDITION_FAILED - invalid arg 'x-delayed-type'");
    }

    @Test
    void aConsistentHashKeepsEqualKeysTogether() throws Exception {
        channel.exchangeDeclare("hashed", "x-consistent-hash", true, false, Map.of("hash-property", "message_id"));
        channel.queueBind(queue("hashed-1", Map.of()), "hashed", "1");
        channel.queueBind(queue("hashed-2", Map.of()), "hashed", "1");
        for (int i = 0; i < 16; i++) {
            String id = "m" + i % 8;
            publish(
                    "hashed",
                    "key" + i,
                    id,
                    new AMQP.BasicProperties.Builder().messageId(id).build());
        }
        List<String> first = drain("hashed-1");
        assertThat(drain("hashed-2")).isNotEmpty().hasSize(16 - first.size()).doesNotContainAnyElementsOf(first);
        assertThatThrownBy(() -> channel.queueBind("hashed-1", "hashed", "0")).hasStackTraceContaining("is a weight");
    }

    @Test
    void aRefusedMessageIsNackedAndDeadLettered() throws Exception {
        channel.exchangeDeclare("surplus", BuiltinExchangeType.FANOUT);
        queue(
                "short",
                Map.of("x-max-length", 1, "x-overflow", "reject-publish-dlx", "x-dead-letter-exchange", "surplus"));
        channel.queueBind(queue("surplus", Map.of()), "surplus", "");
        channel.queueBind("short", "surplus", ""); // a cycle
        publish("", "short", "kept");
        channel.basicPublish("", "short", null, "refused".getBytes(UTF_8));
        assertThat(channel.waitForConfirms(TimeUnit.SECONDS.toMillis(SECONDS))).isFalse();

        GetResponse dead = next("surplus");
        assertThat(dead.getBody()).asString(UTF_8).isEqualTo("refused");
        assertThat(dead.getProps().getHeaders().get("x-first-death-reason")).hasToString("maxlen");
        assertThat(drain("surplus")).isEmpty();
        assertThat(drain("short")).containsExactly("kept");
    }

    @Test
    void theDeathsThatAPublisherSendsAreNotContinued() throws Exception {
        queue("anew-dead", Map.of());
        queue(
                "anew",
                Map.of("x-message-ttl", 1, "x-dead-letter-exchange", "", "x-dead-letter-routing-key", "anew-dead"));
        Map<String, Object> earlier = Map.of("queue", "anew-dead", "reason", "expired", "count", 7L);
        publish("", "anew", "m", headers(Map.of("x-death", List.of(earlier))));
        assertThat((List<?>) next("anew-dead").getProps().getHeaders().get("x-death"))
                .singleElement()
                .asString()
                .contains("count=1");
    }

    @Test
    void lineBreaksAreRemovedFromNames() throws Exception {
        assertThat(queue("bro\r\nken", Map.of())).isEqualTo("broken");
        channel.exchangeDeclare("li\nne", BuiltinExchangeType.FANOUT);
        channel.queueBind("bro\nken", "l\rine", "");
        publish("line", "", "m");
        assertThat(drain("broken")).containsExactly("m");
    }

    @Test
    void onlyItsOwnerUnbindsAnExclusiveQueue() throws Exception {
        String queue = channel.queueDeclare().getQueue();
        channel.queueBind(queue, "amq.direct", "own");
        try (Connection other = broker.amqpClients().newConnection()) {
            assertThatThrownBy(() -> other.createChannel().queueUnbind(queue, "amq.direct", "own"))
                    .hasStackTraceContaining("RESOURCE_LOCKED");
        }
    }

    @Test
    void readersOfTheTopicSeeTheHeadersButNoControlHeader() throws Exception {
        Map<String, Object> sent = Map.of(
                "traceparent",
                "00-ab-cd-01",
                "tries",
                3,
                "path",
                List.of("a\"", Map.of("b", true)),
                "millrace-delay-millis",
                "3600000");
        publish("", queue("traced", Map.of()), "m", headers(sent));
        assertThat(next("traced").getProps().getHeaders())
                .containsOnlyKeys(sent.keySet())
                .containsEntry("tries", 3);

        Map<String, String> seen = new HashMap<>();
        try (MillraceClient client = Millrace.connect("127.0.0.1:" + broker.grpcPort());
                Consumer reader = client.newConsumer()) {
            reader.assign(client.queues().describe("traced").queue().topic());
            reader.seekToStart(reader.assignment());
            reader.poll(Duration.ofSeconds(SECONDS))
                    .get(0)
                    .headers()
                    .forEach(header ->
                            seen.put(header.key(), new String(Objects.requireNonNull(header.value()), UTF_8)));
        }
        assertThat(seen)
                .containsOnlyKeys("millrace-amqp-properties", "traceparent", "tries", "path")
                .containsEntry("traceparent", "00-ab-cd-01")
                .containsEntry("tries", "3")
                .containsEntry("path", "[\"a\\\"\",{\"b\":true}]");
    }

    @Test
    void theRefusalOfALargeMessageNamesTheSetting() {
        assertThatThrownBy(() -> publish("", "any", "x".repeat(16 << 20)))
                .hasMessageContaining("larger than configured max size 16515072")
                .hasMessageContaining("amqp.max-message-bytes");
    }
}
