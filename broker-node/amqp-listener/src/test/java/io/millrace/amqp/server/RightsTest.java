package io.millrace.amqp.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.amqp.wire.AmqpException;
import io.millrace.amqp.wire.ClientMethod;
import io.millrace.broker.access.Access;
import io.millrace.broker.access.AccessImage;
import io.millrace.broker.access.Audit;
import io.millrace.broker.access.Caller;
import io.millrace.broker.access.Credential;
import io.millrace.broker.access.Login;
import io.millrace.broker.name.Namespace;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * The rights that the methods of clients need. They are checked before a queue or an exchange is looked up, so a refusal
 * is the same whether it exists. A method that is in neither list fails the test.
 */
final class RightsTest {
    private static final Map<ClientMethod, String> NEEDED = Map.ofEntries(
            Map.entry(new ClientMethod.QueueDeclare("q", false, true, false, false, false, Map.of()), "CREATE queue q"),
            Map.entry(
                    new ClientMethod.QueueDeclare("q", true, true, false, false, false, Map.of()), "DESCRIBE queue q"),
            Map.entry(
                    new ClientMethod.QueueDeclare("", false, true, false, false, false, Map.of()),
                    "CREATE queue amq.gen-"),
            Map.entry(
                    new ClientMethod.QueueDeclare(
                            "q", false, true, false, false, false, Map.of("x-dead-letter-exchange", "x")),
                    "CREATE queue q, WRITE topic x"),
            Map.entry(
                    new ClientMethod.QueueDeclare(
                            "q",
                            false,
                            true,
                            false,
                            false,
                            false,
                            Map.of("x-dead-letter-exchange", "", "x-dead-letter-routing-key", "dead")),
                    "CREATE queue q, WRITE queue dead"),
            Map.entry(new ClientMethod.QueuePurge("q", false), "READ queue q"),
            Map.entry(new ClientMethod.QueueDelete("", false, false, false), "DELETE queue last"),
            Map.entry(new ClientMethod.Consume("q", "", false, false, false, false, Map.of()), "READ queue q"),
            Map.entry(new ClientMethod.Get("q", false), "READ queue q"),
            Map.entry(new ClientMethod.Publish("x", "key", false, false), "WRITE topic x"),
            Map.entry(
                    new ClientMethod.ExchangeDeclare("x", "fanout", false, true, false, false, false, Map.of()),
                    "CREATE topic x"),
            Map.entry(
                    new ClientMethod.ExchangeDeclare("x", "fanout", true, true, false, false, false, Map.of()),
                    "DESCRIBE topic x"),
            Map.entry(
                    new ClientMethod.ExchangeDeclare(
                            "x", "fanout", false, true, false, false, false, Map.of("alternate-exchange", "y")),
                    "CREATE topic x, WRITE topic y"),
            Map.entry(new ClientMethod.ExchangeDelete("x", false, false), "DELETE topic x"),
            Map.entry(
                    new ClientMethod.Bind(true, true, "q", "x", "key", false, Map.of()), "WRITE queue q, READ topic x"),
            Map.entry(
                    new ClientMethod.Bind(false, false, "y", "x", "key", false, Map.of()),
                    "WRITE topic y, READ topic x"));

    /** Methods that concern only what the client has already, or its connection. */
    private static final Set<Class<?>> FREE = Set.of(
            ClientMethod.StartOk.class,
            ClientMethod.TuneOk.class,
            ClientMethod.ConnectionOpen.class,
            ClientMethod.ConnectionClose.class,
            ClientMethod.ConnectionCloseOk.class,
            ClientMethod.UpdateSecret.class,
            ClientMethod.ChannelOpen.class,
            ClientMethod.ChannelFlow.class,
            ClientMethod.ChannelFlowOk.class,
            ClientMethod.ChannelClose.class,
            ClientMethod.ChannelCloseOk.class,
            ClientMethod.Qos.class,
            ClientMethod.Cancel.class,
            ClientMethod.Ack.class,
            ClientMethod.Nack.class,
            ClientMethod.Recover.class,
            ClientMethod.ConfirmSelect.class,
            ClientMethod.TxSelect.class,
            ClientMethod.TxCommit.class,
            ClientMethod.TxRollback.class);

    private static List<Rights.Right> rights(ClientMethod method) {
        return Rights.of(method, queue -> queue.isEmpty() ? "last" : queue);
    }

    @Test
    void knowsEveryMethod() {
        assertThat(Stream.concat(FREE.stream(), NEEDED.keySet().stream().map(Object::getClass))
                        .collect(Collectors.toSet()))
                .containsExactlyInAnyOrderElementsOf(Arrays.asList(ClientMethod.class.getPermittedSubclasses()));
    }

    @Test
    void methodsNeedTheRightsOfRabbitmq() {
        NEEDED.forEach((method, wanted) -> assertThat(rights(method).stream()
                        .map(right -> right.operation() + " " + right.resource())
                        .collect(Collectors.joining(", ")))
                .as(method.toString())
                .isEqualTo(wanted));
        assertThat(Rights.ofRoutes(List.of("a", "b")))
                .as("a message that names its queues")
                .hasSize(2);
    }

    @Test
    void aUserWithoutRightsIsRefused() {
        Caller eve = new Caller(
                "eve",
                "",
                new Login(new Credential.Checked()),
                Namespace.DEFAULT,
                new Access(() -> AccessImage.EMPTY, Audit.NONE));
        NEEDED.keySet()
                .forEach(method -> assertThatThrownBy(() -> Rights.check(eve, rights(method)))
                        .isInstanceOf(AmqpException.class)
                        .hasMessageContaining("refused for user 'eve'"));
    }
}
