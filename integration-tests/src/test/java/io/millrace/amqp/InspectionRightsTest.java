package io.millrace.amqp;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import io.millrace.broker.fixture.SecuredBroker;
import io.millrace.client.MessagePage;
import io.millrace.client.MillraceClient;
import io.millrace.client.QueueInspector;
import io.millrace.client.QueueInspector.Action;
import io.millrace.client.QueueInspector.Selection;
import io.millrace.client.QueueInspector.View;
import io.millrace.testing.FullStage;
import io.millrace.v1.AccessOperation;
import io.millrace.v1.AccessResourceKind;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@FullStage
final class InspectionRightsTest {
    @Test
    void aForgedHistoryReachesOnlyQueuesThatTheOperatorMayWrite(@TempDir Path directory) throws Exception {
        try (SecuredBroker secured =
                SecuredBroker.startWithAmqp(directory, "audit.file=" + directory.resolve("audit.log"))) {
            secured.user("root", true);
            secured.user("ann", false);
            try (Connection connection = secured.amqpClients("root", SecuredBroker.PASSWORD, true)
                            .newConnection();
                    MillraceClient ann = secured.connect("", secured.token("ann"))) {
                Channel channel = connection.createChannel();
                channel.confirmSelect();
                channel.queueDeclare("dead", true, false, false, null);
                channel.queueDeclare("payments", true, false, false, null);
                Map<String, Object> death =
                        Map.of("queue", "payments", "exchange", "trusted", "routing-keys", List.of("k"));
                channel.basicPublish(
                        "",
                        "dead",
                        new AMQP.BasicProperties.Builder()
                                .headers(Map.of("x-death", List.of(death)))
                                .build(),
                        new byte[1]);
                channel.waitForConfirmsOrDie();
                QueueInspector letters = ann.queues().inspect("dead");

                secured.allow("ann", AccessOperation.ACCESS_DESCRIBE, AccessResourceKind.ACCESS_QUEUE, "dead");
                assertThat(letters.plan(Action.DISCARD, Selection.ALL).messages())
                        .isZero();
                assertThatThrownBy(() -> letters.resolve(Action.DISCARD, Selection.ALL))
                        .hasMessageContaining("ALTER");
                assertThatThrownBy(() -> letters.plan(Action.RETURN, Selection.ALL))
                        .hasMessageContaining("READ");
                assertThatThrownBy(() -> letters.browse(View.READY, MessagePage.Position.START, 1))
                        .hasMessageContaining("READ");

                secured.allow("ann", AccessOperation.ACCESS_READ, AccessResourceKind.ACCESS_QUEUE, "dead");
                assertThat(letters.resolve(Action.RETURN, Selection.ALL)
                                .groups()
                                .get(0)
                                .problem())
                        .contains("WRITE");
                assertThat(channel.messageCount("payments")).isZero();

                secured.allow("ann", AccessOperation.ACCESS_WRITE, AccessResourceKind.ACCESS_QUEUE, "payments");
                assertThat(letters.resolve(Action.RETURN, Selection.ALL).messages())
                        .isOne();
                assertThat(channel.basicGet("payments", true).getEnvelope().getExchange())
                        .isEmpty();
                List<String> audited = Files.readAllLines(directory.resolve("audit.log"));
                assertThat(audited).anySatisfy(line -> assertThat(line).contains("WRITE", "queue/payments", "refused"));
                assertThat(audited)
                        .filteredOn(line -> line.contains("return dead letters: 1 message"))
                        .satisfiesExactly(
                                line -> assertThat(line).contains("failed", "NOT_AUTHORIZED"),
                                line -> assertThat(line).contains("allowed"));
            }
        }
    }
}
