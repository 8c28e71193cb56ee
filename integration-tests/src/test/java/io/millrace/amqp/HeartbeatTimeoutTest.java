package io.millrace.amqp;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.testing.FullStage;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Clients that send nothing, or read nothing. */
@FullStage
@Timeout(60)
final class HeartbeatTimeoutTest {
    private static TestBroker broker;
    private static Connection connection;
    private static Channel channel;

    @BeforeAll
    static void start(@TempDir Path directory) throws Exception {
        broker = TestBroker.startWithAmqp(directory, "limits.stall-time=100ms", "storage.segment-bytes=32MiB");
        connection = broker.amqpClients().newConnection();
        channel = connection.createChannel();
        channel.confirmSelect();
    }

    @AfterAll
    static void stop() {
        connection.abort();
        broker.close();
    }

    /** Stores a message that fills a socket. Two of them fit into the memory for deliveries. */
    private static void publish(String queue) throws Exception {
        channel.queueDeclare(queue, true, false, false, null);
        channel.basicPublish("", queue, null, new byte[4_900_000]);
        channel.waitForConfirmsOrDie(30_000);
    }

    private static void fill(RawClient client, String queue) throws IOException {
        client.consume(queue, false);
        client.skipTo(AMQP.Basic.Deliver.class);
    }

    @Test
    void aSilentClientGetsHeartbeatsAndIsDisconnectedAfterThreeIntervals() throws Exception {
        long start = System.nanoTime();
        try (RawClient client = new RawClient(broker.amqpPort(), 1)) {
            assertThat(client.nextFrame().getType()).isEqualTo(AMQP.FRAME_HEARTBEAT);
            assertThatThrownBy(() -> client.skipTo(AMQP.Connection.Close.class)).isInstanceOf(IOException.class);
        }
        assertThat(Duration.ofNanos(System.nanoTime() - start))
                .isBetween(Duration.ofSeconds(3), Duration.ofSeconds(10));
    }

    @Test
    void aSilentClientWithAFullSocketLosesItsMessage() throws Exception {
        publish("silent");
        try (RawClient client = new RawClient(broker.amqpPort(), 2)) {
            fill(client, "silent");
            Awaitility.await().atMost(Duration.ofSeconds(20)).until(() -> channel.basicGet("silent", true) != null);
        }
    }

    @Test
    void busyClientsWithFullSocketsKeepTheirConnections() throws Exception {
        publish("without");
        try (RawClient without = new RawClient(broker.amqpPort(), 0)) {
            fill(without, "without");
            publish("beating");
            try (RawClient beating = new RawClient(broker.amqpPort(), 2)) {
                fill(beating, "beating");
                Awaitility.await()
                        .pollInterval(Duration.ofMillis(250))
                        .during(Duration.ofSeconds(9))
                        .until(() -> {
                            beating.heartbeat();
                            return true;
                        });
                expectAReply(beating);
            }
            expectAReply(without);
        }
    }

    private static void expectAReply(RawClient client) throws IOException {
        client.send(new AMQP.Basic.Qos.Builder().build());
        client.skipTo(AMQP.Basic.QosOk.class);
    }
}
