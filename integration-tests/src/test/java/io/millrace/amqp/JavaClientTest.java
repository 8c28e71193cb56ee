package io.millrace.amqp;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.DeliverCallback;
import com.rabbitmq.client.GetResponse;
import com.rabbitmq.client.MessageProperties;
import com.rabbitmq.client.Return;
import io.millrace.testing.FullStage;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** RabbitMQ's own Java client, against a broker. */
@FullStage
final class JavaClientTest extends BrokerFixture {
    private static final int SECONDS = 30;

    /** Tests select confirms themselves. */
    @Override
    Channel newChannel() throws IOException {
        return connection.createChannel();
    }

    private void publish(String queue, String... bodies) throws IOException {
        for (String body : bodies) {
            channel.basicPublish("", queue, MessageProperties.PERSISTENT_TEXT_PLAIN, body.getBytes(UTF_8));
        }
    }

    /** Returns the next message of a queue; fails if there is none. */
    private static String text(@Nullable GetResponse got) {
        return new String(Objects.requireNonNull(got).getBody(), UTF_8);
    }

    @Test
    void aWorkerGetsTheNextMessageWithItsAck() throws Exception {
        channel.queueDeclare("tasks", true, false, false, null);
        publish("tasks", "one", "two", "three");
        BlockingQueue<String> seen = new LinkedBlockingQueue<>();
        List<Long> tags = new ArrayList<>();
        channel.basicQos(1);
        DeliverCallback work = (tag, delivery) -> {
            tags.add(delivery.getEnvelope().getDeliveryTag());
            seen.add(new String(delivery.getBody(), UTF_8));
        };
        channel.basicConsume("tasks", false, work, tag -> {});

        assertThat(seen.poll(SECONDS, TimeUnit.SECONDS)).isEqualTo("one");
        assertThat(seen.poll(200, TimeUnit.MILLISECONDS)).isNull();
        channel.basicAck(tags.get(0), false);
        assertThat(seen.poll(SECONDS, TimeUnit.SECONDS)).isEqualTo("two");
        channel.basicNack(tags.get(1), false, true);
        assertThat(seen.poll(SECONDS, TimeUnit.SECONDS)).isEqualTo("two");
        channel.basicAck(tags.get(2), false);
        assertThat(seen.poll(SECONDS, TimeUnit.SECONDS)).isEqualTo("three");
    }

    @Test
    void aCommonLimitHoldsForAConsumerThatWaitsAlready() throws Exception {
        channel.queueDeclare("limited", true, false, false, null);
        BlockingQueue<Long> tags = new LinkedBlockingQueue<>();
        channel.basicConsume(
                "limited", false, (tag, got) -> tags.add(got.getEnvelope().getDeliveryTag()), tag -> {});
        channel.basicQos(2, true);
        publish("limited", "one", "two", "three");
        assertThat(tags.poll(SECONDS, TimeUnit.SECONDS)).isEqualTo(1);
        assertThat(tags.poll(SECONDS, TimeUnit.SECONDS)).isEqualTo(2);
        assertThat(tags.poll(200, TimeUnit.MILLISECONDS)).isNull();
        channel.basicAck(1, false);
        assertThat(tags.poll(SECONDS, TimeUnit.SECONDS)).isEqualTo(3);
    }

    @Test
    void aLostConnectionReturnsItsMessagesAtOnce() throws Exception {
        channel.queueDeclare("returned", true, false, false, null);
        publish("returned", "one", "two");
        Connection other = broker.amqpClients().newConnection();
        BlockingQueue<String> seen = new LinkedBlockingQueue<>();
        other.createChannel()
                .basicConsume("returned", false, (tag, got) -> seen.add(new String(got.getBody(), UTF_8)), tag -> {});
        assertThat(seen.poll(SECONDS, TimeUnit.SECONDS)).isEqualTo("one");
        assertThat(seen.poll(SECONDS, TimeUnit.SECONDS)).isEqualTo("two");
        assertThat(channel.basicGet("returned", true)).isNull();
        other.abort();

        @Nullable GetResponse first = null;
        for (int i = 0; i < 500 && first == null; i++) {
            first = channel.basicGet("returned", true);
        }
        assertThat(text(first)).isEqualTo("one");
        assertThat(Objects.requireNonNull(first).getEnvelope().isRedeliver()).isTrue();
        assertThat(text(channel.basicGet("returned", true))).isEqualTo("two");
        assertThat(channel.basicGet("returned", true)).isNull();
    }

    @Test
    void messagesKeepTheirPropertiesAndBytes() throws Exception {
        channel.queueDeclare("properties", true, false, false, null);
        AMQP.BasicProperties properties = new AMQP.BasicProperties.Builder()
                .contentType("text/plain")
                .correlationId("c1")
                .replyTo("answers")
                .messageId("m1")
                .priority(3)
                .headers(Map.of("tries", 3, "big", 1L << 40, "list", List.of(1, "x"), "table", Map.of("a", true)))
                .build();
        byte[] body = new byte[300_000];
        for (int i = 0; i < body.length; i++) {
            body[i] = (byte) (i * 31);
        }
        channel.confirmSelect();
        channel.basicPublish("", "properties", properties, body);
        channel.basicPublish("", "properties", null, new byte[0]);
        channel.waitForConfirmsOrDie(TimeUnit.SECONDS.toMillis(SECONDS));

        GetResponse got = channel.basicGet("properties", true);
        assertThat(got.getBody()).isEqualTo(body);
        assertThat(got.getProps().toString()).isEqualTo(properties.toString());
        assertThat(got.getEnvelope().getRoutingKey()).isEqualTo("properties");
        assertThat(got.getMessageCount()).isEqualTo(1);
        assertThat(channel.basicGet("properties", true).getBody()).isEmpty();
    }

