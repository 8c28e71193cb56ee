package io.millrace.it.overload;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.UnknownFieldSet;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import io.millrace.broker.Broker;
import io.millrace.broker.cluster.Peer;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.broker.fixture.TestCluster;
import io.millrace.internal.v1.ChangeMetadataRequest;
import io.millrace.internal.v1.MetadataEntry;
import io.millrace.internal.v1.PeerServiceGrpc;
import io.millrace.internal.v1.TakeProducerIds;
import io.millrace.testing.FullStage;
import io.millrace.v1.ListTopicsRequest;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Faulty clients of every port at once: the broker stays live, gives up what it keeps for them, and serves the others. */
@FullStage
class FaultyClientsTest {
    private static final int MIB = 1 << 20;

    @Test
    void aBrokerStaysHealthyWhateverItsClientsSend(@TempDir Path directory) throws Exception {
        List<AutoCloseable> faulty = new ArrayList<>();
        try (TestCluster cluster = TestCluster.start(directory, 1)) {
            TestBroker broker = cluster.broker(1);
            broker.createTopic("before", 2);
            try {
                for (int i = 0; i < 200; i++) {
                    faulty.add(halfRequest(broker.broker.httpPort()));
                }
                faulty.add(HalfCall.begin(
                        broker.broker.grpcPort(), "millrace.v1.ProduceService/Publish", 100, 16 * MIB, 60_000));
                await().atMost(Duration.ofSeconds(20))
                        .untilAsserted(() -> assertThat(arriving(broker)).isGreaterThan(5 * MIB));
                sendAnEntryOfALaterRelease(broker.broker);

                long slowest = 0;
                for (int i = 0; i < 10; i++) {
                    long before = System.nanoTime();
                    assertThat(broker.liveness()).startsWith("200");
                    slowest = Math.max(slowest, System.nanoTime() - before);
                }
                System.out.printf("the slowest of 10 probes took %d ms%n", slowest / 1_000_000);
                assertThat(Duration.ofNanos(slowest)).isLessThan(Duration.ofSeconds(5)); // the machine may be busy
                broker.createTopic("after", 2);
                assertThat(broker.admin()
                                .listTopics(ListTopicsRequest.getDefaultInstance())
                                .getTopicsCount())
                        .isEqualTo(2);
                await().atMost(Duration.ofSeconds(60))
                        .untilAsserted(() ->
                                assertThat(arriving(broker)).as("given up").isZero());
            } finally {
                for (AutoCloseable one : faulty) {
                    one.close();
                }
            }
            assertThat(broker.readiness()).startsWith("200");
            assertThat(PosixFilePermissions.toString(
                            Files.getPosixFilePermissions(cluster.directory(1).resolve("shards"))))
                    .isEqualTo("rwx------");
        }
    }

    private static Socket halfRequest(int httpPort) throws IOException {
        Socket socket = new Socket(InetAddress.getLoopbackAddress(), httpPort);
        socket.getOutputStream().write("GET /livez HTTP/1.1\r\nHos".getBytes(StandardCharsets.US_ASCII));
        return socket;
    }

    private static double arriving(TestBroker broker) {
        return broker.metrics()
                .lines()
                .filter(line -> line.startsWith("millrace_grpc_arriving_bytes "))
                .mapToDouble(line -> Double.parseDouble(line.substring(line.indexOf(' '))))
                .findFirst()
                .orElseThrow();
    }

    /** As a newer broker with a bug would. */
    private static void sendAnEntryOfALaterRelease(Broker broker) {
        Peer peer = Objects.requireNonNull(broker.peer());
        Metadata headers = new Metadata();
        headers.put(
                Metadata.Key.of("millrace-peer", Metadata.ASCII_STRING_MARSHALLER),
                "1 " + broker.clusterId() + " 9 1 -1");
        ManagedChannel channel = NettyChannelBuilder.forAddress("127.0.0.1", peer.clusterPort())
                .usePlaintext()
                .build();
        UnknownFieldSet unknown = UnknownFieldSet.newBuilder()
                .addField(99, UnknownFieldSet.Field.newBuilder().addVarint(1).build())
                .build();
        MetadataEntry entry = MetadataEntry.newBuilder()
                .setTakeProducerIds(TakeProducerIds.newBuilder().setCount(1).setUnknownFields(unknown))
                .build();
        try {
            assertThatExceptionOfType(StatusRuntimeException.class)
                    .isThrownBy(() -> PeerServiceGrpc.newBlockingStub(channel)
                            .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers))
                            .withDeadlineAfter(20, TimeUnit.SECONDS)
                            .changeMetadata(ChangeMetadataRequest.newBuilder()
                                    .setEntry(entry)
                                    .build()))
                    .withMessageContaining("invalid metadata entry");
        } finally {
            channel.shutdownNow();
        }
    }
}
