package io.millrace.it.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import io.millrace.broker.fixture.Failures;
import io.millrace.broker.fixture.SecuredBroker;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.broker.fixture.TestCluster;
import io.millrace.broker.forward.ChannelPool;
import io.millrace.client.ClientConfig;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.MillraceException;
import io.millrace.client.admin.Access;
import io.millrace.management.BindingDefinition;
import io.millrace.management.BrokerDetails;
import io.millrace.management.ClientConnection;
import io.millrace.management.ExchangeMessage;
import io.millrace.management.QueueDefinition;
import io.millrace.management.RouteReport;
import io.millrace.testing.FullStage;
import io.millrace.v1.ProblemCode;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.apache.kafka.clients.admin.Admin;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** What operators learn about the clients of all protocols, and about other brokers than the one that they ask. */
@FullStage
@Timeout(180)
class ClientListTest {
    private static final String[] LISTENERS = {"kafka.port=0", "amqp.port=0"};
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private static MillraceClient connect(TestBroker broker, String name) {
        return Millrace.connect(ClientConfig.builder()
                .bootstrap("127.0.0.1:" + broker.port("grpc"))
                .forward(true)
                .clientId(name)
                .build());
    }

    private static ConnectionFactory amqp(TestBroker broker) {
        ConnectionFactory factory = new ConnectionFactory();
        factory.setHost("127.0.0.1");
        factory.setPort(broker.port("amqp"));
        factory.setAutomaticRecoveryEnabled(false);
        return factory;
    }

    private static List<ClientConnection> connections(MillraceClient client) {
        return client.clientConnections().list().connections();
    }

    private static List<String> refusals(MillraceClient client) {
        return client.clientConnections().refusals().refusals().stream()
                .map(one -> one.broker() + "|" + one.protocol() + "|" + one.user() + "|" + one.reason())
                .toList();
    }

