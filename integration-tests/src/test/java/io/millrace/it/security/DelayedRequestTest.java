package io.millrace.it.security;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.Status;
import io.millrace.broker.access.TokenText;
import io.millrace.broker.fixture.SecuredBroker;
import io.millrace.broker.tls.TrustManagers;
import io.millrace.testing.FullStage;
import io.millrace.tls.Pem;
import io.millrace.v1.AccessServiceGrpc;
import io.millrace.v1.ListTokensRequest;
import io.millrace.v1.ListTokensResponse;
import io.millrace.v1.RevokeTokenRequest;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A call that began with a valid token does not run if its request arrives after the token has ended. */
@FullStage
final class DelayedRequestTest {
    private static final Duration PATIENCE = Duration.ofSeconds(30);

    @TempDir
    static Path directory;

    private static SecuredBroker secured;

    @BeforeAll
    static void start() throws IOException {
        secured = new SecuredBroker(directory, "audit.file=audit.log");
    }

    @AfterAll
    static void stop() {
        secured.close();
    }

    private static void revokeAfterItsLogin(String token) throws IOException {
        String id = Objects.requireNonNull(TokenText.parse(token)).id();
        await().atMost(PATIENCE)
                .until(() -> Files.readString(directory.resolve("audit.log")).contains("token " + id));
        var _ = secured.access(secured.adminToken())
                .revokeToken(RevokeTokenRequest.newBuilder().setId(id).build());
    }

    @Test
    void aUnaryCallWithoutItsRequestEndsWithItsToken() throws IOException {
        String token = secured.user("bob");
        // As a stream, the client sends the headers without waiting for the request.
        ClientCall<ListTokensRequest, ListTokensResponse> call = secured.channel.newCall(
                AccessServiceGrpc.getListTokensMethod().toBuilder()
                        .setType(MethodType.BIDI_STREAMING)
                        .build(),
                CallOptions.DEFAULT.withCallCredentials(SecuredBroker.bearer(token)));
        CompletableFuture<Status.Code> closed = new CompletableFuture<>();
        call.start(
                new ClientCall.Listener<>() {
                    @Override
                    public void onClose(Status status, Metadata trailers) {
                        closed.complete(status.getCode());
                    }
                },
                new Metadata());

        revokeAfterItsLogin(token);

        assertThat(closed).succeedsWithin(PATIENCE).isEqualTo(Status.Code.CANCELLED);
    }

    @Test
    void anHttpBodyThatArrivesAfterTheRevocationIsRefused() throws Exception {
        String token = secured.user("eve");
        String body = "{" + " ".repeat(50_000) + "}";
        String head = "POST /api/millrace.v1.AccessService/ListTokens HTTP/1.1\r\nHost: localhost\r\n"
                + "Content-Type: application/json\r\nAuthorization: Bearer " + token + "\r\nContent-Length: "
                + body.length() + "\r\n\r\n";
        SSLContext tls = SSLContext.getInstance("TLS");
        TrustManager trust = TrustManagers.of(Pem.certificates(Files.readAllBytes(directory.resolve("tls/ca.pem"))));
        tls.init(null, new TrustManager[] {trust}, null);
        try (Socket socket = tls.getSocketFactory().createSocket("localhost", secured.broker.broker.httpPort())) {
            socket.setSoTimeout((int) PATIENCE.toMillis());
            socket.getOutputStream().write(head.getBytes(US_ASCII));

            revokeAfterItsLogin(token);
            socket.getOutputStream().write(body.getBytes(US_ASCII));

            assertThat(new BufferedReader(new InputStreamReader(socket.getInputStream(), US_ASCII)).readLine())
                    .startsWith("HTTP/1.1 401");
        }
    }
}
