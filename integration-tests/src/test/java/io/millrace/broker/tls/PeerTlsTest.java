package io.millrace.broker.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.millrace.broker.cluster.SecurityLevel;
import io.millrace.broker.config.BrokerConfig;
import io.millrace.broker.fixture.Failures;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.broker.fixture.TestCertificates;
import io.millrace.replication.call.CallHandler;
import io.millrace.replication.call.CallTransport;
import io.millrace.replication.net.Wire;
import io.millrace.testing.FullStage;
import io.millrace.tls.Identity;
import io.millrace.tls.Pem;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.IntPredicate;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** Who may speak with whom over the connections between brokers. */
@FullStage
final class PeerTlsTest {
    private static final String HOST = "127.0.0.1";

    @TempDir
    Path directory;

    private final TestCertificates certificates = new TestCertificates();
    private final List<CallTransport> started = new ArrayList<>();
    private volatile Duration ahead = Duration.ZERO;

    @AfterEach
    void close() {
        started.forEach(CallTransport::close);
    }

    private BrokerTls tls(int broker, String... settings) {
        Path folder = directory.resolve("b" + broker);
        String[] all = java.util.Arrays.copyOf(settings, settings.length + 1);
        all[settings.length] = "cluster.broker-id=" + broker;
        BrokerConfig config = TestBroker.config(folder, all);
        return BrokerTls.open(
                config,
                config.tls().security().member(SecurityLevel.OPEN),
                () -> Instant.now().plus(ahead));
    }

    private BrokerTls certified(int broker, String... settings) {
        certificates.broker(directory.resolve("b" + broker + "/tls"), broker);
        return tls(broker, settings);
    }

    /** Answers whether the caller is the broker whose number the call has as its kind. */
    private CallTransport start(Wire wire) throws IOException {
        CallTransport calls = CallTransport.start("test", HOST, 0, 2, wire, new CallHandler() {
            @Override
            public CompletableFuture<byte[]> handle(int kind, ByteBuffer request) {
                throw new AssertionError();
            }

            @Override
            public CompletableFuture<byte[]> handle(IntPredicate isFrom, int kind, ByteBuffer request) {
                return CompletableFuture.completedFuture(
                        Boolean.toString(isFrom.test(kind)).getBytes(StandardCharsets.UTF_8));
            }
        });
        started.add(calls);
        return calls;
    }

    private static boolean isTakenFor(int claimed, CallTransport from, int to, CallTransport callee)
            throws InterruptedException, ExecutionException {
        return Boolean.parseBoolean(StandardCharsets.UTF_8
                .decode(from.call(to, HOST, callee.address().getPort(), claimed, new byte[0])
                        .orTimeout(10, TimeUnit.SECONDS)
                        .get())
                .toString());
    }

    @Test
    void aCallerIsWhatItsCertificateSays() throws Exception {
        CallTransport callee = start(certified(2, "security=on").peers());
        CallTransport caller = start(certified(3, "security=on").peers());
        assertThat(isTakenFor(3, caller, 2, callee)).isTrue();
        assertThat(isTakenFor(1, caller, 2, callee)).isFalse();
    }

    /** A leader sends the entries that a restarted broker lacks as soon as it has connected. */
    @Test
    void aLargeCallWaitsForTheHandshake() throws Exception {
        CallTransport callee = start(certified(2, "security=on").peers());
        CallTransport caller = start(certified(3, "security=on").peers());
        assertThat(caller.call(2, HOST, callee.address().getPort(), 3, new byte[100_000]))
                .succeedsWithin(Duration.ofSeconds(10));
    }

    @Test
    void refusesABrokerThatAnswersForAnother() throws Exception {
        CallTransport callee = start(certified(3).peers());
        CallTransport caller = start(certified(1).peers());
        assertThatThrownBy(() -> isTakenFor(1, caller, 2, callee)).isInstanceOf(ExecutionException.class);
        assertThatThrownBy(() -> isTakenFor(1, caller, 2, callee))
                .as("it does not fall back to plain text")
                .isInstanceOf(ExecutionException.class);
    }

    @Test
    void refusesTheCertificatesOfAnotherAuthority() throws Exception {
        CallTransport callee = start(certified(2).peers());
        new TestCertificates().broker(directory.resolve("b1/tls"), 1);
        CallTransport caller = start(tls(1).peers());
        for (int i = 0; i < 3; i++) {
            assertThatThrownBy(() -> isTakenFor(1, caller, 2, callee)).isInstanceOf(ExecutionException.class);
        }
    }

    @Test
    void reachesABrokerWithoutACertificate() throws Exception {
        CallTransport callee = start(Wire.PLAIN);
        CallTransport caller = start(certified(1).peers());
        Awaitility.await()
                .atMost(Duration.ofSeconds(20))
                .ignoreExceptionsMatching(Failures.retriableOr(IOException.class))
                .until(() -> isTakenFor(1, caller, 2, callee));
    }

