package io.millrace.amqp;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.Delivery;
import com.rabbitmq.client.GetResponse;
import io.millrace.broker.fixture.TestBroker;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Which consumer gets which message. Subclasses run the cases on one broker, and across the brokers of a cluster. */
@Timeout(90)
abstract class DeliveryCases {
    private Connection connection;
    private Connection otherConnection;
    private Channel publisher;

    /** Returns the broker of the consumers. */
    abstract TestBroker broker();

    /** Returns the broker of the publisher, and of competing consumers. */
    abstract TestBroker otherBroker();

    /** Whether the cases can use a new queue. A client cannot choose the leader of its queue. */
    boolean hasWantedLeader(String queue) {
        return true;
    }

    @BeforeEach
    final void connect() throws Exception {
        connection = broker().amqpClients().newConnection();
        otherConnection = otherBroker().amqpClients().newConnection();
        publisher = otherConnection.createChannel();
        publisher.confirmSelect();
    }

    @AfterEach
    final void disconnect() {
        connection.abort();
        otherConnection.abort();
    }

    /** A channel and the messages of its consumers. */
    static final class Receiver {
        final Channel channel;
        final BlockingQueue<Delivery> received = new LinkedBlockingQueue<>();

        Receiver(Connection connection, int prefetch, boolean isGlobal) throws IOException {
            channel = connection.createChannel();
            channel.basicQos(prefetch, isGlobal);
        }

        String consume(String queue) throws IOException {
            return consume(queue, false, false, 0);
        }

        String consume(String queue, boolean noAck, boolean isExclusive, int priority) throws IOException {
            return channel.basicConsume(
                    queue,
                    noAck,
                    "",
                    false,
                    isExclusive,
                    Map.of("x-priority", priority),
                    (tag, message) -> received.add(message),
                    tag -> {});
        }

        Delivery next() throws InterruptedException {
            return Objects.requireNonNull(received.poll(40, TimeUnit.SECONDS), "no delivery");
        }

        Delivery expect(int number, boolean isRedelivered) throws InterruptedException {
            Delivery message = next();
            assertThat(number(message.getBody())).isEqualTo(number);
            assertThat(message.getEnvelope().isRedeliver())
                    .as("redelivered %d", number)
                    .isEqualTo(isRedelivered);
            return message;
        }

        void ack(Delivery message) throws IOException {
            channel.basicAck(message.getEnvelope().getDeliveryTag(), false);
        }

        /** Acks first deliveries, which must come in order. */
        void process(int from, int to) throws Exception {
            for (int number = from; number < to; number++) {
                ack(expect(number, false));
            }
        }
    }

    static int number(byte[] body) {
        return Integer.parseInt(new String(body, UTF_8));
    }

    final Receiver receiver(int prefetch) throws IOException {
        return new Receiver(connection, prefetch, false);
    }

    final String queueOf(int messages) throws Exception {
        String queue = declare(Map.of());
        publish(queue, 0, messages);
        return queue;
    }

    final String declare(Map<String, Object> arguments) throws IOException {
        String queue;
        do {
            queue = "q-" + UUID.randomUUID();
            publisher.queueDeclare(queue, true, false, false, arguments);
        } while (!hasWantedLeader(queue));
        connection.createChannel().queueDeclare(queue, true, false, false, arguments);
        return queue;
    }

    private void send(String queue, int number) throws IOException {
        publisher.basicPublish("", queue, null, Integer.toString(number).getBytes(UTF_8));
    }

    final void publish(String queue, int from, int to) throws Exception {
        for (int number = from; number < to; number++) {
            send(queue, number);
        }
        publisher.waitForConfirmsOrDie(40_000);
    }

    @Test
    final void aRequeuedMessageComesBeforeOneThatIsBeingPublished() throws Exception {
        String queue = queueOf(0);
        Receiver consumer = receiver(1);
        consumer.consume(queue);
        for (int first = 0; first < 20; first += 2) {
            send(queue, first);
            long tag = consumer.expect(first, false).getEnvelope().getDeliveryTag();
            send(queue, first + 1);
            consumer.channel.basicNack(tag, false, true);
            consumer.ack(consumer.expect(first, true));
            consumer.process(first + 1, first + 2);
        }
    }

