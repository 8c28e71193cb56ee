package io.millrace.amqp;

import static org.assertj.core.api.Assertions.assertThat;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.testing.FullStage;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Messages that exceed the largest batch of other protocols. */
@FullStage
@Timeout(180)
final class LargeMessageTest {
    private static Connection connect(TestBroker broker) throws Exception {
        ConnectionFactory clients = broker.amqpClients();
        clients.setMaxInboundMessageBodySize(Integer.MAX_VALUE);
        return clients.newConnection();
    }

    @Test
    void aRaisedLimitAppliesToExistingQueuesAndItsMessagesOutliveIt(@TempDir Path directory) throws Exception {
        byte[] body = new byte[65 << 20];
        new Random(1).nextBytes(body);
        try (TestBroker broker = TestBroker.startWithAmqp(directory);
                Connection connection = connect(broker)) {
            connection.createChannel().queueDeclare("large", true, false, false, null);
        }
        try (TestBroker broker = TestBroker.startWithAmqp(directory, "amqp.max-message-bytes=65MiB");
                Connection connection = connect(broker)) {
            Channel channel = connection.createChannel();
            channel.confirmSelect();
            channel.basicPublish("", "large", null, body);
            channel.waitForConfirmsOrDie();
        }
        try (TestBroker broker = TestBroker.startWithAmqp(directory);
                Connection connection = connect(broker)) {
            assertThat(Arrays.mismatch(
                            connection.createChannel().basicGet("large", true).getBody(), body))
                    .isEqualTo(-1);
        }
    }
}
