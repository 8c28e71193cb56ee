package io.millrace.amqp;

import static org.assertj.core.api.Assertions.assertThat;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.DefaultConsumer;
import io.millrace.testing.FullStage;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Test;

/** When a client has the reply to a method, the method has had all its effects. */
@FullStage
final class ReplyAfterEffectTest extends BrokerFixture {
    private static final int ROUNDS = 5;

    /** Asserts that a message finds no queue. A publish does not wait for changes of the queue, as a declare would. */
    private void assertGone(String queue) throws Exception {
        AtomicInteger returned = new AtomicInteger();
        channel.addReturnListener(message -> returned.incrementAndGet());
        channel.basicPublish("", queue, true, null, new byte[1]);
        channel.waitForConfirmsOrDie(30_000);
        assertThat(returned).hasValue(1);
    }

    private static String consumeAutoDelete(Channel own, String queue) throws Exception {
        own.queueDeclare(queue, false, false, true, null);
        return own.basicConsume(queue, new DefaultConsumer(own));
    }

    @RepeatedTest(ROUNDS)
    void cancelDeletesAnAutoDeleteQueue() throws Exception {
        channel.basicCancel(consumeAutoDelete(channel, "cancelled"));
        assertGone("cancelled");
    }

    @RepeatedTest(ROUNDS)
    void channelCloseDeletesAnAutoDeleteQueue() throws Exception {
        try (Channel own = connection.createChannel()) {
            consumeAutoDelete(own, "closed");
        }
        assertGone("closed");
    }

    @RepeatedTest(ROUNDS)
    void connectionCloseDeletesAnExclusiveQueueAndItsAutoDeleteExchange() throws Exception {
        try (Connection own = broker.amqpClients().newConnection()) {
            Channel subscriber = own.createChannel();
            subscriber.exchangeDeclare("events", "fanout", false, true, null);
            subscriber.queueDeclare("subscriber", false, true, false, null);
            subscriber.queueBind("subscriber", "events", "");
        }
        assertCloses(
                404, "NOT_FOUND - no exchange 'events' in vhost '/'", () -> channel.exchangeDeclarePassive("events"));
        assertGone("subscriber");
    }

    @Test
    void aCountRespectsTheLengthLimit() throws Exception {
        channel.queueDeclare("short", true, false, false, Map.of("x-max-length", 10));
        for (int i = 0; i < 100; i++) {
            channel.basicPublish("", "short", null, new byte[1]);
        }
        assertThat(channel.messageCount("short")).isEqualTo(10);
    }
}