    private static void awaitRefusal(MillraceClient client, String start) {
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(refusals(client)).anyMatch(one -> one.startsWith(start)));
    }

    /** Sends bytes, and waits until the broker has closed the connection. */
    private static void send(int port, String hex) throws IOException {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            socket.setSoTimeout((int) TIMEOUT.toMillis());
            socket.getOutputStream().write(HexFormat.of().parseHex(hex));
            socket.getInputStream().transferTo(OutputStream.nullOutputStream());
        }
    }

    @Test
    void anyBrokerReportsForTheWholeCluster(@TempDir Path directory) throws Exception {
        try (TestCluster cluster = TestCluster.start(directory, 3, LISTENERS);
                MillraceClient operator = connect(cluster.broker(1), "operator")) {
            TestBroker third = cluster.broker(3);
            listsAndClosesAllProtocols(operator, third);
            sumsUnroutableMessages(operator, third);

            send(third.port("kafka"), "000000080003006300000001");
            awaitRefusal(operator, "3|Kafka||API key 3, version 99 is not supported");
            send(third.port("amqp"), "414d515000010000");
            awaitRefusal(operator, "3|AMQP 0-9-1||the client does not use AMQP 0-9-1");
            await().atMost(TIMEOUT)
                    .ignoreExceptionsMatching(Failures::isRetriable)
                    .untilAsserted(
                            () -> assertThat(operator.admin().describeBroker(3).listeners())
                                    .contains(new BrokerDetails.Listener(
                                            "kafka", "127.0.0.1", third.port("kafka"), "kafka.port")));

            cluster.stop(3);
            assertThat(operator.clientConnections().refusals().missingBrokers()).contains(3);
            await().atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(cluster.describe(1).getProblemDetailsList())
                            .anyMatch(problem -> problem.getCode() == ProblemCode.BROKER_UNREACHABLE
                                    && problem.getBroker() == 3
                                    && !problem.hasShard()));
        }
    }

    private static void listsAndClosesAllProtocols(MillraceClient operator, TestBroker broker) throws Exception {
        Connection rabbit = amqp(broker).newConnection("mailer");
        try (MillraceClient grpc = connect(broker, "billing");
                Admin kafka = Admin.create(
                        Map.of("bootstrap.servers", "127.0.0.1:" + broker.port("kafka"), "client.id", "shipping"))) {
            assertThat(grpc.groups().list().groups()).isEmpty(); // the broker calls the gRPC ports of the others
            assertThat(kafka.listTopics().names().get()).isEmpty();
            assertThat(connections(operator))
                    .extracting(ClientConnection::clientName)
                    .doesNotContain(ChannelPool.USER_AGENT);
            findAndClose(operator, "billing", ClientConnection.GRPC, "grpc-java");
            findAndClose(operator, "shipping", ClientConnection.KAFKA, "apache-kafka-java 4.");
            findAndClose(operator, "mailer", ClientConnection.AMQP, "RabbitMQ 5.");

            await().atMost(TIMEOUT).until(() -> !rabbit.isOpen());
            assertThat(rabbit.getCloseReason()).hasMessageContaining("stuck");
            assertThat(grpc.admin().listTopics()).isEmpty();
            assertThat(kafka.listTopics().names().get()).isEmpty();
        } finally {
            rabbit.abort();
        }
    }

    private static void findAndClose(MillraceClient operator, String name, String protocol, String library) {
        ClientConnection found = await().atMost(TIMEOUT)
                .until(
                        () -> connections(operator).stream()
                                .filter(one -> one.clientName().equals(name)
                                        && one.sentBytes().total() > 0)
                                .findAny(),
                        Optional::isPresent)
                .orElseThrow();
        assertThat(found.protocol()).isEqualTo(protocol);
        assertThat(found.library()).startsWith(library);
        assertThat(found.receivedBytes().total()).isPositive();
        operator.clientConnections().close(found.id(), "stuck");
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(connections(operator))
                        .extracting(ClientConnection::id)
                        .doesNotContain(found.id()));
    }

    private static void sumsUnroutableMessages(MillraceClient operator, TestBroker other) throws Exception {
        try (Connection connection = amqp(other).newConnection()) {
            Channel channel = connection.createChannel();
            channel.exchangeDeclare("events", "topic");
            channel.basicPublish("events", "lost", true, null, new byte[1]);
            channel.basicPublish("events", "lost", null, new byte[1]);
            assertThat(operator.exchanges().publish(message("events"))).isFalse();
            await().atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(unroutable(operator)).containsExactly("events 3 lost"));
            channel.exchangeDelete("events");
            await().atMost(TIMEOUT).until(() -> unroutable(operator).isEmpty());
        }
    }

    private static ExchangeMessage message(String exchange) {
        return new ExchangeMessage(exchange, "lost", new TreeMap<>(), new byte[0]);
    }

    private static List<String> unroutable(MillraceClient client) {
        return client.exchanges().unroutable().exchanges().stream()
                .map(one -> one.exchange() + " " + one.messages() + " " + one.lastRoutingKey())
                .toList();
    }

    @Test
    void aUserSeesOnlyItsOwn(@TempDir Path directory) throws Exception {
        try (SecuredBroker secured = new SecuredBroker(directory, LISTENERS);
                MillraceClient ann = secured.connect("", secured.user("ann"))) {
            MillraceClient admin = secured.admin();
            admin.access()
                    .addRules(List.of(
                            SecuredBroker.rule("ann", Access.Operation.DESCRIBE, Access.Kind.TOPIC, "amq.topic")));
            hidesRoutes(secured, ann);
            hidesRefusals(secured, ann);

            assertThat(connections(ann)).isNotEmpty().allMatch(one -> one.user().equals("ann") && one.isTls());
            String foreign = connections(admin).stream()
                    .filter(one -> !one.user().equals("ann"))
                    .findAny()
                    .orElseThrow()
                    .id();
            assertThatThrownBy(() -> ann.clientConnections().close(foreign, "")).hasMessageContaining("no connection");

            assertThat(ann.admin().describeBroker(1).listeners()).isNotEmpty();
            assertThat(ann.admin().describeBroker(1).settings()).isEmpty();
            assertThat(admin.admin().describeBroker(1).settings()).isNotEmpty();
        }
    }

    private static void hidesRoutes(SecuredBroker secured, MillraceClient ann) throws IOException {
        MillraceClient admin = secured.admin();
        admin.amqpQueues().declare(new QueueDefinition("secret", true, false, new TreeMap<>()));
        admin.exchanges().bind(new BindingDefinition("amq.topic", "secret", true, "a", new TreeMap<>()));
        admin.exchanges().bind(new BindingDefinition("amq.topic", "amq.direct", false, "a", new TreeMap<>()));
        assertThat(ann.exchanges().testRoute("amq.topic", "a", new TreeMap<>()))
                .matches(RouteReport::isRouted)
                .asString()
                .doesNotContain("secret", "amq.direct");

        admin.exchanges().publish(message("amq.topic"));
        admin.exchanges().publish(message("amq.direct"));
        assertThat(unroutable(ann)).containsExactly("amq.topic 1 ");
        admin.namespaces().create("other");
        try (MillraceClient other = secured.connect("other", secured.adminToken())) {
            assertThat(unroutable(other)).isEmpty();
        }
    }

    private static void hidesRefusals(SecuredBroker secured, MillraceClient ann) throws IOException {
        assertThatThrownBy(() -> ann.exchanges().publish(message("amq.topic"))).isInstanceOf(MillraceException.class);
        assertThatThrownBy(() -> ann.amqpQueues().describe("secret")).isInstanceOf(MillraceException.class);
        ConnectionFactory mistyped = amqp(secured.broker);
        mistyped.setUsername("s3cret");
        assertThatThrownBy(mistyped::newConnection).isInstanceOf(IOException.class);
        send(secured.broker.port("grpc"), "50");
        send(secured.broker.port("kafka"), "160303000401000000"); // an empty ClientHello
        awaitRefusal(secured.admin(), "1|Kafka||the TLS handshake failed");

        awaitRefusal(secured.admin(), "1|gRPC||this port accepts only TLS");
        awaitRefusal(secured.admin(), "1|||login failed");
        awaitRefusal(secured.admin(), "1||ann|no DESCRIBE permission on queue");
        assertThat(refusals(secured.admin())).noneMatch(one -> one.contains("s3cret"));
        assertThat(refusals(ann)).singleElement().asString().startsWith("1||ann|no WRITE permission on topic");
    }
}
