package io.millrace.broker;

import io.grpc.CallCredentials;
import io.grpc.Grpc;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.TlsChannelCredentials;
import io.grpc.stub.AbstractStub;
import io.millrace.broker.tls.TestCertificates;
import io.millrace.tls.Identity;
import io.millrace.tls.Pem;
import io.millrace.v1.AccessOperation;
import io.millrace.v1.AccessResourceKind;
import io.millrace.v1.AccessRule;
import io.millrace.v1.AccessServiceGrpc;
import io.millrace.v1.ChangeRulesRequest;
import io.millrace.v1.CreateTokenRequest;
import io.millrace.v1.CreateUserRequest;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.util.Properties;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.jspecify.annotations.Nullable;

/** A broker that requires TLS and logins, a channel to it, and its administrator. */
final class SecuredBroker implements AutoCloseable {
    final TestBroker broker;
    final ManagedChannel channel;
    final TestCertificates certificates = new TestCertificates();
    private final Path directory;

    SecuredBroker(Path directory, String... settings) throws IOException {
        this.directory = directory;
        certificates.broker(directory.resolve("tls"), 1);
        String[] all = java.util.Arrays.copyOf(settings, settings.length + 1);
        all[settings.length] = "security=on";
        broker = TestBroker.start(directory, all);
        channel = channel(null);
    }

    /** Returns a new channel, which shows this certificate. */
    ManagedChannel channel(@Nullable Identity certificate) throws IOException {
        TlsChannelCredentials.Builder credentials = TlsChannelCredentials.newBuilder()
                .trustManager(directory.resolve("tls/ca.pem").toFile());
        if (certificate != null) {
            try {
                credentials.keyManager(
                        new ByteArrayInputStream(
                                Pem.text(certificate.certificate()).getBytes(StandardCharsets.US_ASCII)),
                        new ByteArrayInputStream(Pem.text(certificate.key()).getBytes(StandardCharsets.US_ASCII)));
            } catch (GeneralSecurityException e) {
                throw new IOException(e);
            }
        }
        return Grpc.newChannelBuilder("localhost:" + broker.broker.grpcPort(), credentials.build())
                .build();
    }

    /** Returns the token in the data directory. */
    String adminToken() throws IOException {
        Properties file = new Properties();
        try (var reader = Files.newBufferedReader(directory.resolve("admin.token"))) {
            file.load(reader);
        }
        return file.getProperty("token");
    }

    AccessServiceGrpc.AccessServiceBlockingStub access(String token) {
        return with(token, AccessServiceGrpc.newBlockingStub(channel));
    }

    static <S extends AbstractStub<S>> S with(String token, S stub) {
        return stub.withCallCredentials(bearer(token)).withDeadlineAfter(20, TimeUnit.SECONDS);
    }

    static CallCredentials bearer(String token) {
        return new CallCredentials() {
            @Override
            public void applyRequestMetadata(RequestInfo request, Executor executor, MetadataApplier applier) {
                Metadata headers = new Metadata();
                headers.put(Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER), "Bearer " + token);
                applier.apply(headers);
            }
        };
    }

    /** Creates a user, and returns a token for it. */
    String user(String name) throws IOException {
        var admin = access(adminToken());
        var unused =
                admin.createUser(CreateUserRequest.newBuilder().setName(name).build());
        return admin.createToken(CreateTokenRequest.newBuilder().setUser(name).build())
                .getText();
    }

    /** Returns the status of a request, by POST if it has a body. */
    int http(String path, String token, @Nullable String json) throws Exception {
        return send(path, json, "Authorization", "Bearer " + token).statusCode();
    }

    /**
     * Sends a request, by POST if it has a body.
     *
     * @param headers names and values
     */
    HttpResponse<String> send(String path, @Nullable String json, String... headers) throws Exception {
        KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
        store.load(null, null);
        store.setCertificateEntry(
                "ca",
                Pem.certificates(Files.readAllBytes(directory.resolve("tls/ca.pem")))
                        .get(0));
        TrustManagerFactory trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        trust.init(store);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(null, trust.getTrustManagers(), null);
        HttpRequest.Builder request =
                HttpRequest.newBuilder(URI.create("https://localhost:" + broker.broker.httpPort() + path));
        if (headers.length > 0) {
            request.headers(headers);
        }
        if (json != null) {
            request.header("Content-Type", "application/json").POST(HttpRequest.BodyPublishers.ofString(json));
        }
        return HttpClient.newBuilder()
                .sslContext(context)
                .build()
                .send(request.build(), HttpResponse.BodyHandlers.ofString());
    }

    void allow(String user, AccessOperation operation, AccessResourceKind kind, String name) throws IOException {
        var unused = access(adminToken())
                .changeRules(ChangeRulesRequest.newBuilder()
                        .addAdd(AccessRule.newBuilder()
                                .setSubject("user:" + user)
                                .setOperation(operation)
                                .setKind(kind)
                                .setName(name))
                        .build());
    }

    @Override
    public void close() {
        channel.shutdownNow();
        broker.close();
    }
}
