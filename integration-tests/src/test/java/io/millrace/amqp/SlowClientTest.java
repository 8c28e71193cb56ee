package io.millrace.amqp;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.DefaultConsumer;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.testing.FullStage;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Clients that stall or hoard delay only themselves, and their memory is bounded and released. */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@FullStage
final class SlowClientTest {
    /** More than the broker's lanes, and than the buffers of a socket. */
    private static final int LARGE = 12 << 20;

    /** Half of limits.bytes-in-flight. */
    private static final long QUOTA_BYTES = 4 << 20;

    private static final Duration PATIENCE = Duration.ofSeconds(60);

    private static final MemoryMetrics MEMORY = new MemoryMetrics();

    private static TestBroker broker;

    private final List<RawClient> clients = new ArrayList<>();
    private Connection connection;
    private Channel channel;

    @BeforeAll
    static void start(@TempDir Path directory) throws IOException {
        broker = TestBroker.startWithAmqp(
                directory, MEMORY.setting(), "limits.bytes-in-flight=8MiB", "storage.segment-bytes=32MiB");
    }

    @AfterAll
    static void stop() {
        broker.close();
    }

    @BeforeEach
    void connect() throws Exception {
        connection = broker.amqpClients().newConnection();
        channel = connection.createChannel();
        channel.confirmSelect();
        declare("small");
    }

    @AfterEach
    void allMemoryIsReleased() throws IOException {
        for (RawClient client : clients) {
            client.close();
        }
        connection.abort();
        MEMORY.awaitNone();
    }

    private RawClient client() throws IOException {
        RawClient client = new RawClient(broker.amqpPort(), 0);
        clients.add(client);
        return client;
    }

    private void declare(String queue) throws IOException {
        channel.queueDeclare(queue, true, false, false, null);
    }

    private void publish(String queue, int count, int bytes) throws Exception {
        for (int i = 0; i < count; i++) {
            channel.basicPublish("", queue, null, new byte[bytes]);
        }
        channel.waitForConfirmsOrDie(PATIENCE.toMillis());
    }

    private void assertSmallMessagesPass() throws Exception {
        publish("small", 1, 100);
        assertThat(channel.basicGet("small", false)).isNotNull();
    }

    @Test
    void publishersThatStopWithinAMessageHoldOnlyWhatHasArrived() throws Exception {
        declare("uploads");
        for (int i = 0; i < 3; i++) {
            RawClient client = client();
            client.begin(1, "uploads", LARGE);
            client.body(1, 200_000);
        }
        await().atMost(PATIENCE).until(() -> MEMORY.bytes("receive") / 100_000 == 6);

        assertSmallMessagesPass();
        publish("uploads", 1, LARGE);
    }

    @Test
    void aPublisherThatStopsIsDisconnectedWhenAnotherNeedsItsMemory() throws Exception {
        declare("needed");
        RawClient stalled = client();
        stalled.begin(1, "needed", LARGE);
        stalled.body(1, LARGE - 1);
        await().atMost(PATIENCE).until(() -> MEMORY.bytes("receive") >= LARGE);

        assertSmallMessagesPass();
        publish("needed", 1, LARGE);
        assertThatThrownBy(stalled::nextFrame).isInstanceOf(IOException.class);
        assertThat(channel.messageCount("needed")).isEqualTo(1);
    }

    @Test
    void interleavedMessagesThatExceedTheMemoryArrive() throws Exception {
        declare("interleaved");
        RawClient client = client();
        client.open(2);
        client.begin(1, "interleaved", 4_000_000);
        client.begin(2, "interleaved", 4_000_000);
        for (int i = 0; i < 40; i++) {
            client.body(1, 100_000);
            client.body(2, 100_000);
        }
        await().atMost(PATIENCE).until(() -> channel.messageCount("interleaved") == 2);
    }

