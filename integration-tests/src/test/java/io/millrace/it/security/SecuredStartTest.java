package io.millrace.it.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import io.grpc.Grpc;
import io.grpc.ManagedChannel;
import io.grpc.TlsChannelCredentials;
import io.millrace.broker.config.ConfigException;
import io.millrace.broker.fixture.SecuredBroker;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.broker.fixture.TestCertificates;
import io.millrace.broker.fixture.TestCluster;
import io.millrace.error.ErrorCode;
import io.millrace.error.FaultException;
import io.millrace.testing.FreePorts;
import io.millrace.testing.FullStage;
import io.millrace.v1.AdminServiceGrpc;
import io.millrace.v1.ListTopicsRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Properties;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A new broker that other machines reach is secured without a setting. An existing one stays what it is. */
@FullStage
final class SecuredStartTest {
    private static final String EVERYWHERE = "listen.host=0.0.0.0";

    @TempDir
    Path directory;

    private static void list(TestBroker broker) {
        var _ = broker.admin().listTopics(ListTopicsRequest.getDefaultInstance());
    }

    /** A client that stalls misses the reason, because the broker closes the connection after half a second. */
    static void assertSecured(TestBroker broker) {
        await().atMost(Duration.ofMinutes(1)).pollDelay(Duration.ZERO).untilAsserted(() -> {
            Throwable refusal = Objects.requireNonNull(catchThrowable(() -> list(broker)), "the call was served");
            assertThat(refusal).hasMessageContaining("this port accepts only TLS");
        });
    }

    private String adminToken() throws IOException {
        Properties file = new Properties();
        try (var reader = Files.newBufferedReader(directory.resolve("admin.token"))) {
            file.load(reader);
        }
        return file.getProperty("token");
    }

    /** Lists the topics as a client from elsewhere does, which arrives by a name that is not in the certificate. */
    private void listAsAdministrator(TestBroker broker) throws IOException {
        ManagedChannel channel = Grpc.newChannelBuilder(
                        "127.0.0.2:" + broker.broker.grpcPort(),
                        TlsChannelCredentials.newBuilder()
                                .trustManager(directory.resolve("tls/ca.pem").toFile())
                                .build())
                .overrideAuthority("millrace")
                .build();
        try {
            var _ = AdminServiceGrpc.newBlockingStub(channel)
                    .withCallCredentials(SecuredBroker.bearer(adminToken()))
                    .withDeadlineAfter(20, TimeUnit.SECONDS)
                    .listTopics(ListTopicsRequest.getDefaultInstance());
        } finally {
            channel.shutdownNow();
        }
    }

    @Test
    void aNewBrokerCreatesItsCertificateAndStaysSecured() throws Exception {
        try (TestBroker broker = TestBroker.start(directory, EVERYWHERE)) {
            assertSecured(broker);
            listAsAdministrator(broker);
            assertThat(broker.broker.firstLogin())
                    .contains("user create ann --admin", "tls/ca.pem", "--server-name millrace");
        }
        try (Stream<Path> files = Files.list(directory.resolve("tls"))) {
            assertThat(files.map(file -> file.getFileName().toString()))
                    .as("no key of an authority")
                    .containsExactlyInAnyOrder("broker.key", "broker.pem", "ca.pem");
        }
        byte[] certificate = Files.readAllBytes(directory.resolve("tls/broker.pem"));
        try (TestBroker broker = TestBroker.start(directory)) {
            assertSecured(broker);
            assertThat(directory.resolve("tls/broker.pem")).hasBinaryContent(certificate);
        }
        try (TestBroker broker = TestBroker.start(directory, EVERYWHERE, "security=off")) {
            list(broker);
        }
    }

    @Test
    void anOpenBrokerThatBecomesReachableNeedsAChoice() {
        TestBroker.start(directory).close();
        for (String reachable : List.of(EVERYWHERE, "amqp.host=0.0.0.0")) {
            assertThatExceptionOfType(ConfigException.class)
                    .isThrownBy(() -> TestBroker.start(directory, reachable, "amqp.port=0"))
                    .withMessageContainingAll("security: off", "security: on");
        }
        assertThat(directory.resolve("tls")).doesNotExist();
        try (TestBroker broker = TestBroker.start(directory, EVERYWHERE, "security=off")) {
            list(broker);
        }
        try (TestBroker broker = TestBroker.start(directory, EVERYWHERE, "security=on")) {
            assertSecured(broker);
        }
    }

    @Test
    void aReachableMemberOfAnOpenClusterNeedsAChoice() {
        try (TestCluster cluster = TestCluster.start(directory, 1, "cluster.host=127.0.0.1")) {
            cluster.usePorts(2, FreePorts.take(3));
            assertThatExceptionOfType(CompletionException.class)
                    .isThrownBy(() -> cluster.start(2, EVERYWHERE))
                    .withMessageContaining("security: off");
            assertThat(cluster.directory(2).resolve("cluster")).doesNotExist();

            cluster.stop(1);
            assertThatExceptionOfType(CompletionException.class)
                    .isThrownBy(() -> cluster.start(1, EVERYWHERE))
                    .withMessageContaining("security: off");
        }
    }

    @Test
    void aNewClusterNeedsCertificates() {
        TestCluster cluster = TestCluster.of(directory, 3, EVERYWHERE, "cluster.host=127.0.0.1");
        List<CompletableFuture<TestBroker>> starts =
                cluster.ids().stream().map(cluster::startLater).toList();
        for (CompletableFuture<TestBroker> start : starts) {
            assertThatExceptionOfType(CompletionException.class)
                    .isThrownBy(() -> start.orTimeout(60, TimeUnit.SECONDS).join())
                    .havingCause()
                    .isInstanceOfSatisfying(FaultException.class, refused -> {
                        assertThat(refused.fault().code()).isEqualTo(ErrorCode.INVALID_CONFIG);
                        assertThat(refused)
                                .hasMessageContaining(
                                        "millrace cert create --brokers 1=127.0.0.1,2=127.0.0.1,3=127.0.0.1");
                    });
        }
    }

    @Test
    void brokersWithCertificatesFormASecuredCluster() {
        TestCertificates certificates = new TestCertificates();
        for (int id = 1; id <= 3; id++) {
            certificates.broker(directory.resolve("broker-" + id + "/tls"), id);
        }
        try (TestCluster cluster = TestCluster.start(directory, 3, EVERYWHERE, "cluster.host=127.0.0.1")) {
            assertSecured(cluster.broker(1));
            assertThatExceptionOfType(CompletionException.class)
                    .isThrownBy(() -> cluster.join(4))
                    .withMessageContaining("millrace cert create --brokers 4=127.0.0.1");
            certificates.broker(directory.resolve("broker-4/tls"), 4);
            assertSecured(cluster.start(4));
            cluster.stop(2);
            assertSecured(cluster.start(2));
        }
    }
}
