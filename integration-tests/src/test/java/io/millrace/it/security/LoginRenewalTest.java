package io.millrace.it.security;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Grpc;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.TlsChannelCredentials;
import io.grpc.stub.AbstractStub;
import io.grpc.stub.MetadataUtils;
import io.millrace.broker.fixture.SecuredBroker;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.broker.fixture.TestCall;
import io.millrace.broker.fixture.TestCertificates;
import io.millrace.testing.FullStage;
import io.millrace.time.Time;
import io.millrace.v1.AccessServiceGrpc;
import io.millrace.v1.CreateTokenRequest;
import io.millrace.v1.CreateUserRequest;
import io.millrace.v1.FetchRequest;
import io.millrace.v1.FetchResponse;
import io.millrace.v1.FetchServiceGrpc;
import io.millrace.v1.WhoAmIRequest;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Streams whose tokens expire. The test sets the broker's wall clock. */
@FullStage
final class LoginRenewalTest {
    private static final Duration LIFETIME = Duration.ofMinutes(5);

    @TempDir
    static Path directory;

    private static volatile InstantSource clock = InstantSource.system();
    private static TestBroker broker;
    private static ManagedChannel channel;

    @BeforeAll
    static void start() throws Exception {
        new TestCertificates().broker(directory.resolve("tls"), 1);
        Time time = Time.of(() -> clock.instant(), System::nanoTime);
        broker = TestBroker.start(directory, time, "security=on");
        var credentials = TlsChannelCredentials.newBuilder()
                .trustManager(directory.resolve("tls/ca.pem").toFile())
                .build();
        channel = Grpc.newChannelBuilder("localhost:" + broker.broker.grpcPort(), credentials)
                .build();
        for (String user : List.of("ann", "bob")) {
            var _ = access(SecuredBroker.adminToken(directory))
                    .createUser(CreateUserRequest.newBuilder().setName(user).build());
        }
    }

    @AfterAll
    static void stop() {
        channel.shutdownNow();
        broker.close();
    }

    private static AccessServiceGrpc.AccessServiceBlockingStub access(String token) {
        return SecuredBroker.with(token, AccessServiceGrpc.newBlockingStub(channel));
    }

    private static String token(String user, Duration lifetime) throws Exception {
        return access(SecuredBroker.adminToken(directory))
                .createToken(CreateTokenRequest.newBuilder()
                        .setUser(user)
                        .setLifetimeMillis(lifetime.toMillis())
                        .build())
                .getText();
    }

    /** Adds the value by which the broker recognizes the client. */
    static <S extends AbstractStub<S>> S of(String client, S stub) {
        Metadata headers = new Metadata();
        headers.put(Metadata.Key.of("millrace-login", Metadata.ASCII_STRING_MARSHALLER), client);
        return stub.withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers));
    }

    private static TestCall<FetchRequest, FetchResponse> stream(String client, String token) {
        var stub = of(client, FetchServiceGrpc.newStub(channel));
        return new TestCall<>(stub.withCallCredentials(SecuredBroker.bearer(token))::fetch);
    }

    private static void renew(String client, String token) {
        assertThat(of(client, access(token))
                        .whoAmI(WhoAmIRequest.getDefaultInstance())
                        .getUser())
                .isNotEmpty();
    }

    @Test
    void aStreamLivesAsLongAsItsNewestToken() throws Exception {
        Instant begun = Instant.now();
        clock = InstantSource.fixed(begun);
        Duration shorter = LIFETIME.minusSeconds(1);
        String shortly = token("ann", LIFETIME);
        try (var renewed = stream("1", shortly);
                var forgotten = stream("2", shortly);
                var ofAnother = stream("3", shortly);
                var earlier = stream("4", token("ann", shorter))) {
            for (var each : List.of(renewed, forgotten, ofAnother, earlier)) {
                var _ = each.send(FetchRequest.getDefaultInstance());
            }
            renew("1", token("ann", Duration.ofHours(1)));
            renew("3", token("bob", Duration.ofHours(1)));

            // The end of this stream shows that the broker checks the logins against the new time.
            clock = InstantSource.fixed(begun.plus(shorter));
            assertThat(earlier.failure()).isNotNull();
            assertThat(forgotten.send(FetchRequest.getDefaultInstance())).isNotNull();

            clock = InstantSource.fixed(begun.plus(LIFETIME));
            assertThat(forgotten.failure()).isNotNull();
            assertThat(ofAnother.failure()).as("another user renews nothing").isNotNull();
            assertThat(renewed.send(FetchRequest.getDefaultInstance())).isNotNull();
        }
    }
}
