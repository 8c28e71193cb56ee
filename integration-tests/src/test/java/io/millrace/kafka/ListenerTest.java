package io.millrace.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.millrace.broker.fixture.TestBroker;
import io.millrace.testing.FreePorts;
import io.millrace.testing.FullStage;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The addresses that clients are told, the limit of connections, and the metrics that alerts use. */
@FullStage
class ListenerTest {
    private static final Pattern METRIC = Pattern.compile("millrace_kafka_[a-z_]+");

    @TempDir
    Path directory;

    private static String address(int port) throws Exception {
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", "127.0.0.1:" + port))) {
            var nodes = admin.describeCluster().nodes().get(30, TimeUnit.SECONDS);
            assertThat(nodes).hasSize(1);
            return nodes.iterator().next().host() + ":"
                    + nodes.iterator().next().port();
        }
    }

    @Test
    void eachListenerTellsItsOwnAddresses() throws Exception {
        int outside = FreePorts.take(1).get(0);
        try (TestBroker broker = TestBroker.startWithKafka(
                directory, "kafka.outside-port=" + outside, "kafka.outside-advertised-host=localhost")) {
            assertThat(address(broker.kafkaPort())).isEqualTo("127.0.0.1:" + broker.kafkaPort());
            assertThat(address(outside)).isEqualTo("localhost:" + outside);
        }
    }

    @Test
    void aBrokerExposesWhatAlertsUse() throws Exception {
        Set<String> names = new TreeSet<>();
        Matcher found = METRIC.matcher(Files.readString(Path.of("../deploy/monitoring/alerts.yml")));
        while (found.find()) {
            names.add(found.group());
        }
        assertThat(names).hasSize(2);
        try (TestBroker broker = TestBroker.startWithKafka(directory)) {
            for (String name : names) {
                assertThat(broker.metric(name)).isZero();
            }
        }
    }

    @Test
    void anAddressHasALimitOfConnections() throws Exception {
        try (TestBroker broker = TestBroker.startWithKafka(directory, "limits.connections-per-address=1")) {
            try (Socket first = awaitServed(broker);
                    Socket second = connect(broker)) {
                assertThat(second.getInputStream().read()).isEqualTo(-1);
                ask(first);
            }
            awaitServed(broker).close();
        }
    }

    /** The connection of the broker's warm-up, or one that was just closed, may still count. */
    private static Socket awaitServed(TestBroker broker) {
        return await().atMost(Duration.ofSeconds(30))
                .pollInterval(Duration.ofMillis(20))
                .ignoreExceptionsInstanceOf(IOException.class)
                .until(() -> served(broker), socket -> true);
    }

    private static Socket served(TestBroker broker) throws IOException {
        Socket socket = connect(broker);
        try {
            ask(socket);
            return socket;
        } catch (IOException e) {
            socket.close();
            throw e;
        }
    }

    private static Socket connect(TestBroker broker) throws IOException {
        Socket socket = new Socket(InetAddress.getLoopbackAddress(), broker.kafkaPort());
        socket.setSoTimeout(10_000);
        return socket;
    }

    private static void ask(Socket socket) throws IOException {
        Requests.ask(socket, ApiKeys.API_VERSIONS.id, (short) 0, new ApiVersionsRequestData());
    }
}