    @Test
    void aClientWithAFullSocketCanPublishAndAck() throws Exception {
        declare("tasks");
        declare("results");
        publish("tasks", 1, 1);
        publish("tasks", 1, LARGE);
        RawClient worker = client();
        worker.consume("tasks", false);
        worker.skipTo(AMQP.Basic.Deliver.class);
        worker.skipTo(AMQP.Basic.Deliver.class);

        worker.publish("results", LARGE);
        worker.send(new AMQP.Basic.Ack.Builder().deliveryTag(1).build());
        worker.publish("results", 1);

        await().atMost(PATIENCE).until(() -> channel.messageCount("results") == 2);
    }

    @Test
    void consumersThatDoNotReadShareTheMemoryForDeliveries() throws Exception {
        declare("videos");
        publish("videos", 3, LARGE);
        for (int i = 0; i < 3; i++) {
            client().consume("videos", false);
        }
        await().atMost(PATIENCE).until(() -> MEMORY.waiting("socket") > 0);

        assertSmallMessagesPass();
        assertThat(channel.messageCount("videos")).isPositive();
    }

    @Test
    void aLargeMessageIsReturnedUnlessUnreadReturnsHaveTheMemory() throws Exception {
        RawClient deaf = client();
        deaf.publish("nowhere", LARGE);
        deaf.skipTo(AMQP.Basic.Return.class);

        RawClient second = client();
        second.publish("nowhere", LARGE);
        second.skipTo(AMQP.Channel.Close.class);
        assertSmallMessagesPass();
    }

    @Test
    void aClientThatLeavesItsRepliesUnreadIsReadAgainWhenItReadsThem() throws Exception {
        int count = 1_000;
        RawClient client = client();
        FutureTask<Boolean> publishing = new FutureTask<>(() -> {
            for (int i = 0; i < count; i++) {
                client.publish("nowhere", 20_000);
            }
            return true;
        });
        new Thread(publishing).start();
        await().atMost(PATIENCE)
                .during(Duration.ofMillis(300))
                .untilAsserted(() -> assertThat(MEMORY.stateBytes()).isBetween(QUOTA_BYTES / 8, QUOTA_BYTES / 4));
        assertSmallMessagesPass();

        for (int i = 0; i < count; i++) {
            client.skipTo(AMQP.Basic.Return.class);
        }
        assertThat(publishing.get()).isTrue();
    }

    @Test
    void largeHeadersArriveInParts() throws Exception {
        declare("headers");
        Map<String, Object> headers = Map.of("text", "x".repeat(120_000));
        channel.basicPublish(
                "",
                "headers",
                new AMQP.BasicProperties.Builder().headers(headers).build(),
                new byte[1]);

        assertThat(channel.basicGet("headers", true).getProps().getHeaders().get("text"))
                .hasToString("x".repeat(120_000));
    }

    @Test
    void channelsAndConsumersHaveAQuota() throws Exception {
        declare("crowded");
        Connection hoarder = broker.amqpClients().newConnection();
        assertThatThrownBy(() -> {
                    for (int i = 0; i < 2_000; i++) {
                        Channel more = hoarder.createChannel();
                        more.basicConsume("crowded", new DefaultConsumer(more));
                    }
                })
                .hasStackTraceContaining("not enough memory for more channels or consumers");
        assertSmallMessagesPass();
    }

    @Test
    void aConsumerWithTooManyUnackedMessagesPausesUntilItAcks() throws Exception {
        int count = 14_000;
        declare("unacked");
        publish("unacked", count, 1);
        Connection hoarder = broker.amqpClients().newConnection();
        Channel consumer = hoarder.createChannel();
        AtomicLong lastTag = new AtomicLong();
        consumer.basicConsume(
                "unacked", (tag, message) -> lastTag.set(message.getEnvelope().getDeliveryTag()), tag -> {});
        await().atMost(PATIENCE).until(() -> MEMORY.stateBytes() > QUOTA_BYTES * 4 / 5);

        assertSmallMessagesPass();
        await().atMost(PATIENCE).during(Duration.ofMillis(300)).until(() -> channel.messageCount("unacked") > 0);
        consumer.basicAck(0, true);
        await().atMost(PATIENCE).until(() -> lastTag.get() == count);
        hoarder.close();
    }
}
