package io.millrace.it.membership;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.millrace.broker.fixture.TestCluster;
import io.millrace.testing.FreePorts;
import io.millrace.testing.FullStage;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A broker whose metadata may be outdated would reject valid logins, and deny that topics exist. */
@FullStage
final class StartingBrokerTest {
    private static final byte[] AMQP_HEADER = "AMQP\0\0\11\1".getBytes(US_ASCII);
    private static final byte[] API_VERSIONS = HexFormat.of().parseHex("0000000a0012000000000001ffff");

    @Test
    void servesKafkaAndAmqpClientsOnlyOnceItIsRegistered(@TempDir Path directory) throws IOException {
        List<Integer> ports = FreePorts.take(2);
        int kafka = ports.get(0);
        int amqp = ports.get(1);
        try (TestCluster cluster = TestCluster.start(directory, 3)) {
            cluster.stopAll();

            var alone = cluster.startLater(1, "kafka.port=" + kafka, "amqp.port=" + amqp, "amqp.management-port=-1");
            boolean answersKafka = await().atMost(Duration.ofSeconds(60))
                    .ignoreException(ConnectException.class)
                    .until(() -> answers(kafka, API_VERSIONS), any -> true);
            boolean answersAmqp = answers(amqp, AMQP_HEADER);
            cluster.start(2);
            cluster.adopt(alone.join());

            assertThat(answersKafka).as("Kafka without a majority").isFalse();
            assertThat(answersAmqp).as("AMQP without a majority").isFalse();
            await().atMost(Duration.ofSeconds(60))
                    .until(() -> answers(kafka, API_VERSIONS) && answers(amqp, AMQP_HEADER));
        }
    }

    private static boolean answers(int port, byte[] request) throws IOException {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            socket.setSoTimeout(30_000);
            socket.getOutputStream().write(request);
            return socket.getInputStream().read() >= 0;
        } catch (ConnectException e) {
            throw e;
        } catch (SocketException reset) {
            return false;
        }
    }
}
