package io.millrace.amqp;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.rabbitmq.client.AuthenticationFailureException;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import io.millrace.broker.fixture.SecuredBroker;
import io.millrace.testing.FullStage;
import io.millrace.tls.Identity;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** RabbitMQ's own Java client logs in with a certificate, by the mechanism EXTERNAL. */
@FullStage
final class CertificateLoginTest {
    @TempDir
    static Path directory;

    private static SecuredBroker secured;

    @BeforeAll
    static void start() throws Exception {
        secured = SecuredBroker.startWithAmqp(directory);
        secured.user("ann", true);
        secured.certifiedUser("operations", true);
        secured.certifiedUser("billing", false);
    }

    @AfterAll
    static void stop() {
        secured.close();
    }

    @Test
    void theCommonNameIsTheUser() throws Exception {
        Identity operations = secured.certificates.user("operations", Instant.now());
        try (Connection connection = secured.amqpClients(operations).newConnection();
                Channel channel = connection.createChannel()) {
            channel.queueDeclare("invoices", true, false, false, null);
            channel.confirmSelect();
            channel.basicPublish("", "invoices", null, "hello".getBytes(UTF_8));
            channel.waitForConfirmsOrDie(30_000);
            assertThat(channel.basicGet("invoices", true).getBody())
                    .asString(UTF_8)
                    .isEqualTo("hello");
        }
        Identity billing = secured.certificates.user("billing", Instant.now());
        try (Connection connection = secured.amqpClients(billing).newConnection()) {
            Channel channel = connection.createChannel();
            assertThatThrownBy(() -> channel.basicGet("invoices", true))
                    .rootCause()
                    .hasMessageContaining("refused for user 'billing'");
        }
    }

    @Test
    void refusesBorrowedNamesAndExpiredCertificates() throws Exception {
        for (String name : new String[] {"ann", "unknown"}) {
            Identity borrowed = secured.certificates.user(name, Instant.now());
            assertThatThrownBy(() -> secured.amqpClients(borrowed).newConnection())
                    .isInstanceOf(AuthenticationFailureException.class)
                    .hasMessageContaining("Login was refused using authentication mechanism EXTERNAL");
        }
        Identity expired = secured.certificates.user("operations", Instant.now().minus(Duration.ofDays(2)));
        assertThatThrownBy(() -> secured.amqpClients(expired).newConnection()).isInstanceOf(IOException.class);
    }

    @Test
    void offersTheMechanismOnlyWithACertificate() {
        assertThatThrownBy(() -> secured.amqpClients(null).newConnection())
                .hasMessageContaining("server offered [PLAIN AMQPLAIN]");
    }

    @Test
    void revocationEndsConnections() throws Exception {
        secured.certifiedUser("sales", true);
        Identity old = secured.certificates.user("sales", Instant.now());
        Identity next = secured.certificates.user("sales", Instant.now().plusSeconds(2));
        CountDownLatch ended = new CountDownLatch(1);
        Connection connection = secured.amqpClients(old).newConnection();
        connection.addShutdownListener(cause -> ended.countDown());
        secured.access()
                .revokeCertificates("sales", next.certificate().getNotBefore().toInstant());
        long revoked = System.nanoTime();
        assertThat(ended.await(15, TimeUnit.SECONDS)).isTrue(); // 1 s on an idle machine
        System.out.println("certificate revocation: an AMQP connection ended after "
                + TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - revoked) + " ms");
        connection.abort();
        assertThatThrownBy(() -> secured.amqpClients(old).newConnection())
                .isInstanceOf(AuthenticationFailureException.class);
        secured.amqpClients(next).newConnection().close();
    }
}
