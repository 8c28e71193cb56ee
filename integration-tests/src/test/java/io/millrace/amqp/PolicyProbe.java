package io.millrace.amqp;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.ImmutableMap;
import com.google.common.collect.Iterables;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.GetResponse;
import io.millrace.broker.manage.JsonFields;
import io.millrace.broker.manage.JsonValues;
import java.io.IOException;
import java.net.http.HttpClient;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Observes a new virtual host of RabbitMQ or Millrace through AMQP and HTTP. */
final class PolicyProbe implements AutoCloseable {
    static final Map<String, Map<String, Object>> QUEUES = ImmutableMap.of(
            "q.classic", Map.of(),
            "q.classic.own", Map.of("x-max-length", 3, "x-overflow", "drop-head", "x-dead-letter-exchange", "sink.b"),
            "q.quorum", Map.of("x-queue-type", "quorum"),
            "q.quorum.own", Map.of("x-queue-type", "quorum", "x-max-length", 3, "x-dead-letter-exchange", "sink.b"));

    private static final List<String> SINKS = List.of("sink.a", "sink.b");
    private static final List<String> EXCHANGES = List.of("x.plain", "x.own");

    private final ManagementClient api;
    private final String vhost;
    private final Connection connection;
    private final Channel channel;
    private final List<String> drained = new ArrayList<>();

    PolicyProbe(int amqpPort, int httpPort, String vhost) throws Exception {
        this.api = new ManagementClient(
                HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build(),
                "http://127.0.0.1:" + httpPort,
                "guest:guest");
        this.vhost = vhost;
        request(201, "PUT vhosts/" + vhost, "{}");
        ConnectionFactory factory = new ConnectionFactory();
        factory.setUri("amqp://127.0.0.1:" + amqpPort + "/" + vhost);
        factory.setAutomaticRecoveryEnabled(false);
        connection = factory.newConnection();
        channel = connection.createChannel();
        channel.confirmSelect();
        for (String sink : SINKS) {
            channel.exchangeDeclare(sink, "fanout", true);
            channel.queueDeclare(sink, true, false, false, null);
            channel.queueBind(sink, sink, "");
        }
    }

    private void request(int status, String line, String json) throws Exception {
        api.expect(status, line, json, "Content-Type", "application/json");
    }

    void declare() throws IOException {
        for (String queue : QUEUES.keySet()) {
            channel.queueDeclare(queue, true, false, false, QUEUES.get(queue));
        }
        channel.exchangeDeclare("x.plain", "direct", true);
        channel.exchangeDeclare("x.own", "direct", true, false, Map.of("alternate-exchange", "sink.b"));
    }

    /** An empty body deletes the policy. A name that starts with {@code op} is that of an operator policy. */
    void change(int status, String name, String json) throws Exception {
        request(
                status,
                (json.isEmpty() ? "DELETE " : "PUT ") + (name.startsWith("op") ? "operator-" : "") + "policies/" + vhost
                        + "/" + name,
                json);
    }

    private JsonFields describe(String kind, String name) throws Exception {
        return new JsonFields(
                JsonValues.parseObject(api.get(kind + "/" + vhost + "/" + name).replace('\'', '"')));
    }

    Map<String, @Nullable Object> definition(String queue) throws Exception {
        return describe("queues", queue).table("effective_policy_definition");
    }

    List<String> policies() throws Exception {
        List<String> found = new ArrayList<>();
        for (String name : QUEUES.keySet()) {
            JsonFields queue = describe("queues", name);
            found.add(String.join(
                    " ",
                    name,
                    queue.text("policy", ""),
                    queue.text("operator_policy", ""),
                    JsonValues.print(queue.table("effective_policy_definition"))));
        }
        for (String name : EXCHANGES) {
            found.add(name + " " + describe("exchanges", name).text("policy", ""));
        }
        return found;
    }

    /** Publishes five messages of equal size to each queue and one to each exchange. Returns those that got a nack. */
    List<String> publish(List<String> queues) throws Exception {
        List<String> nacked = new ArrayList<>();
        for (String queue : queues) {
            for (int i = 0; i < 5; i++) {
                if (!publish("", queue, i)) {
                    nacked.add(queue + " " + i);
                }
            }
        }
        for (String exchange : EXCHANGES) {
            assertThat(publish(exchange, exchange, 0)).isTrue();
        }
        return nacked;
    }

    private boolean publish(String exchange, String key, int number) throws Exception {
        channel.basicPublish(exchange, key, null, ("message " + number).getBytes(StandardCharsets.UTF_8));
        return channel.waitForConfirms(60_000);
    }

    Map<String, Long> lengths() throws IOException {
        Map<String, Long> lengths = new TreeMap<>();
        for (String queue : Iterables.concat(QUEUES.keySet(), SINKS)) {
            lengths.put(queue, channel.messageCount(queue));
        }
        return lengths;
    }

    /** Rejects the first message of each queue, and returns those messages. */
    List<String> reject(boolean requeues) throws IOException {
        List<String> rejected = new ArrayList<>();
        for (String queue : QUEUES.keySet()) {
            GetResponse message = channel.basicGet(queue, false);
            if (message != null) {
                rejected.add(text(queue, message));
                channel.basicReject(message.getEnvelope().getDeliveryTag(), requeues);
            }
        }
        return rejected;
    }

    /** Empties all queues, and returns all messages that this method has ever taken, sorted. */
    List<String> drain() throws IOException {
        for (String queue : Iterables.concat(QUEUES.keySet(), SINKS)) {
            for (GetResponse next = channel.basicGet(queue, true); next != null; next = channel.basicGet(queue, true)) {
                drained.add(text(queue, next));
            }
        }
        return drained.stream().sorted().toList();
    }

    private static String text(String queue, GetResponse message) {
        Map<String, Object> headers =
                Objects.requireNonNullElse(message.getProps().getHeaders(), Map.of());
        return queue + ": " + new String(message.getBody(), StandardCharsets.UTF_8) + " "
                + message.getEnvelope().getRoutingKey() + " " + headers.getOrDefault("x-first-death-queue", "") + " "
                + headers.getOrDefault("x-first-death-reason", "");
    }

    @Override
    public void close() throws IOException {
        connection.close();
    }
}
