package io.millrace.broker.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.TlsChannelCredentials;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.broker.fixture.TestCertificates;
import io.millrace.error.FaultException;
import io.millrace.testing.FreePorts;
import io.millrace.testing.FullStage;
import io.millrace.v1.AdminServiceGrpc;
import io.millrace.v1.ListTopicsRequest;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.util.List;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** TLS and plain text on the same ports of a real broker. */
@FullStage
final class EitherWayTest {
    @TempDir
    Path directory;

    private final TestCertificates certificates = new TestCertificates();

    private int topics(TestBroker broker, boolean isTls) throws IOException {
        var credentials = isTls
                ? TlsChannelCredentials.newBuilder()
                        .trustManager(directory.resolve("tls/ca.pem").toFile())
                        .build()
                : InsecureChannelCredentials.create();
        ManagedChannel channel = Grpc.newChannelBuilder("localhost:" + broker.broker.grpcPort(), credentials)
                .build();
        try {
            return AdminServiceGrpc.newBlockingStub(channel)
                    .withDeadlineAfter(20, TimeUnit.SECONDS)
                    .listTopics(ListTopicsRequest.getDefaultInstance())
                    .getTopicsCount();
        } finally {
            channel.shutdownNow();
        }
    }

    private HttpResponse<String> get(TestBroker broker, String scheme, String path)
            throws IOException, InterruptedException, GeneralSecurityException {
        KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
        store.load(null, null);
        store.setCertificateEntry(
                "ca",
                io.millrace.tls.Pem.certificates(Files.readAllBytes(directory.resolve("tls/ca.pem")))
                        .get(0));
        TrustManagerFactory trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        trust.init(store);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(null, trust.getTrustManagers(), null);
        return HttpClient.newBuilder()
                .sslContext(context)
                .build()
                .send(
                        HttpRequest.newBuilder(URI.create(scheme + "://localhost:" + broker.broker.httpPort() + path))
                                .build(),
                        HttpResponse.BodyHandlers.ofString());
    }

    @Test
    void servesBothWaysOnOnePort() throws Exception {
        certificates.broker(directory.resolve("tls"), 1);
        try (TestBroker broker = TestBroker.start(directory)) {
            broker.createTopic("a", 1);
            assertThat(topics(broker, true)).isEqualTo(1);
            assertThat(topics(broker, false)).isEqualTo(1);
            assertThat(get(broker, "https", "/metrics").body()).contains("millrace_certificate_expires_seconds 8");
            assertThat(get(broker, "http", "/metrics").statusCode()).isEqualTo(200);
        }
    }

    @Test
    void refusesPlainTextWhereSecurityIsOn() throws Exception {
        certificates.broker(directory.resolve("tls"), 1);
        try (TestBroker broker = TestBroker.start(directory, "security=on")) {
            assertThatExceptionOfType(StatusRuntimeException.class)
                    .isThrownBy(() -> topics(broker, true))
                    .withMessageStartingWith("UNAUTHENTICATED");
            assertThatExceptionOfType(StatusRuntimeException.class)
                    .isThrownBy(() -> topics(broker, false))
                    .withMessageStartingWith("UNAVAILABLE");
            assertThat(get(broker, "https", "/metrics").statusCode()).isEqualTo(401);
            assertThat(get(broker, "http", "/metrics").statusCode()).isEqualTo(403);
            assertThat(get(broker, "http", "/metrics").body()).contains("https");
            assertThat(get(broker, "http", "/livez").statusCode()).isEqualTo(200);
            assertThat(get(broker, "http", "/readyz").statusCode()).isEqualTo(200);
        }
    }

    @Test
    void doesNotStartWithoutWhatItNeeds() throws Exception {
        List<Integer> ports = FreePorts.take(3);
        assertThatExceptionOfType(FaultException.class)
                .isThrownBy(() -> TestBroker.start(
                        TestBroker.init(directory),
                        "security=on",
                        "cluster.seeds=127.0.0.1:" + ports.get(0),
                        "cluster.port=" + ports.get(0),
                        "cluster.raft-port=" + ports.get(1),
                        "cluster.payload-port=" + ports.get(2)))
                .withMessageContaining("millrace cert create");
        certificates.broker(directory.resolve("tls"), 2);
        assertThatExceptionOfType(FaultException.class)
                .isThrownBy(() -> TestBroker.start(directory))
                .withMessageContaining("the certificate belongs to broker 2, but this is broker 1");
        certificates.broker(directory.resolve("tls"), 1);
        Files.setPosixFilePermissions(
                directory.resolve("tls/broker.key"), PosixFilePermissions.fromString("rw-r--r--"));
        assertThatExceptionOfType(FaultException.class)
                .isThrownBy(() -> TestBroker.start(directory))
                .withMessageContaining("chmod");
        Files.delete(directory.resolve("tls/broker.key"));
        assertThatExceptionOfType(FaultException.class)
                .isThrownBy(() -> TestBroker.start(directory))
                .withMessageContaining("broker.key does not exist");
    }
}
