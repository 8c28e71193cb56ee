package io.millrace.amqp;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.client.ClientConfig;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.testing.FullStage;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
@FullStage
final class AmqpSettingsTest {
    @Test
    void clientsAndNewQueuesFollowTheSettings(@TempDir Path directory) throws Exception {
        String[] settings = {"amqp.heartbeat=6500ms", "amqp.keep-done-time=2h", "amqp.keep-done-bytes=1MiB"};
        try (TestBroker broker = TestBroker.startWithAmqp(directory, settings);
                Connection connection =
                        withoutOwnHeartbeat(broker.amqpClients()).newConnection();
                MillraceClient client = Millrace.connect(ClientConfig.builder()
                        .bootstrap("127.0.0.1:" + broker.grpcPort())
                        .build())) {
            assertThat(connection.getHeartbeat()).isEqualTo(7);

            Channel channel = connection.createChannel();
            channel.queueDeclare("durable", true, false, false, null);
            channel.queueDeclare("temporary", false, true, true, null);
            channel.queueDeclare("own", true, false, false, Map.of("x-millrace-keep-millis", 5_000));

            assertThat(config(client, "durable"))
                    .containsEntry("retention.millis", "7200000")
                    .containsEntry("retention.bytes", "1048576");
            assertThat(config(client, "temporary")).containsEntry("retention.millis", "960000");
            assertThat(config(client, "own")).containsEntry("retention.millis", "5000");
            assertThatThrownBy(
                            () -> channel.queueDeclare("bad", true, false, false, Map.of("x-millrace-keep-millis", 0)))
                    .hasStackTraceContaining("invalid arg 'x-millrace-keep-millis': must be at least 1000");
        }
    }

    private static ConnectionFactory withoutOwnHeartbeat(ConnectionFactory clients) {
        clients.setRequestedHeartbeat(0);
        return clients;
    }

    private static Map<String, String> config(MillraceClient client, String queue) {
        return client.admin().listTopics().stream()
                .filter(topic -> topic.name().startsWith("amqp-" + queue + "-"))
                .findFirst()
                .orElseThrow()
                .config();
    }

    @Test
    void theBrokerReportsItsProductName(@TempDir Path data) throws Exception {
        assertThat(product(data)).isEqualTo("RabbitMQ");
        assertThat(product(data, "amqp.product=Mühle")).isEqualTo("Mühle");
    }

    private static String product(Path data, String... settings) throws Exception {
        try (TestBroker broker = TestBroker.startWithAmqp(data, settings);
                Connection connection = broker.amqpClients().newConnection()) {
            return String.valueOf(connection.getServerProperties().get("product"));
        }
    }
}
