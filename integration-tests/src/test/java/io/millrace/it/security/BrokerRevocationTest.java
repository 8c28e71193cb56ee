package io.millrace.it.security;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.grpc.Grpc;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.TlsChannelCredentials;
import io.millrace.broker.cluster.Peer;
import io.millrace.broker.cluster.SecurityLevel;
import io.millrace.broker.fixture.SecuredBroker;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.broker.fixture.TestCertificates;
import io.millrace.broker.fixture.TestCluster;
import io.millrace.broker.tls.BrokerTls;
import io.millrace.replication.RaftVoter;
import io.millrace.replication.call.CallTransport;
import io.millrace.replication.peer.greeting.Hello;
import io.millrace.replication.peer.greeting.HelloAnswer;
import io.millrace.replication.peer.greeting.HelloRefusal;
import io.millrace.replication.ratis.recovery.RaftDirectory;
import io.millrace.replication.ratis.transport.RaftCall;
import io.millrace.testing.Nightly;
import io.millrace.testing.Sampled;
import io.millrace.tls.Identity;
import io.millrace.tls.Pem;
import io.millrace.v1.AdminServiceGrpc;
import io.millrace.v1.AdminServiceGrpc.AdminServiceBlockingStub;
import io.millrace.v1.BrokerChange;
import io.millrace.v1.BrokerDescription;
import io.millrace.v1.ChangeBrokerRequest;
import io.millrace.v1.DescribeClusterRequest;
import io.millrace.v1.DescribeClusterResponse;
import io.millrace.v1.PlanChangeRequest;
import io.millrace.v1.PolicyServiceGrpc;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Properties;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.Consumer;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManagerFactory;
import org.apache.ratis.proto.RaftProtos.RaftGroupIdProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The ports between brokers refuse certificates that were revoked, those of removed brokers, and those of users. */
@Nightly
@Sampled
final class BrokerRevocationTest {
    private static final char[] NO_PASSWORD = {};

    @TempDir
    Path directory;

    private final TestCertificates certificates = new TestCertificates();

    /** Connects to a port for brokers with a copy of a certificate. */
    private SSLSocket connect(Identity copy, int port) throws Exception {
        KeyStore keys = KeyStore.getInstance("PKCS12");
        keys.load(null, null);
        keys.setKeyEntry("copy", copy.key(), NO_PASSWORD, new Certificate[] {copy.certificate()});
        KeyManagerFactory own = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
        own.init(keys, NO_PASSWORD);
        KeyStore authorities = KeyStore.getInstance("PKCS12");
        authorities.load(null, null);
        authorities.setCertificateEntry(
                "ca",
                Pem.certificates(Files.readAllBytes(directory.resolve("broker-1/tls/ca.pem")))
                        .get(0));
        TrustManagerFactory trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        trust.init(authorities);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(own.getKeyManagers(), trust.getTrustManagers(), null);
        SSLSocket socket = (SSLSocket) context.getSocketFactory().createSocket("127.0.0.1", port);
        var parameters = socket.getSSLParameters();
        parameters.setApplicationProtocols(new String[] {"h2"});
        socket.setSSLParameters(parameters);
        socket.setSoTimeout(20_000);
        socket.startHandshake();
        return socket;
    }

    /** Reads until the broker ends the connection. */
    private static void awaitEnd(SSLSocket connection) {
        try {
            while (connection.getInputStream().read() >= 0) {
                // the broker's first frames of HTTP/2
            }
        } catch (java.net.SocketTimeoutException e) {
            throw new AssertionError("the connection is still open", e);
        } catch (IOException e) {
            // ended without a farewell
        }
    }

    private AdminServiceBlockingStub administrator(ManagedChannel channel) throws IOException {
        return SecuredBroker.with(adminToken(), AdminServiceGrpc.newBlockingStub(channel));
    }

    private List<String> plan(ManagedChannel channel, ChangeBrokerRequest change) throws IOException {
        return SecuredBroker.with(adminToken(), PolicyServiceGrpc.newBlockingStub(channel))
                .planChange(
                        PlanChangeRequest.newBuilder().setChangeBroker(change).build())
                .getEffectsList();
    }