    @Test
    void figuresPurgeAndDelete() throws Exception {
        channel.queueDeclare("figures", true, false, false, null);
        publish("figures", "one", "two", "three");
        assertThat(channel.queueDeclarePassive("figures").getMessageCount()).isEqualTo(3);
        GetResponse got = channel.basicGet("figures", false);
        assertThat(got.getMessageCount()).isEqualTo(2);
        assertThat(channel.messageCount("figures")).isEqualTo(2);
        channel.basicReject(got.getEnvelope().getDeliveryTag(), true);
        assertThat(channel.queuePurge("figures").getMessageCount()).isEqualTo(3);
        assertThat(channel.basicGet("figures", true)).isNull();
        publish("figures", "four");
        assertThat(channel.queueDelete("figures").getMessageCount()).isEqualTo(1);
        assertThat(channel.queueDelete("figures").getMessageCount()).isZero();
        channel.queueDeclare("figures", true, false, false, null);
        assertThat(channel.basicGet("figures", true)).isNull();
    }

    @Test
    void errorsCloseTheChannelWithRabbitMqsTexts() throws Exception {
        assertCloses(404, "NOT_FOUND - no queue 'missing' in vhost '/'", () -> channel.queueDeclarePassive("missing"));
        assertCloses(404, "NOT_FOUND - no queue 'missing' in vhost '/'", () -> channel.basicGet("missing", true));
        channel.queueDeclare("errors", true, false, false, Map.of("x-max-length", 10));
        assertCloses(
                406,
                "PRECONDITION_FAILED - inequivalent arg 'durable' for queue 'errors' in vhost '/': received 'false'"
                        + " but current is 'true'",
                () -> channel.queueDeclare("errors", false, false, false, Map.of("x-max-length", 10)));
        assertCloses(
                406,
                "PRECONDITION_FAILED - inequivalent arg 'x-max-length' for queue 'errors' in vhost '/': received none"
                        + " but current is the value '10' of type 'signedint'",
                () -> channel.queueDeclare("errors", true, false, false, null));
        assertCloses(406, "PRECONDITION_FAILED - unknown delivery tag 7", () -> {
            channel.basicAck(7, false);
            channel.queueDeclarePassive("errors");
        });
        assertThat(connection.isOpen()).isTrue();
    }

    @Test
    void aMessageWithoutQueueReturns() throws Exception {
        BlockingQueue<Return> returned = new LinkedBlockingQueue<>();
        channel.addReturnListener(returned::add);
        channel.confirmSelect();
        channel.basicPublish("", "missing", true, null, "lost".getBytes(UTF_8));
        channel.waitForConfirmsOrDie(TimeUnit.SECONDS.toMillis(SECONDS));

        Return one = returned.poll(SECONDS, TimeUnit.SECONDS);
        assertThat(one.getReplyCode()).isEqualTo(312);
        assertThat(new String(one.getBody(), UTF_8)).isEqualTo("lost");
    }

    @Test
    void exclusiveQueuesEndWithTheirConnection() throws Exception {
        String queue = channel.queueDeclare().getQueue();
        assertThat(queue).startsWith("amq.gen-");
        Connection other = broker.amqpClients().newConnection();
        Channel stranger = other.createChannel();
        assertThatThrownBy(() -> stranger.queueDeclarePassive(queue))
                .hasRootCauseMessage(
                        "channel error; protocol method: #method<channel.close>(reply-code=405, reply-text=RESOURCE_LOCKED"
                                + " - cannot obtain exclusive access to locked queue '" + queue
                                + "' in vhost '/'. It could be originally declared on another connection or the exclusive"
                                + " property value does not match that of the original declaration., class-id=50,"
                                + " method-id=10)");
        connection.close();

        for (int i = 0; i < 500; i++) {
            Channel look = other.createChannel();
            try {
                look.queueDeclarePassive(queue);
            } catch (IOException e) {
                if (String.valueOf(e.getCause()).contains("404")) {
                    other.close();
                    return;
                }
            }
        }
        throw new AssertionError("the queue is still there");
    }

    @Test
    void aConsumerLearnsThatItsQueueIsDeleted() throws Exception {
        channel.queueDeclare("going", true, false, false, null);
        BlockingQueue<String> cancelled = new LinkedBlockingQueue<>();
        String tag = channel.basicConsume("going", true, (any, got) -> {}, cancelled::add);
        connection.createChannel().queueDelete("going");
        assertThat(cancelled.poll(SECONDS, TimeUnit.SECONDS)).isEqualTo(tag);
    }

    @Test
    void thousandsOfMessagesWithoutPrefetchKeepTheirOrder() throws Exception {
        int count = 5_000;
        channel.queueDeclare("many", true, false, false, null);
        channel.confirmSelect();
        for (int i = 0; i < count; i++) {
            publish("many", Integer.toString(i));
        }
        channel.waitForConfirmsOrDie(TimeUnit.SECONDS.toMillis(SECONDS));
        BlockingQueue<Integer> seen = new LinkedBlockingQueue<>();
        BlockingQueue<Long> tags = new LinkedBlockingQueue<>();
        channel.basicConsume(
                "many",
                false,
                (tag, got) -> {
                    seen.add(Integer.valueOf(new String(got.getBody(), UTF_8)));
                    tags.add(got.getEnvelope().getDeliveryTag());
                },
                tag -> {});
        long last = 0;
        for (int i = 0; i < count; i++) {
            assertThat(seen.poll(SECONDS, TimeUnit.SECONDS)).isEqualTo(i);
            last = tags.take();
        }
        channel.basicAck(last, true);
        assertThat(channel.messageCount("many")).isZero();
        channel.close();
        assertThat(connection.createChannel().basicGet("many", true)).isNull();
    }
}
