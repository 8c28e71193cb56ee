package io.millrace.amqp;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import io.millrace.broker.fixture.SecuredBroker;
import io.millrace.client.MillraceClient;
import io.millrace.client.QueueLimits;
import io.millrace.client.QueueSettings;
import io.millrace.client.Queues;
import io.millrace.client.admin.Access.Kind;
import io.millrace.client.admin.Access.Operation;
import io.millrace.client.admin.Access.Rule;
import io.millrace.testing.FullStage;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** No indirect way leads to the messages of a queue or an exchange that a user may not read. */
@FullStage
final class QueueRightsTest {
    @TempDir
    static Path directory;

    private static SecuredBroker secured;
    private static Connection ann;

    @BeforeAll
    static void start() throws Exception {
        secured = SecuredBroker.startWithAmqp(directory, "audit.file=audit.log");
        secured.user("ann", true);
        secured.user("bob", false);
        secured.access()
                .addRules(List.of(
                        new Rule(false, "user:bob", "", Kind.TOPIC, "", true, Operation.ALL),
                        new Rule(false, "user:bob", "", Kind.QUEUE, "secret", true, Operation.CREATE),
                        new Rule(true, "user:bob", "", Kind.TOPIC, "secret", true, Operation.READ)));
        ann = connect("ann");
    }

    @AfterAll
    static void stop() throws Exception {
        ann.close();
        secured.close();
    }

    private static Connection connect(String user) throws Exception {
        return secured.amqpClients(user, SecuredBroker.PASSWORD, false).newConnection();
    }

    static List<String> names() {
        return List.of("payroll", "hr/pay roll", "p".repeat(255));
    }

    @ParameterizedTest
    @MethodSource("names")
    void theRulesOfAQueueProtectItsTopic(String queue) throws Exception {
        var _ = ann.createChannel().queueDeclare(queue, true, false, false, Map.of());
        try (MillraceClient client = secured.connect("default", "")) {
            String topic = client.queues().describe(queue).queue().topic();
            assertThat(secured.access()
                            .explain("bob", Operation.READ, Kind.TOPIC, topic)
                            .isAllowed())
                    .isFalse();
            secured.access().addRules(List.of(SecuredBroker.rule("bob", Operation.READ, Kind.QUEUE, queue)));
            assertThat(secured.access()
                            .explain("bob", Operation.READ, Kind.TOPIC, topic)
                            .isAllowed())
                    .isTrue();
            assertThat(secured.access()
                            .explain("bob", Operation.WRITE, Kind.TOPIC, topic)
                            .isAllowed())
                    .isFalse();
        }
    }

    @ParameterizedTest
    @MethodSource("names")
    void aDenialProtectsTheTopicOfADeletedQueue(String name) throws Exception {
        String queue = "old" + name.substring(0, name.length() - 3);
        String user = "reader" + queue.length();
        secured.user(user, false);
        secured.access()
                .addRules(List.of(
                        new Rule(false, "user:" + user, "", Kind.TOPIC, "", true, Operation.READ),
                        new Rule(false, "user:" + user, "", Kind.QUEUE, "", true, Operation.READ)));
        var _ = ann.createChannel().queueDeclare(queue, true, false, false, Map.of());
        try (MillraceClient client = secured.connect("default", "")) {
            String topic = client.queues().describe(queue).queue().topic();
            client.queues().delete(queue, true);
            assertThat(secured.access()
                            .explain(user, Operation.READ, Kind.TOPIC, topic)
                            .isAllowed())
                    .isTrue();
            secured.access()
                    .addRules(List.of(new Rule(true, "user:" + user, "", Kind.QUEUE, queue, false, Operation.READ)));
            assertThat(secured.access()
                            .explain(user, Operation.READ, Kind.TOPIC, topic)
                            .isAllowed())
                    .isFalse();
        }
    }

    @Test
    void aQueueWithASimilarNameDoesNotOpenTheTopicOfAnother() throws Exception {
        var _ = ann.createChannel().queueDeclare("hr/bonus", true, false, false, Map.of());
        secured.user("clerk", false);
        secured.access()
                .addRules(List.of(
                        new Rule(false, "user:clerk", "", Kind.TOPIC, "", true, Operation.ALL),
                        new Rule(false, "user:clerk", "", Kind.QUEUE, "hr", true, Operation.ALL),
                        new Rule(true, "user:clerk", "", Kind.QUEUE, "hr/bonus", false, Operation.WRITE)));
        try (MillraceClient clerk = secured.connect("default", secured.token("clerk"))) {
            String topic = clerk.queues().describe("hr/bonus").queue().topic();
            clerk.queues().create("hr-bonus", topic, true, QueueSettings.DEFAULT);
        }
        assertThat(secured.access()
                        .explain("clerk", Operation.WRITE, Kind.QUEUE, "hr-bonus")
                        .isAllowed())
                .isFalse();
    }