    @Test
    void refusesPlainTextWhereSecurityIsOn() throws Exception {
        CallTransport callee = start(certified(2, "security=on").peers());
        CallTransport caller = start(Wire.PLAIN);
        assertThatThrownBy(() -> isTakenFor(1, caller, 2, callee)).isInstanceOf(ExecutionException.class);
    }

    @Test
    void refusesARevokedCertificateUntilTheBrokerHasANewOne() throws Exception {
        BrokerTls callee = certified(2, "security=on");
        BrokerTls caller = certified(3, "security=on");
        CallTransport called = start(callee.peers());
        CallTransport calls = start(caller.peers());
        assertThat(isTakenFor(3, calls, 2, called)).isTrue();

        Instant later = Instant.now().plusSeconds(60);
        long begin = new TestCertificates()
                .broker(directory.resolve("unused"), 3, later)
                .certificate()
                .getNotBefore()
                .toInstant()
                .toEpochMilli();
        callee.peers().revoke(Map.of(3, begin));
        Awaitility.await("the event loop has closed the open connection")
                .atMost(Duration.ofSeconds(20))
                .untilAsserted(() -> assertThatThrownBy(() -> isTakenFor(3, calls, 2, called))
                        .isInstanceOf(ExecutionException.class));
        for (int i = 0; i < 3; i++) {
            assertThatThrownBy(() -> isTakenFor(3, calls, 2, called))
                    .as("a new connection")
                    .isInstanceOf(ExecutionException.class);
        }
        var _ = certificates.broker(directory.resolve("b3/tls"), 3, later);
        caller.refresh(true);
        assertThat(isTakenFor(3, calls, 2, called)).isTrue();
    }

    @Test
    void newConnectionsUseRenewedCertificates() throws Exception {
        BrokerTls tls = certified(2);
        Instant end = tls.end();
        certificates.broker(directory.resolve("b2/tls"), 2, Duration.ofHours(3));
        tls.refresh(true);
        assertThat(tls.end()).isBefore(end);
        end = tls.end();
        Files.copy(
                directory.resolve("b2/tls/ca.pem"),
                directory.resolve("b2/tls/broker.pem"),
                java.nio.file.StandardCopyOption.REPLACE_EXISTING);
        tls.refresh(true);
        assertThat(tls.end()).as("half a pair is not used").isEqualTo(end);
        CallTransport callee = start(tls.peers());
        assertThat(isTakenFor(1, start(certified(1).peers()), 2, callee)).isTrue();
    }

    @Test
    void aNewCertificateAloneIsUsedOnlyForTheSameKey() throws Exception {
        Path file = directory.resolve("b2/tls/broker.pem");
        Identity first = certificates.broker(directory.resolve("b2/tls"), 2, Instant.now());
        BrokerTls tls = tls(2);
        Instant end = tls.end();
        Logger log = (Logger) LoggerFactory.getLogger(BrokerTls.class);
        ListAppender<ILoggingEvent> logged = new ListAppender<>();
        logged.start();
        log.addAppender(logged);
        try {
            certificates.broker(directory.resolve("other"), 2, Duration.ofHours(3));
            Files.write(file, Files.readAllBytes(directory.resolve("other/broker.pem")));
            tls.refresh(true);
            tls.refresh(true);
        } finally {
            log.detachAppender(logged);
        }
        assertThat(tls.end()).isEqualTo(end);
        assertThat(logged.list)
                .filteredOn(line -> line.getFormattedMessage().contains("Failed to reload the certificate " + file))
                .extracting(ILoggingEvent::getLevel)
                .containsExactly(Level.WARN);

        Instant sooner = Instant.now().plus(Duration.ofHours(2)).truncatedTo(ChronoUnit.SECONDS);
        Files.writeString(file, Pem.text(certificates.sameKey(first.certificate(), sooner)));
        tls.refresh(true);
        assertThat(tls.end()).isEqualTo(sooner);
        assertThat(isTakenFor(1, start(certified(1).peers()), 2, start(tls.peers())))
                .isTrue();
    }

    @Test
    void anEmptiedFileOfAuthoritiesLeavesTlsBetweenBrokersOn() throws Exception {
        BrokerTls tls = certified(2, "security=on");
        Files.write(directory.resolve("b2/tls/ca.pem"), new byte[0]);
        tls.refresh(true);
        assertThat(tls.peers().isOn()).isTrue();
        tls.refresh(false);
        assertThat(tls.peers().isOn())
                .as("a standalone broker needs no authority")
                .isFalse();
    }

    @Test
    void aCertificateThatIsNotValidYetIsUsedOnceItIs() {
        BrokerTls tls = certified(2);
        long begin = tls.peers().beginMillis();
        Identity next = certificates.broker(
                directory.resolve("b2/tls"), 2, Instant.now().plus(Duration.ofHours(2)));
        tls.refresh(true);
        assertThat(tls.peers().beginMillis()).isEqualTo(begin);
        ahead = Duration.ofHours(2);
        tls.refresh(true);
        assertThat(tls.peers().beginMillis())
                .isEqualTo(next.certificate().getNotBefore().toInstant().toEpochMilli());
    }
}
