package io.millrace.amqp;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.Delivery;
import io.millrace.testing.FullStage;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Consumers that pause, return messages, or end. */
final class ConsumerLifeTest extends BrokerFixture {
    private static final int SECONDS = 30;

    private final BlockingQueue<Delivery> deliveries = new LinkedBlockingQueue<>();
    private Connection connection;
    private Channel channel;

    @BeforeEach
    void connect() throws Exception {
        connection = broker.clients().newConnection();
        channel = connection.createChannel();
        channel.confirmSelect();
    }

    @AfterEach
    void disconnect() {
        connection.abort();
    }

    private void publish(String queue, int count, int bytes) throws Exception {
        for (int number = 0; number < count; number++) {
            channel.basicPublish(
                    "", queue, null, ByteBuffer.allocate(bytes).putInt(number).array());
        }
        channel.waitForConfirmsOrDie(TimeUnit.SECONDS.toMillis(SECONDS));
    }

    private String consume(String queue) throws IOException {
        return channel.basicConsume(queue, false, (tag, delivery) -> deliveries.add(delivery), tag -> {});
    }

    private long nextTag() throws InterruptedException {
        return Objects.requireNonNull(deliveries.poll(SECONDS, TimeUnit.SECONDS), "no delivery")
                .getEnvelope()
                .getDeliveryTag();
    }

    /** A passive declare may count as a use, so the checks are further apart than the expiry of these queues. */
    private void awaitDeleted(String queue) {
        Awaitility.await()
                .pollInterval(Duration.ofSeconds(2))
                .atMost(Duration.ofSeconds(SECONDS))
                .untilAsserted(() -> assertThatThrownBy(
                                () -> connection.createChannel().queueDeclarePassive(queue))
                        .hasStackTraceContaining("NOT_FOUND"));
    }

    /** Each pause returns the messages that the broker has read ahead. */
    @Test
    void aWorkerThatIsSometimesSlowGetsAllMessages() throws Exception {
        channel.queueDeclare("uneven", true, false, false, null);
        publish("uneven", 100, 32 << 10);
        channel.basicQos(1);
        var unused = consume("uneven");

        for (int done = 1; done <= 100; done++) {
            long tag = nextTag();
            if (done % 20 == 0) {
                assertThat(deliveries.poll(300, TimeUnit.MILLISECONDS)).isNull();
            }
            channel.basicAck(tag, false);
        }
    }

    @Test
    void anAutoDeleteQueueEndsAfterALateAck() throws Exception {
        channel.queueDeclare("graceful", false, false, true, null);
        publish("graceful", 1, 4);
        String consumer = consume("graceful");
        long tag = nextTag();

        channel.basicCancel(consumer);
        assertThat(deliveries.poll(1, TimeUnit.SECONDS)).isNull();
        channel.basicAck(tag, false);

        awaitDeleted("graceful");
    }

    @Test
    @FullStage
    void aQueueExpiresAfterTheLastGetOfAnOpenChannel() throws Exception {
        channel.queueDeclare("held", true, false, false, null);
        publish("held", 2, 4);
        long held = channel.basicGet("held", false).getEnvelope().getDeliveryTag();
        channel.queueDeclare("polled", false, false, false, Map.of("x-expires", 1_000));
        assertThat(channel.basicGet("polled", true)).isNull();

        awaitDeleted("polled");

        assertThat(ByteBuffer.wrap(channel.basicGet("held", true).getBody()).getInt())
                .isOne();
        channel.basicAck(held, false);
        assertThat(channel.basicGet("held", true)).isNull();
    }

    /** The socket is full for longer than a lease, while further messages wait to be written to it. */
    @Test
    @FullStage
    void aBlockedConsumerWithoutAcksGetsEachMessageOnce() throws Exception {
        int count = 4_000;
        channel.queueDeclare("blocked", true, false, false, null);
        publish("blocked", count, 16 << 10);
        CompletableFuture<Boolean> resumed =
                new CompletableFuture<Boolean>().completeOnTimeout(true, 22, TimeUnit.SECONDS);
        BlockingQueue<Integer> numbers = new LinkedBlockingQueue<>();
        channel.basicConsume(
                "blocked",
                true,
                (tag, delivery) -> {
                    var unused = resumed.join();
                    numbers.add(ByteBuffer.wrap(delivery.getBody()).getInt());
                },
                tag -> {});

        for (int number = 0; number < count; number++) {
            assertThat(numbers.poll(2 * SECONDS, TimeUnit.SECONDS)).isEqualTo(number);
        }
    }
}
