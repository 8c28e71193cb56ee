package io.millrace.amqp;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.testing.FullStage;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Deliveries on a standalone broker. */
@FullStage
final class DeliveryTest extends DeliveryCases {
    private static TestBroker broker;

    @BeforeAll
    static void start(@TempDir Path directory) {
        broker = TestBroker.startWithAmqp(directory);
    }

    @AfterAll
    static void stop() {
        broker.close();
    }

    @Override
    TestBroker broker() {
        return broker;
    }

    @Override
    TestBroker otherBroker() {
        return broker;
    }

    @Test
    void aChannelCanHaveOverAThousandConsumers() throws Exception {
        int count = 1_100;
        String queue = queueOf(0);
        Receiver consumers = receiver(1);
        for (int i = 0; i < count; i++) {
            consumers.consume(queue);
        }
        publish(queue, 0, count + 1);
        await().atMost(Duration.ofSeconds(40)).until(() -> consumers.received.size() == count);
        assertThat(consumers.channel.messageCount(queue)).isOne();
    }

    @Test
    void theConsumerTimeoutClosesOnlyAChannelWithAnOldMessage(@TempDir Path directory) throws Exception {
        try (TestBroker impatient = TestBroker.startWithAmqp(directory, "amqp.consumer-timeout=1s");
                Connection client = impatient.amqpClients().newConnection()) {
            Channel idle = client.createChannel();
            idle.queueDeclare("q", true, false, false, null);
            idle.basicPublish("", "q", null, new byte[1]);
            Receiver stuck = new Receiver(client, 1, false);
            stuck.consume("q");

            assertThat(await().atMost(Duration.ofSeconds(40)).until(stuck.channel::getCloseReason, Objects::nonNull))
                    .hasMessageContainingAll("reply-code=406", "timed out after 1000 ms", "amqp.consumer-timeout");
            await().until(() -> idle.messageCount("q") == 1);
        }
    }
}