    @Test
    final void aSlowTaskChangesNeitherOrderNorFlags() throws Exception {
        String queue = queueOf(10);
        Receiver consumer = receiver(1);
        consumer.consume(queue);
        consumer.process(0, 6);
        Delivery slow = consumer.expect(6, false);
        await().during(Duration.ofMillis(150)).until(consumer.received::isEmpty);
        send(queue, 10);
        send(queue, 11);
        consumer.ack(slow);
        consumer.process(7, 12);
    }

    @Test
    final void messagesBeyondThePrefetchStayInTheQueue() throws Exception {
        String queue = queueOf(20);
        Receiver consumer = receiver(1);
        consumer.consume(queue);
        consumer.process(0, 10);
        Delivery held = consumer.expect(10, false);

        assertThat(publisher.messageCount(queue)).isEqualTo(9);
        assertThatThrownBy(() -> connection.createChannel().queueDelete(queue, false, true))
                .hasStackTraceContaining("not empty");
        GetResponse got = publisher.basicGet(queue, true);
        assertThat(number(got.getBody())).isEqualTo(11);
        assertThat(got.getMessageCount()).isEqualTo(8);
        assertThat(publisher.queuePurge(queue).getMessageCount()).isEqualTo(8);

        consumer.ack(held);
        publish(queue, 20, 21);
        consumer.process(20, 21);
    }

    @Test
    final void theMessagesOfAClosedChannelKeepTheirPlaces() throws Exception {
        String queue = queueOf(4);
        Receiver first = receiver(2);
        first.consume(queue);
        first.expect(0, false);
        first.expect(1, false);
        first.channel.close();

        Receiver second = new Receiver(otherConnection, 0, false);
        second.consume(queue);
        for (int number = 0; number < 4; number++) {
            second.expect(number, number < 2);
        }
    }

    @Test
    final void queuesShareAChannelPrefetch() throws Exception {
        String empty = queueOf(0);
        List<String> full = List.of(queueOf(40), queueOf(40), queueOf(40));
        Receiver consumer = new Receiver(connection, 2, true);
        consumer.consume(empty);
        for (String queue : full) {
            consumer.consume(queue);
        }
        List<String> sources = new ArrayList<>();
        while (sources.size() < 30) {
            Delivery message = consumer.next();
            assertThat(consumer.received).hasSizeLessThan(2);
            assertThat(message.getEnvelope().isRedeliver()).isFalse();
            sources.add(message.getEnvelope().getRoutingKey());
            consumer.ack(message);
        }
        assertThat(full)
                .allSatisfy(queue ->
                        assertThat(Collections.frequency(sources, queue)).isGreaterThanOrEqualTo(5));
    }

    @Test
    final void aConsumerWithoutAcksWaitsWhileTheChannelPrefetchIsFull() throws Exception {
        Receiver consumer = new Receiver(connection, 1, true);
        consumer.consume(queueOf(1));
        Delivery held = consumer.expect(0, false);
        String queue = queueOf(0);
        consumer.consume(queue, true, false, 0);
        publish(queue, 1, 3);
        assertThat(publisher.messageCount(queue)).isEqualTo(2);

        consumer.ack(held);
        consumer.expect(1, false);
        consumer.expect(2, false);
        publish(queue, 3, 4);
        consumer.expect(3, false);
    }

    @Test
    final void aChannelPrefetchAppliesToRunningConsumers() throws Exception {
        String queue = queueOf(0);
        Receiver consumer = receiver(0);
        consumer.consume(queue);
        consumer.channel.basicQos(1, true);
        publish(queue, 0, 3);
        consumer.expect(0, false);
        assertThat(publisher.messageCount(queue)).isEqualTo(2);
        consumer.channel.basicQos(0, true);
        consumer.process(1, 3);
    }

