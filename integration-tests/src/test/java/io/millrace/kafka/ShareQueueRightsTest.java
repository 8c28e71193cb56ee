package io.millrace.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import io.millrace.broker.fixture.SecuredBroker;
import io.millrace.client.MillraceClient;
import io.millrace.client.QueueSettings;
import io.millrace.client.admin.Access;
import io.millrace.testing.FullStage;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.ThrowingConsumer;
import org.junit.jupiter.api.io.TempDir;

/** A user who may use all queues and exchanges is denied a topic that a share group reads. */
@FullStage
class ShareQueueRightsTest {
    @Test
    void noQueueLeadsToTheTopic(@TempDir Path directory) throws Exception {
        try (SecuredBroker secured = SecuredBroker.startWithKafka(directory, "amqp.port=0", "amqp.management-port=0")) {
            secured.user("root", true);
            secured.user("bob", false);
            try (var group = new ShareClients(secured.kafkaConfig("PLAIN", "root", SecuredBroker.PASSWORD), 1);
                    MillraceClient bob = secured.connect("", secured.token("bob"));
                    Connection amqp = connect(secured)) {
                group.send(1);
                group.reset(0, 0);
                secured.access()
                        .addRules(List.of(
                                SecuredBroker.rule("bob", Access.Operation.ALL, Access.Kind.NAMESPACE, "default")));
                String queue = bob.queues().list().get(0).name();
                assertThat(managedQueues(secured)).contains(queue);
                secured.access()
                        .addRules(List.of(new Access.Rule(
                                true, "user:bob", "", Access.Kind.TOPIC, group.name, false, Access.Operation.ALL)));

                assertThat(bob.queues().list()).isEmpty();
                assertThatThrownBy(() -> bob.queues().describe(queue)).hasMessageContaining("visible to bob");
                assertThat(managedQueues(secured)).isEqualTo("[]");
                assertRecordsAreProtected(amqp, queue);
                assertRefused(amqp, channel -> channel.queueDelete(queue));
                deadLetterTo(amqp.createChannel(), queue);
                assertThat(group.lag()).isOne();

                secured.admin().queues().create("native", group.name, true, QueueSettings.DEFAULT);
                assertRecordsAreProtected(amqp, "native");
                assertRefused(amqp, channel -> declare(channel, "to-any", Map.of("x-dead-letter-exchange", "")));
            }
        }
    }

    private static String managedQueues(SecuredBroker secured) throws Exception {
        byte[] login = ("bob:" + SecuredBroker.PASSWORD).getBytes(StandardCharsets.UTF_8);
        HttpRequest request = HttpRequest.newBuilder(
                        URI.create("https://127.0.0.1:" + secured.broker.port("management") + "/api/queues"))
                .header("Authorization", "Basic " + Base64.getEncoder().encodeToString(login))
                .build();
        return HttpClient.newBuilder()
                .sslContext(secured.sslContext(null))
                .build()
                .send(request, HttpResponse.BodyHandlers.ofString())
                .body();
    }

    private static Connection connect(SecuredBroker secured) throws Exception {
        ConnectionFactory factory = new ConnectionFactory();
        factory.setPort(secured.broker.port("amqp"));
        factory.setUsername("bob");
        factory.setPassword(SecuredBroker.PASSWORD);
        factory.useSslProtocol(secured.sslContext(null));
        return factory.newConnection();
    }

    private static void assertRecordsAreProtected(Connection amqp, String queue) {
        assertRefused(amqp, channel -> channel.basicGet(queue, true));
        assertRefused(amqp, channel -> channel.queuePurge(queue));
        assertRefused(amqp, channel -> channel.queueBind(queue, "amq.direct", ""));
        assertRefused(
                amqp,
                channel -> declare(
                        channel, "to-one", Map.of("x-dead-letter-exchange", "", "x-dead-letter-routing-key", queue)));
        assertRefused(amqp, channel -> {
            channel.confirmSelect();
            channel.basicPublish("", queue, null, new byte[1]);
            channel.waitForConfirms();
        });
    }

    /** Lets a message with a queue's name as its routing key die, and waits for a later one. */
    private static void deadLetterTo(Channel channel, String queue) throws Exception {
        declare(channel, "later", Map.of());
        declare(channel, "dying", Map.of("x-dead-letter-exchange", "", "x-message-ttl", 1));
        channel.queueBind("dying", "amq.fanout", "");
        channel.basicPublish("amq.fanout", queue, null, new byte[1]);
        channel.basicPublish("amq.fanout", "later", null, new byte[1]);
        await().atMost(TransactionClients.PATIENCE).until(() -> channel.messageCount("later") == 1);
    }

    private static void declare(Channel channel, String queue, Map<String, Object> arguments) throws Exception {
        channel.queueDeclare(queue, true, false, false, arguments);
    }

    private static void assertRefused(Connection amqp, ThrowingConsumer<Channel> call) {
        assertThatThrownBy(() -> call.accept(amqp.createChannel())).hasStackTraceContaining("ACCESS_REFUSED");
    }
}
