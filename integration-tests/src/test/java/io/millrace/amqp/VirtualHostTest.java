package io.millrace.amqp;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.GetResponse;
import io.millrace.broker.fixture.SecuredBroker;
import io.millrace.client.MillraceClient;
import io.millrace.client.MillraceException;
import io.millrace.client.QueueSettings;
import io.millrace.client.QueueSummary;
import io.millrace.client.admin.Access.Kind;
import io.millrace.client.admin.Access.Operation;
import io.millrace.client.admin.Access.Rule;
import io.millrace.client.admin.Namespaces;
import io.millrace.error.ErrorCode;
import io.millrace.testing.FullStage;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Virtual hosts are namespaces: their names, and the rights in them. */
@Timeout(120)
@FullStage
final class VirtualHostTest {
    private static SecuredBroker secured;
    private static MillraceClient acme;

    @BeforeAll
    static void start(@TempDir Path directory) throws Exception {
        secured = SecuredBroker.startWithAmqp(directory);
        secured.user("ann", true);
        acme = secured.connect("acme", "");
        acme.namespaces().create("acme");
        acme.namespaces().create("other");
    }

    @AfterAll
    static void stop() {
        acme.close();
        secured.close();
    }

    private static Connection connect(String user, String vhost) throws Exception {
        ConnectionFactory clients = secured.amqpClients(user, SecuredBroker.PASSWORD, true);
        clients.setVirtualHost(vhost);
        return clients.newConnection();
    }

    private static void assertRefused(ErrorCode code, ThrowingCallable call) {
        assertThatThrownBy(call)
                .isInstanceOfSatisfying(
                        MillraceException.class,
                        e -> assertThat(e.code()).as(e.getMessage()).isEqualTo(code));
    }

    @Test
    void equalNamesAreDifferentQueuesAndExchanges() throws Exception {
        List<String> vhosts = List.of("/", "acme", "/other");
        for (String vhost : vhosts) {
            try (Connection connection = connect("ann", vhost)) {
                Channel channel = connection.createChannel();
                channel.exchangeDeclare("events", vhost.equals("acme") ? "fanout" : "direct");
                channel.queueDeclare("dead", true, false, false, null);
                channel.queueBind("dead", "amq.fanout", "");
                channel.queueDeclare("jobs", true, false, false, Map.of("x-dead-letter-exchange", "amq.fanout"));
                channel.queueBind("jobs", "events", "k");
                channel.basicPublish("events", "k", null, vhost.getBytes(UTF_8));
            }
        }
        for (String vhost : vhosts) {
            try (Connection connection = connect("ann", vhost)) {
                Channel channel = connection.createChannel();
                assertThat(channel.messageCount("jobs")).isOne();
                channel.basicReject(
                        channel.basicGet("jobs", false).getEnvelope().getDeliveryTag(), false);
                GetResponse dead = await().until(() -> channel.basicGet("dead", true), Objects::nonNull);
                assertThat(dead.getBody()).asString(UTF_8).isEqualTo(vhost);
                assertThat(channel.basicGet("dead", true)).isNull();
            }
        }
        assertThat(acme.queues().list()).map(QueueSummary::name).contains("dead", "jobs");
    }

    @Test
    void deletingAVirtualHostClosesItsConnections() throws Exception {
        acme.namespaces().create("brief");
        Connection connection = connect("ann", "brief");
        acme.namespaces().delete("brief");
        await().atMost(Duration.ofSeconds(30)).until(() -> !connection.isOpen());
        assertThat(connection.getCloseReason()).hasMessageContaining("CONNECTION_FORCED - vhost 'brief' is deleted");
    }

    @Test
    void errorsNameTheVirtualHost() throws Exception {
        try (Connection connection = connect("ann", "acme")) {
            assertThatThrownBy(() -> connection.createChannel().queueDeclarePassive("absent"))
                    .hasStackTraceContaining("NOT_FOUND - no queue 'absent' in vhost 'acme'");
            assertThatThrownBy(() -> connection.createChannel().exchangeDeclarePassive("absent"))
                    .hasStackTraceContaining("NOT_FOUND - no exchange 'absent' in vhost 'acme'");
        }
    }

    @Test
    void aUserNeedsRightsInTheVirtualHost() throws Exception {
        secured.user("bob", false);
        secured.access()
                .addRules(List.of(
                        SecuredBroker.rule("bob", Operation.ALL, Kind.QUEUE, "mail"),
                        SecuredBroker.rule("bob", Operation.DESCRIBE, Kind.CLUSTER, "")));
        for (String vhost : List.of("acme", "absent", "a b", "")) {
            assertThatThrownBy(() -> connect("bob", vhost))
                    .hasStackTraceContaining("NOT_ALLOWED - vhost " + vhost + " not found");
        }
        acme.access().addRules(List.of(SecuredBroker.rule("bob", Operation.ALL, Kind.QUEUE, "bills")));
        try (Connection connection = connect("bob", "acme")) {
            connection.createChannel().queueDeclare("bills", true, false, false, null);
            assertThatThrownBy(() -> connection.createChannel().queueDeclare("mail", true, false, false, null))
                    .hasStackTraceContaining("configure access to queue 'mail' in vhost 'acme' refused for user 'bob'");
        }
    }