    private String adminToken() throws IOException {
        Properties file = new Properties();
        try (var reader = Files.newBufferedReader(directory.resolve("broker-1/admin.token"))) {
            file.load(reader);
        }
        return file.getProperty("token");
    }

    private static ChangeBrokerRequest revocation(Identity kept) {
        return ChangeBrokerRequest.newBuilder()
                .setChange(BrokerChange.REVOKE_CERTIFICATES)
                .setBroker(2)
                .setCertificatesSinceMillis(
                        kept.certificate().getNotBefore().toInstant().toEpochMilli())
                .build();
    }

    @Test
    void aCopyOfACertificateIsRefusedAndTheBrokerStays() throws Exception {
        Instant now = Instant.now();
        Identity copy = certificates.broker(directory.resolve("broker-2/tls"), 2, now);
        certificates.broker(directory.resolve("broker-1/tls"), 1);
        certificates.broker(directory.resolve("broker-3/tls"), 3);
        try (TestCluster cluster = TestCluster.start(directory, 3, "security=on")) {
            ManagedChannel channel = channel(cluster);
            try {
                int port = describe(channel).getBrokersList().stream()
                        .filter(broker -> broker.getId() == 1)
                        .mapToInt(BrokerDescription::getClusterPort)
                        .findFirst()
                        .orElseThrow();
                SSLSocket open = connect(copy, port);
                // The broker could load a certificate from its own directory at any moment.
                Identity undelivered = certificates.broker(directory.resolve("undelivered"), 2, now.plusSeconds(5));
                assertThatThrownBy(() -> administrator(channel).changeBroker(revocation(undelivered)))
                        .hasMessageContaining("still uses a certificate that would be revoked");
                Identity next = certificates.broker(directory.resolve("broker-2/tls"), 2, now.plusSeconds(5));
                await().atMost(Duration.ofSeconds(40))
                        .pollInterval(Duration.ofMillis(500))
                        .ignoreExceptionsInstanceOf(StatusRuntimeException.class)
                        .untilAsserted(() -> assertThat(plan(channel, revocation(next)))
                                .containsExactly("Revokes the earlier certificates of broker 2."));
                var _ = administrator(channel).changeBroker(revocation(next));
                long revoked = System.nanoTime();
                awaitEnd(open);
                Duration took = Duration.ofNanos(System.nanoTime() - revoked);
                System.out.println(
                        "certificate revocation: a broker's connection ended after " + took.toMillis() + " ms");
                assertThat(took).isLessThan(Duration.ofSeconds(5)); // 1 s on an idle machine
                assertThatThrownBy(() -> {
                            try (SSLSocket again = connect(copy, port)) {
                                assertThat(again.getInputStream().read())
                                        .as("the first byte of the protocol")
                                        .isNegative();
                            }
                        })
                        .isInstanceOf(IOException.class);
                cluster.awaitReady();
                await().atMost(Duration.ofSeconds(40))
                        .untilAsserted(() ->
                                assertThat(describe(channel).getProblemsList()).isEmpty());
            } finally {
                channel.shutdownNow();
            }
        }
    }