    @Test
    void sendingMessagesToTheDeadLetterExchangeNeedsTheRightToReadThem() throws Exception {
        var _ = ann.createChannel()
                .queueDeclare("wages", true, false, false, Map.of("x-dead-letter-exchange", "amq.fanout"));
        secured.user("ops", false);
        secured.access().addRules(List.of(SecuredBroker.rule("ops", Operation.ALTER, Kind.QUEUE, "wages")));
        try (MillraceClient ops = secured.connect("default", secured.token("ops"))) {
            Queues queues = ops.queues();
            QueueSettings settings = queues.describe("wages").queue().settings();
            QueueSettings expiring = settings.withLimits(new QueueLimits(Duration.ofMillis(1), 0, 0, false));
            assertThatThrownBy(() -> queues.alter("wages", expiring))
                    .hasMessageContaining("does not have the READ permission");
            assertThat(queues.alter("wages", settings.withPaused(true))
                            .settings()
                            .paused())
                    .isTrue();

            secured.access().addRules(List.of(SecuredBroker.rule("ops", Operation.READ, Kind.QUEUE, "wages")));
            assertThat(queues.alter("wages", expiring).settings()).isEqualTo(expiring);
        }
    }

    @Test
    void creatingAQueueWithDeadLettersNeedsTheRightToReadIt() throws Exception {
        Map<String, Object> arguments = Map.of("x-dead-letter-exchange", "amq.fanout");
        try (Connection bob = connect("bob")) {
            assertThatThrownBy(() -> bob.createChannel().queueDeclare("secret", true, false, false, arguments))
                    .rootCause()
                    .hasMessageContaining("read access to queue 'secret'");
            var created = ann.createChannel().queueDeclare("secret", true, false, false, arguments);
            assertThat(bob.createChannel()
                            .queueDeclare("secret", true, false, false, arguments)
                            .getQueue())
                    .as("a producer declares what exists")
                    .isEqualTo(created.getQueue());
        }
    }

    @Test
    void creatingAnExchangeWithAnAlternateNeedsTheRightToReadIt() throws Exception {
        Map<String, Object> arguments = Map.of("alternate-exchange", "amq.fanout");
        try (Connection bob = connect("bob")) {
            assertThatThrownBy(() -> bob.createChannel().exchangeDeclare("secret", "direct", true, false, arguments))
                    .rootCause()
                    .hasMessageContaining("read access to exchange 'secret'");
            var _ = ann.createChannel().exchangeDeclare("secret", "direct", true, false, arguments);
            assertThat(bob.createChannel().exchangeDeclare("secret", "direct", true, false, arguments))
                    .isNotNull();
        }
    }

    @Test
    void theAuditLogHasBindingsAndFailedChanges() throws Exception {
        Channel channel = ann.createChannel();
        var _ = channel.queueDeclare("audited", true, false, false, Map.of());
        var _ = channel.queueBind("audited", "amq.topic", "orders.#");
        assertThatThrownBy(() -> channel.queueDeclare("audited", false, false, false, Map.of()))
                .rootCause()
                .hasMessageContaining("inequivalent");
        assertThat(Files.readAllLines(directory.resolve("data/audit.log")))
                .filteredOn(line -> line.contains("queue/audited"))
                .satisfiesExactly(
                        line -> assertThat(line).contains("CREATE", "allowed"),
                        line -> assertThat(line).contains("queue.bind source=amq.topic routing-key=orders.#"),
                        line -> assertThat(line).contains("CREATE", "failed"));
    }

    @Test
    void theUserIdOfAMessageIsThatOfItsPublisher() throws Exception {
        try (Connection bob = connect("bob")) {
            Channel channel = bob.createChannel();
            var _ = channel.confirmSelect();
            channel.basicPublish(
                    "amq.direct",
                    "",
                    new AMQP.BasicProperties.Builder().userId("bob").build(),
                    new byte[0]);
            channel.waitForConfirmsOrDie(30_000);
            channel.basicPublish(
                    "amq.direct",
                    "",
                    new AMQP.BasicProperties.Builder().userId("ann").build(),
                    new byte[0]);
            assertThatThrownBy(() -> channel.waitForConfirmsOrDie(30_000)).hasMessageContaining("reply-code=406");
        }
    }
}
