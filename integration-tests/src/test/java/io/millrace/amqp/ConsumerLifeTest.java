package io.millrace.amqp;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.rabbitmq.client.AMQP;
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
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Consumers that pause, return messages, or end. */
@FullStage
final class ConsumerLifeTest extends BrokerFixture {
    private static final int SECONDS = 30;

    private final BlockingQueue<Delivery> deliveries = new LinkedBlockingQueue<>();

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

    /** Polls with a bind, because a passive declare would count as a use of the queue. */
    private void awaitDeleted(String queue) {
        Awaitility.await()
                .pollInterval(Duration.ofMillis(250))
                .atMost(Duration.ofSeconds(SECONDS))
                .untilAsserted(() -> assertThatThrownBy(
                                () -> connection.createChannel().queueBind(queue, "amq.direct", "probe"))
                        .hasStackTraceContaining("NOT_FOUND"));
    }

    /** Each pause returns the messages that the broker has read ahead. */
    @Test
    void aWorkerThatIsSometimesSlowGetsAllMessages() throws Exception {
        channel.queueDeclare("uneven", true, false, false, null);
        publish("uneven", 100, 32 << 10);
        channel.basicQos(1);
        var _ = consume("uneven");

        for (int done = 1; done <= 100; done++) {
            long tag = nextTag();
            if (done % 20 == 0) {
                assertThat(deliveries.poll(300, TimeUnit.MILLISECONDS)).isNull();
            }
            channel.basicAck(tag, false);
        }
    }

    /** Messages that the broker has read ahead are waiting when the queue ends. */
    @Test
    @Timeout(SECONDS)
    void aFastConsumerGetsNothingAfterItsQueueIsDeleted() throws Exception {
        channel.queueDeclare("deleted", true, false, false, null);
        publish("deleted", 1_000, 4);
        CompletableFuture<String> cancelled = new CompletableFuture<>();
        channel.basicQos(1);
        channel.basicConsume("deleted", false, (tag, delivery) -> deliveries.add(delivery), cancelled::complete);

        try (Connection other = broker.amqpClients().newConnection()) {
            Channel deleting = other.createChannel();
            for (int done = 0; !cancelled.isDone() || !deliveries.isEmpty(); done++) {
                if (done == 50) {
                    deleting.queueDeleteNoWait("deleted", false, false);
                }
                Delivery next = deliveries.poll(10, TimeUnit.MILLISECONDS);
                if (next != null) {
                    // The consumer is slower than the queue, and fast enough for a read-ahead.
                    assertThat(deliveries.poll(5, TimeUnit.MILLISECONDS)).isNull();
                    channel.basicAck(next.getEnvelope().getDeliveryTag(), false);
                }
            }
        }

        // The client closes its connection when it gets a message under a cancelled tag.
        channel.queueDeclare("deleted", true, false, false, null);
        assertThat(deliveries).isEmpty();
    }

    /** The socket stays full for longer than the queue keeps the leases of a session that has ended. */
    @Test
    void messagesWithoutAcksThatAreWrittenAfterACancelAreNotDeliveredAgain() throws Exception {
        int count = 1_000;
        channel.queueDeclare("unwritten", true, false, false, null);
        publish("unwritten", count, 16 << 10);
        try (RawClient blocked = new RawClient(broker.amqpPort(), 0)) {
            blocked.consume("unwritten", true);
            blocked.skipTo(AMQP.Basic.Deliver.class); // The count is also steady before the first delivery.
            awaitSteady("unwritten", Duration.ofSeconds(1));
            blocked.send(
                    new AMQP.Basic.Cancel.Builder().consumerTag("unwritten").build());
            awaitSteady("unwritten", Duration.ofSeconds(7));

            int written = 1 + blocked.skipTo(AMQP.Basic.CancelOk.class);

            assertThat(written).isBetween(1, count - 1);
            assertThat(channel.messageCount("unwritten")).isEqualTo(count - written);
        }
    }

    /** Waits until the number of ready messages has not changed for a time. */
    private void awaitSteady(String queue, Duration time) {
        long[] last = {-1};
        Awaitility.await().during(time).atMost(Duration.ofSeconds(SECONDS)).until(() -> {
            long before = last[0];
            last[0] = channel.messageCount(queue);
            return last[0] == before;
        });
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
    void aQueueExpiresAfterTheLastGetOfAnOpenChannel() throws Exception {
        channel.queueDeclare("held", true, false, false, null);
        publish("held", 2, 4);
        long held = channel.basicGet("held", false).getEnvelope().getDeliveryTag();
        channel.queueDeclare("polled", false, false, false, Map.of("x-expires", 4_000));
        assertThat(channel.basicGet("polled", true)).isNull();

        awaitDeleted("polled");

        assertThat(ByteBuffer.wrap(channel.basicGet("held", true).getBody()).getInt())
                .isOne();
        channel.basicAck(held, false);
        assertThat(channel.basicGet("held", true)).isNull();
    }

    /** The socket is full for longer than a lease, while further messages wait to be written to it. */
    @Test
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
                    var _ = resumed.join();
                    numbers.add(ByteBuffer.wrap(delivery.getBody()).getInt());
                },
                tag -> {});

        for (int number = 0; number < count; number++) {
            assertThat(numbers.poll(2 * SECONDS, TimeUnit.SECONDS)).isEqualTo(number);
        }
    }
}