    @Test
    void thePortsBetweenBrokersRefuseUsersPlainTextAndRemovedBrokers() throws Exception {
        for (int id = 1; id <= 3; id++) {
            certificates.broker(directory.resolve("broker-" + id + "/tls"), id);
        }
        Identity fourth = certificates.broker(directory.resolve("broker-4/tls"), 4, Instant.now());
        try (TestCluster cluster =
                TestCluster.start(directory, 3, "security=on", "tls.client-authorities=tls/ca.pem")) {
            Peer first = requireNonNull(cluster.broker(1).broker.peer());
            UUID id = cluster.broker(1).broker.clusterId();
            Peer leaving = requireNonNull(cluster.join(4).broker.peer());
            cluster.stop(4);
            Hello hello = new Hello(id, 4, leaving.incarnation(), 1);

            Identity user = certificates.user("billing", Instant.now());
            for (int port : List.of(first.clusterPort(), first.raftPort(), first.payloadPort())) {
                assertThatThrownBy(() -> {
                            try (SSLSocket socket = connect(user, port)) {
                                var _ = socket.getInputStream().read();
                            }
                        })
                        .as("a user's certificate at port %d", port)
                        .isInstanceOfAny(SSLException.class, SocketException.class);
            }
            assertThat(greet(new Socket(InetAddress.getLoopbackAddress(), first.payloadPort()), hello))
                    .as("plain text")
                    .isEmpty();
            assertThat(greet(connect(fourth, first.payloadPort()), hello))
                    .isEqualTo(bytes(new HelloAnswer(id, 1, first.incarnation(), null)::write));
            assertThat(preVote(id, leaving, first)).succeedsWithin(Duration.ofSeconds(20));

            ManagedChannel channel = channel(cluster);
            try {
                await().atMost(Duration.ofSeconds(40))
                        .ignoreExceptionsInstanceOf(StatusRuntimeException.class)
                        .untilAsserted(() -> administrator(channel)
                                .changeBroker(ChangeBrokerRequest.newBuilder()
                                        .setChange(BrokerChange.REMOVE)
                                        .setBroker(4)
                                        .build()));
            } finally {
                channel.shutdownNow();
            }
            await().atMost(Duration.ofSeconds(10))
                    .untilAsserted(() -> assertThat(greet(connect(fourth, first.payloadPort()), hello))
                            .isEqualTo(bytes(
                                    new HelloAnswer(id, 1, first.incarnation(), HelloRefusal.WRONG_INCARNATION)
                                            ::write)));
            assertThat(preVote(id, leaving, first))
                    .failsWithin(Duration.ofSeconds(20))
                    .withThrowableOfType(ExecutionException.class)
                    .withMessageContaining("the caller's certificate does not belong to");
            assertThatThrownBy(() -> cluster.start(4))
                    .as("the cluster port says why")
                    .hasMessageContaining("was removed from the cluster");
        }
    }

    private static byte[] bytes(Consumer<ByteBuf> message) {
        ByteBuf buffer = Unpooled.buffer();
        message.accept(buffer);
        return ByteBufUtil.getBytes(buffer);
    }

    /** Returns the answer of a payload port, and closes the connection. */
    private static byte[] greet(Socket connection, Hello hello) throws IOException {
        try (connection) {
            connection.setSoTimeout(20_000);
            connection.getOutputStream().write(bytes(hello::write));
            return connection.getInputStream().readNBytes(Hello.BYTES);
        }
    }

    /** Calls a Raft port with the certificate of a broker that does not run. A pre-vote changes nothing. */
    private CompletableFuture<ByteBuffer> preVote(UUID cluster, Peer from, Peer to) throws IOException {
        BrokerTls tls = BrokerTls.open(
                TestBroker.config(directory.resolve("broker-" + from.broker()), "cluster.broker-id=" + from.broker()),
                SecurityLevel.ALL,
                InstantSource.system());
        byte[] request = RequestVoteRequestProto.newBuilder()
                .setPreVote(true)
                .setServerRequest(RaftRpcRequestProto.newBuilder()
                        .setRequestorId(peerId(from))
                        .setReplyId(peerId(to))
                        .setRaftGroupId(RaftGroupIdProto.newBuilder()
                                .setId(RaftDirectory.groupId(cluster, 0).toByteString())))
                .build()
                .toByteArray();
        try (CallTransport calls = CallTransport.start(
                "test", "127.0.0.1", 0, 2, tls.peers(), (kind, body) -> new CompletableFuture<>())) {
            CompletableFuture<ByteBuffer> answer =
                    calls.call(to.broker(), to.host(), to.raftPort(), RaftCall.VOTE.number, request);
            await().atMost(Duration.ofSeconds(20)).until(answer::isDone);
            return answer;
        }
    }

    private static ByteString peerId(Peer peer) {
        return ByteString.copyFromUtf8(RaftVoter.peerId(peer.broker(), peer.incarnation()));
    }

    private ManagedChannel channel(TestCluster cluster) throws IOException {
        return Grpc.newChannelBuilder(
                        "localhost:" + cluster.broker(1).broker.grpcPort(),
                        TlsChannelCredentials.newBuilder()
                                .trustManager(
                                        directory.resolve("broker-1/tls/ca.pem").toFile())
                                .build())
                .build();
    }

    private DescribeClusterResponse describe(ManagedChannel channel) throws IOException {
        return administrator(channel)
                .describeCluster(
                        DescribeClusterRequest.newBuilder().setWithHealth(true).build());
    }
}
