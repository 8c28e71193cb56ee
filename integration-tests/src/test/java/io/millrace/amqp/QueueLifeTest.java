package io.millrace.amqp;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import io.millrace.client.ClientConfig;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.testing.FullStage;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** When queues and their messages end, on one broker. */
@Timeout(60)
@FullStage
final class QueueLifeTest extends BrokerFixture {
    private void publish(String queue, AMQP.BasicProperties.Builder properties, int count) throws Exception {
        for (int i = 0; i < count; i++) {
            channel.basicPublish("", queue, properties.build(), new byte[1]);
        }
        channel.waitForConfirmsOrDie();
    }

    private void publish(String queue) throws Exception {
        publish(queue, new AMQP.BasicProperties.Builder(), 1);
    }

    private static String consume(Channel on, String queue) throws IOException {
        return on.basicConsume(queue, false, (tag, got) -> {}, tag -> {});
    }

    private int messages(String queue) throws IOException {
        return channel.queueDeclarePassive(queue).getMessageCount();
    }

    private void assertGone(String queue) {
        assertThatThrownBy(() -> connection.createChannel().queueDeclarePassive(queue))
                .hasStackTraceContaining("NOT_FOUND");
    }

    @Test
    void aDeclareAfterTheLastCancelCreatesAQueueThatStays() throws Exception {
        channel.queueDeclare("again", false, false, true, null);
        channel.basicCancel(consume(channel, "again"));

        channel.queueDeclare("again", false, false, true, null);
        publish("again");

        await().during(Duration.ofMillis(400)).until(() -> messages("again") == 1);
    }

    @Test
    void queuesThatAreDeclaredTogetherDeliverTheirMessages() throws Exception {
        int count = 40;
        CountDownLatch delivered = new CountDownLatch(count);
        List<Connection> clients = new ArrayList<>();
        try {
            List<Channel> channels = new ArrayList<>();
            for (int i = 0; i < count; i++) {
                clients.add(broker.amqpClients().newConnection());
                channels.add(clients.get(i).createChannel());
            }
            for (int i = 0; i < count; i++) {
                channels.get(i).queueDeclareNoWait("together-" + i, true, false, false, null);
            }
            for (int i = 0; i < count; i++) {
                channels.get(i).basicConsume("together-" + i, true, (tag, got) -> delivered.countDown(), tag -> {});
                channels.get(i).basicPublish("", "together-" + i, null, new byte[1]);
            }

            assertThat(delivered.await(30, TimeUnit.SECONDS)).isTrue();
        } finally {
            clients.forEach(Connection::abort);
        }
    }

    @Test
    void aGetDoesNotKeepAnAutoDeleteQueue() throws Exception {
        channel.queueDeclare("polled", false, false, true, null);
        assertThat(channel.basicGet("polled", true)).isNull();
        assertThat(channel.queueDeclarePassive("polled").getConsumerCount()).isZero();

        channel.basicCancel(consume(channel, "polled"));

        assertGone("polled");
    }

    @Test
    void anAutoDeleteQueueEndsWithTheChannelOfItsLastConsumer() throws Exception {
        channel.queueDeclare("shared", false, false, true, null);
        publish("shared");
        Channel last = connection.createChannel();
        consume(last, "shared");
        channel.basicCancel(consume(channel, "shared"));
        assertThat(channel.queueDeclarePassive("shared").getConsumerCount()).isOne();

        last.close();

        assertGone("shared");
    }

    @Test
    void aGetFindsAConfirmedMessageWhileOthersAreUnacked() throws Exception {
        channel.queueDeclare("held", true, false, false, null);
        for (int i = 0; i < 20; i++) {
            publish("held");
            assertThat(channel.basicGet("held", false)).isNotNull();
        }
        assertThat(channel.basicGet("held", false)).isNull();
    }

    /** They are more than the leader reads ahead, and expire after it would have let the queue rest. */
    @Test
    void messagesExpireWithoutConsumers() throws Exception {
        channel.queueDeclare("expiring", true, false, false, null);
        publish("expiring", new AMQP.BasicProperties.Builder().expiration("8000"), 12_000);
        publish("expiring");
        assertThat(messages("expiring")).isGreaterThan(1);

        await().atMost(Duration.ofSeconds(30)).until(() -> messages("expiring") == 1);
        // The queue is idle again: the last message has left the leader's memory.
        try (MillraceClient client = Millrace.connect(ClientConfig.builder()
                .bootstrap("127.0.0.1:" + broker.grpcPort())
                .build())) {
            await().until(() -> client.queues().explain("expiring").get(0).waiting() == 0);
        }

        assertThat(channel.basicGet("expiring", true).getProps().getExpiration())
                .isNull();
    }
}
