package io.millrace.amqp;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.Delivery;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.QueueSummary;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;

/** A queue with a dead-letter queue, on one connection. The bodies of the messages are numbers. */
final class DeadLetterFixture implements AutoCloseable {
    static final Duration PATIENCE = Duration.ofSeconds(90);
    static final Map<String, Object> AT_LEAST_ONCE =
            Map.of("x-queue-type", "quorum", "x-overflow", "reject-publish", "x-dead-letter-strategy", "at-least-once");

    final Connection connection;
    final Channel channel;
    final MillraceClient client;
    final String queue;

    /** The name of the dead-letter exchange, and of its queue. */
    final String dead;

    DeadLetterFixture(TestBroker broker, String queue) throws Exception {
        this.connection = broker.amqpClients().newConnection();
        this.channel = connection.createChannel();
        this.client = Millrace.connect("127.0.0.1:" + broker.port("grpc"));
        this.queue = queue;
        this.dead = "dead-" + queue;
        channel.confirmSelect();
        channel.exchangeDeclare(dead, "fanout", true);
    }

    void bindTarget() throws IOException {
        channel.queueDeclare(dead, true, false, false, null);
        channel.queueBind(dead, dead, "");
    }

    void declare(boolean isExclusive, boolean isAutoDelete, Map<String, Object> more) throws IOException {
        Map<String, Object> arguments = new HashMap<>(more);
        arguments.put("x-dead-letter-exchange", dead);
        channel.queueDeclare(queue, true, isExclusive, isAutoDelete, arguments);
    }

    void publish(int count) throws Exception {
        for (int i = 0; i < count; i++) {
            channel.basicPublish("", queue, null, Integer.toString(i).getBytes(StandardCharsets.UTF_8));
        }
        channel.waitForConfirmsOrDie();
    }

    /** Receives messages without settling them. The consumer's tag is the name of its queue. */
    List<Delivery> hold(String from, int count) throws IOException {
        List<Delivery> held = new CopyOnWriteArrayList<>();
        channel.basicConsume(from, false, from, (tag, delivery) -> held.add(delivery), tag -> {});
        await().atMost(PATIENCE)
                .pollInterval(Duration.ofMillis(10))
                .untilAsserted(() -> assertThat(held.size()).isGreaterThanOrEqualTo(count));
        return held;
    }

    void publishAndReject(int count) throws Exception {
        publish(count);
        hold(queue, count);
        channel.basicNack(0, true, false);
    }

    /** Awaits dead letters, checks their source and reason, and returns their numbers. */
    List<Integer> letters(int count, String reason) throws IOException {
        List<Delivery> letters = hold(dead, count);
        assertThat(letters)
                .map(one -> one.getProperties().getHeaders())
                .map(headers -> headers.get("x-first-death-queue") + " " + headers.get("x-first-death-reason"))
                .containsOnly(queue + " " + reason);
        return letters.stream()
                .map(one -> Integer.valueOf(new String(one.getBody(), StandardCharsets.UTF_8)))
                .toList();
    }

    static List<Integer> numbers(int count) {
        return IntStream.range(0, count).boxed().toList();
    }

    String topic() {
        return client.queues().list().stream()
                .filter(one -> one.name().equals(queue))
                .findAny()
                .orElseThrow()
                .topic();
    }

    List<String> queuesOf(String topic) {
        return client.queues().list().stream()
                .filter(one -> one.topic().equals(topic))
                .map(QueueSummary::name)
                .toList();
    }

    void awaitGone(String topic) {
        await().atMost(PATIENCE)
                .until(() -> client.admin().listTopics().stream()
                        .noneMatch(one -> one.name().equals(topic)));
    }

    @Override
    public void close() {
        connection.abort();
        client.close();
    }
}
