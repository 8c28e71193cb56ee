package io.millrace.it.membership;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.millrace.broker.Broker;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.broker.frontend.OpenPort;
import io.millrace.error.ErrorCode;
import io.millrace.error.FaultException;
import io.millrace.testing.FreePorts;
import io.millrace.testing.FullStage;
import java.io.IOException;
import java.lang.ref.WeakReference;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Starts that must fail: each with its code, and with everything undone. */
@FullStage
final class BrokerStartTest {
    @TempDir
    Path directory;

    private static void refused(ErrorCode code, ThrowingCallable start) {
        assertThatExceptionOfType(FaultException.class)
                .isThrownBy(start)
                .satisfies(e -> assertThat(e.fault().code()).isEqualTo(code));
    }

    /** An application's tests start many brokers in one process. */
    @Test
    void aStoppedBrokerIsGarbage() {
        TestBroker.start(directory).close(); // starts the threads that libraries share
        WeakReference<Broker> stopped = startAndStop();

        Awaitility.await()
                .pollInterval(Duration.ofMillis(500))
                .atMost(Duration.ofSeconds(90))
                .until(() -> {
                    System.gc();
                    return stopped.get() == null;
                });
    }

    private WeakReference<Broker> startAndStop() {
        try (TestBroker broker = TestBroker.start(directory)) {
            return new WeakReference<>(broker.broker);
        }
    }

    @Test
    void undoesItsStepsWhenAPortIsTaken() throws IOException {
        try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            for (String port : List.of("listen.port", "http.port", "amqp.port", "kafka.port")) {
                refused(ErrorCode.PORT_IN_USE, () -> TestBroker.start(directory, port + "=" + taken.getLocalPort()));
            }
        }
        try (TestBroker broker = TestBroker.start(directory)) {
            refused(ErrorCode.DIRECTORY_LOCKED, () -> TestBroker.start(directory));
            broker.createTopic("t", 1);
        }
        refused(
                ErrorCode.WRONG_CLUSTER,
                () -> TestBroker.start(directory, "cluster.id=00000000-0000-0001-0000-000000000002"));
        Path identity = directory.resolve("identity");
        String text = Files.readString(identity);
        Files.writeString(identity, text.replace("format=1", "format=9"));
        refused(ErrorCode.NEWER_FORMAT, () -> TestBroker.start(directory));
        Files.writeString(identity, text);
        try (TestBroker broker = TestBroker.start(directory)) {
            assertThat(broker.createTopic("u", 1).getPartitionsCount()).isEqualTo(1);
        }
    }

    @Test
    void anEmbeddedBrokerOpensOnlyTheListenersThatItsSettingsName() {
        try (TestBroker broker =
                TestBroker.start(directory, "listen.port=" + FreePorts.take(1).get(0))) {
            assertThat(broker.broker.clientPorts()).extracting(OpenPort::name).containsExactly("grpc", "http");
        }
    }
}