    @Test
    final void anIdleConsumerGoesBeforeAGet() throws Exception {
        String queue = queueOf(1);
        Receiver consumer = receiver(0);
        consumer.consume(queue, false, false, -1);
        consumer.process(0, 1);
        for (int number = 1; number < 10; number++) {
            send(queue, number);
            assertThat(publisher.basicGet(queue, true)).isNull();
        }
        consumer.process(1, 10);
    }

    @Test
    final void pipelinedMethodsOfAChannelRunInOrder() throws Exception {
        String queue = queueOf(0);
        AMQP.Basic.Get get = new AMQP.Basic.Get.Builder().queue(queue).build();
        try (RawClient client = new RawClient(broker().amqpPort(), 0)) {
            client.send(get);
            client.publish(queue, 10);
            client.send(get);
            client.send(get);
            assertThat(client.nextMethod()).isInstanceOf(AMQP.Basic.GetEmpty.class);
            assertThat(client.nextMethod()).isInstanceOf(AMQP.Basic.GetOk.class);
            assertThat(client.nextMethod()).isInstanceOf(AMQP.Basic.GetEmpty.class);
        }
    }

    @Test
    final void aGetDoesNotHoldOtherChannels() throws Exception {
        String queue = queueOf(2);
        AMQP.Basic.Get get = new AMQP.Basic.Get.Builder().queue(queue).build();
        try (RawClient client = new RawClient(broker().amqpPort(), 0)) {
            client.sendTogether(get, new AMQP.Channel.Open.Builder().build());
            assertThat(client.nextMethod()).isInstanceOf(AMQP.Channel.OpenOk.class);
            assertThat(client.nextMethod()).isInstanceOf(AMQP.Basic.GetOk.class);
        }
    }

    @Test
    final void aLowerPriorityGetsWhatTheHigherOneHasNoRoomFor() throws Exception {
        String queue = queueOf(1);
        Receiver high = receiver(3);
        high.consume(queue, false, false, 5);
        high.expect(0, false);
        Receiver low = new Receiver(otherConnection, 0, false);
        low.consume(queue);
        publish(queue, 1, 5);
        high.expect(1, false);
        high.expect(2, false);
        low.process(3, 5);
    }

    @Test
    final void anExclusiveConsumerIsTheOnlyOne() throws Exception {
        String queue = queueOf(0);
        Receiver exclusive = receiver(0);
        exclusive.consume(queue, false, true, 0);
        assertThatThrownBy(() -> new Receiver(otherConnection, 0, false).consume(queue))
                .hasStackTraceContaining("ACCESS_REFUSED - queue '" + queue + "' in vhost '/' in exclusive use");
        exclusive.channel.close();

        Receiver ordinary = new Receiver(otherConnection, 0, false);
        String tag = ordinary.consume(queue);
        assertThatThrownBy(() -> receiver(0).consume(queue, false, true, 0))
                .hasStackTraceContaining("in exclusive use");
        ordinary.channel.basicCancel(tag);
        receiver(0).consume(queue, false, true, 0);
    }

    @Test
    final void aSingleActiveConsumerIsFollowedByTheNextOne() throws Exception {
        String queue = declare(Map.of("x-single-active-consumer", true));
        Receiver active = receiver(1);
        active.consume(queue);
        Receiver waiting = new Receiver(otherConnection, 1, true);
        waiting.consume(queueOf(0)); // so it pulls
        waiting.consume(queue);
        publish(queue, 0, 6);
        active.process(0, 3);
        active.expect(3, false);
        assertThat(waiting.received).isEmpty();

        active.channel.close();
        waiting.ack(waiting.expect(3, true));
        waiting.process(4, 6);
    }

    @Test
    final void theNextConsumerOfAClassicQueueDoesNotWaitForACancelledOne() throws Exception {
        String queue = declare(Map.of("x-single-active-consumer", true));
        Receiver active = receiver(1);
        String tag = active.consume(queue);
        Receiver waiting = receiver(1);
        waiting.consume(queue);
        publish(queue, 0, 3);
        active.expect(0, false);

        active.channel.basicCancel(tag);
        waiting.process(1, 3);
        active.channel.close();
        waiting.ack(waiting.expect(0, true));
    }
}
