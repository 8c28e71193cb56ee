package io.millrace.it.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.millrace.broker.fixture.SecuredBroker;
import io.millrace.broker.fixture.TestCall;
import io.millrace.broker.fixture.TestCertificates;
import io.millrace.client.ClientConfig;
import io.millrace.client.GroupPosition;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewTopic;
import io.millrace.client.Producer;
import io.millrace.client.ProducerRecord;
import io.millrace.client.Subscription;
import io.millrace.client.TlsConfig;
import io.millrace.testing.FullStage;
import io.millrace.tls.Identity;
import io.millrace.tls.Pem;
import io.millrace.v1.AccessServiceGrpc;
import io.millrace.v1.AlterUserRequest;
import io.millrace.v1.CreateTokenRequest;
import io.millrace.v1.CreateUserRequest;
import io.millrace.v1.FetchRequest;
import io.millrace.v1.FetchResponse;
import io.millrace.v1.FetchServiceGrpc;
import io.millrace.v1.LoginMethod;
import io.millrace.v1.WhoAmIRequest;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Users that log in with a certificate. */
@FullStage
final class CertificateLoginTest {
    @TempDir
    static Path directory;

    private static SecuredBroker secured;

    @BeforeAll
    static void start() throws Exception {
        secured = new SecuredBroker(directory, "tls.client-authorities=tls/ca.pem");
        create("billing", LoginMethod.CERTIFICATE);
        create("sales", LoginMethod.CERTIFICATE);
        create("ann", LoginMethod.PASSWORD);
    }

    @AfterAll
    static void stop() {
        secured.close();
    }

    private static void create(String name, LoginMethod method) throws Exception {
        var _ = secured.access(secured.adminToken())
                .createUser(CreateUserRequest.newBuilder()
                        .setName(name)
                        .setMethod(method)
                        .build());
    }

    /** Returns the user of a client with this certificate. */
    private static String user(Identity certificate) throws Exception {
        ManagedChannel channel = secured.channel(certificate);
        try {
            return AccessServiceGrpc.newBlockingStub(channel)
                    .withDeadlineAfter(20, TimeUnit.SECONDS)
                    .whoAmI(WhoAmIRequest.getDefaultInstance())
                    .getUser();
        } finally {
            channel.shutdownNow();
        }
    }

    private static Status.Code refusal(Identity certificate) {
        return assertThatExceptionOfType(StatusRuntimeException.class)
                .isThrownBy(() -> user(certificate))
                .actual()
                .getStatus()
                .getCode();
    }

    @Test
    void theCommonNameIsTheUser() throws Exception {
        assertThat(user(secured.certificates.user("billing", Instant.now()))).isEqualTo("billing");
    }

    @Test
    void nobodyBorrowsAName() {
        assertThat(refusal(secured.certificates.user("ann", Instant.now())))
                .as("ann has a password")
                .isEqualTo(Status.Code.UNAUTHENTICATED);
        assertThat(refusal(secured.certificates.user("unknown", Instant.now()))).isEqualTo(Status.Code.UNAUTHENTICATED);
    }

    @Test
    void anExpiredCertificateIsNoLogin() {
        assertThat(refusal(secured.certificates.user("billing", Instant.now().minus(Duration.ofDays(2)))))
                .isEqualTo(Status.Code.UNAUTHENTICATED);
    }

    /** The broker names its authorities, so a client does not show this one. */
    @Test
    void theCertificateOfAnotherAuthorityIsNoLogin() throws Exception {
        assertThat(user(new TestCertificates().user("billing", Instant.now()))).isEmpty();
    }

    /** It would be a user's, if a user had its common name. */
    @Test
    void theCertificateOfABrokerIsNoLogin() throws Exception {
        assertThat(user(secured.certificates.broker("billing"))).isEmpty();
    }

    @Test
    void revocationEndsStreams() throws Exception {
        Identity old = secured.certificates.user("sales", Instant.now());
        Identity next = secured.certificates.user("sales", Instant.now().plusSeconds(2));
        ManagedChannel channel = secured.channel(old);
        try (TestCall<FetchRequest, FetchResponse> stream = new TestCall<>(FetchServiceGrpc.newStub(channel)::fetch)) {
            var _ = stream.send(FetchRequest.getDefaultInstance());
            var _ = secured.access(secured.adminToken())
                    .alterUser(AlterUserRequest.newBuilder()
                            .setName("sales")
                            .setCertificatesSinceMillis(next.certificate()
                                    .getNotBefore()
                                    .toInstant()
                                    .toEpochMilli())
                            .build());
            long revoked = System.nanoTime();
            assertThat(stream.failure()).isNotNull();
            Duration took = Duration.ofNanos(System.nanoTime() - revoked);
            System.out.println("certificate revocation: the stream ended after " + took.toMillis() + " ms");
            assertThat(took).isLessThan(Duration.ofSeconds(10)); // 1 s on an idle machine
        } finally {
            channel.shutdownNow();
        }
        assertThat(refusal(old)).isEqualTo(Status.Code.UNAUTHENTICATED);
        assertThat(user(next)).isEqualTo("sales");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    @Timeout(60)
    void theJavaClientContinuesWithARenewedCertificate(boolean isInTime, @TempDir Path files) throws Exception {
        String name = "renewed-" + isInTime;
        secured.certifiedUser(name, true);
        secured.admin().admin().createTopic(NewTopic.of(name, 1));
        Identity next = secured.certificates.user(name, Instant.now().plusSeconds(2));
        ClientConfig config = ClientConfig.builder()
                .bootstrap("127.0.0.1:" + secured.broker.port("grpc"))
                .tls(install(secured.certificates.user(name, Instant.now()), files))
                .build();
        BlockingQueue<Long> handled = new LinkedBlockingQueue<>();
        try (MillraceClient client = Millrace.connect(config);
                Subscription subscription =
                        client.subscribe(name).group(name).handle(record -> handled.add(record.offset()))) {
            Producer producer = client.newProducer();
            producer.send(ProducerRecord.of(name, new byte[1])).join();
            assertThat(handled.take()).isZero();
            // A revoked member cannot commit, so its successor would rightly receive an uncommitted record again.
            awaitCommitted(client, name, 1);

            if (isInTime) {
                install(next, files);
            }
            secured.access()
                    .revokeCertificates(name, next.certificate().getNotBefore().toInstant());
            if (!isInTime) {
                assertThat(subscription.await(Duration.ofSeconds(2))).isFalse();
                install(next, files);
            }

            producer.send(ProducerRecord.of(name, new byte[1])).join();
            assertThat(handled.take()).isOne();
            awaitCommitted(client, name, 2);
        }
    }

    private static void awaitCommitted(MillraceClient client, String name, long offset) {
        await().untilAsserted(() -> assertThat(client.admin().positions(name, name))
                .extracting(GroupPosition::position)
                .containsExactly(offset));
    }

    private static TlsConfig install(Identity identity, Path folder) throws Exception {
        return TlsConfig.of(secured.authorities())
                .withCertificate(
                        Files.writeString(folder.resolve("user.pem"), Pem.text(identity.certificate())),
                        Files.writeString(folder.resolve("user.key"), Pem.text(identity.key())));
    }

    @Test
    void aUserWithCertificatesHasNoTokens() {
        assertThatExceptionOfType(StatusRuntimeException.class)
                .isThrownBy(() -> secured.access(secured.adminToken())
                        .createToken(CreateTokenRequest.newBuilder()
                                .setUser("billing")
                                .build()))
                .withMessageContaining("login method 'password'");
    }
}