    @Test
    void theManagerOfANamespaceHasNoRightsBeyondIt() {
        acme.access().createUser("shop", null, List.of(), false);
        Rule manages = SecuredBroker.rule("shop", Operation.ALL, Kind.NAMESPACE, "acme");
        secured.access()
                .addRules(List.of(manages, SecuredBroker.rule("ann", Operation.READ, Kind.TOPIC, "of-default")));
        String token = secured.token("shop");
        try (MillraceClient own = secured.connect("", token);
                MillraceClient inDefault = secured.connect("default", token);
                MillraceClient inOther = secured.connect("other", token)) {
            assertThat(own.access().whoAmI().namespace()).isEqualTo("acme");
            own.queues().createWithTopic("carts", "carts", QueueSettings.DEFAULT);
            Rule reads = SecuredBroker.rule("ann", Operation.READ, Kind.QUEUE, "carts");
            own.access().addRules(List.of(reads));
            assertThat(own.access().rules())
                    .contains(manages, reads)
                    .noneMatch(rule -> rule.name().equals("of-default"));
            assertThat(secured.access().rules())
                    .contains(new Rule(false, "user:ann", "", Kind.QUEUE, "carts", false, Operation.READ, "acme"));
            assertThat(own.namespaces().list()).map(Namespaces.Summary::name).containsExactly("acme", "default");

            for (Rule beyond : List.of(
                    SecuredBroker.rule("shop", Operation.ALL, Kind.CLUSTER, ""),
                    SecuredBroker.rule("shop", Operation.ALL, Kind.NAMESPACE, "other"),
                    new Rule(false, "user:shop", "", Kind.TOPIC, "", true, Operation.ALL, "default"))) {
                assertRefused(ErrorCode.NOT_AUTHORIZED, () -> own.access().addRules(List.of(reads, beyond)));
            }
            assertRefused(ErrorCode.NOT_AUTHORIZED, () -> own.namespaces().delete("acme"));
            assertRefused(ErrorCode.NOT_AUTHORIZED, () -> own.access().setNamespace("shop", "other"));
            assertRefused(
                    ErrorCode.NOT_AUTHORIZED,
                    () -> inDefault.queues().createWithTopic("carts", "carts", QueueSettings.DEFAULT));
            assertRefused(ErrorCode.UNKNOWN_NAMESPACE, () -> inOther.queues().list());
        }
    }

    @Test
    void aQueueWithItsTopicNeedsTheRightsToBoth() {
        secured.user("eve", false);
        secured.access().addRules(List.of(SecuredBroker.rule("eve", Operation.ALL, Kind.QUEUE, "own")));
        try (MillraceClient eve = secured.connect("", secured.token("eve"))) {
            assertRefused(
                    ErrorCode.NOT_AUTHORIZED, () -> eve.queues().createWithTopic("own", "own", QueueSettings.DEFAULT));
            secured.access()
                    .addRules(List.of(
                            SecuredBroker.rule("eve", Operation.CREATE, Kind.TOPIC, "own"),
                            SecuredBroker.rule("eve", Operation.READ, Kind.TOPIC, "own")));
            eve.queues().createWithTopic("own", "own", QueueSettings.DEFAULT);
            assertRefused(ErrorCode.NOT_AUTHORIZED, () -> eve.queues().deleteWithTopic("own", true));
        }
    }

    @Test
    void aDirectReplyNeedsNoRuleAndStaysInItsVirtualHost() throws Exception {
        secured.user("responder", false);
        try (Connection asking = connect("ann", "/");
                Connection foreign = connect("ann", "acme");
                Connection answering = connect("responder", "/")) {
            Requester requester = Requester.on(asking.createChannel());
            Channel other = foreign.createChannel();
            other.basicPublish("", requester.address(), null, new byte[] {1});
            assertThatThrownBy(() -> other.queueDeclarePassive(requester.address()))
                    .hasStackTraceContaining("NOT_FOUND");

            Channel responder = answering.createChannel();
            responder.basicPublish("", requester.address(), null, new byte[] {2});
            assertThat(requester.next().getBody()).containsExactly(2);

            AMQP.BasicProperties copied = new AMQP.BasicProperties.Builder()
                    .headers(Map.of("CC", List.of("jobs")))
                    .build();
            responder.basicPublish("", requester.address(), copied, new byte[0]);
            assertThatThrownBy(() -> responder.basicQos(1)).hasStackTraceContaining("ACCESS_REFUSED");
        }
    }
}
