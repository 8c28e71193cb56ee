package io.millrace.it.overload;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.MetadataUtils;
import io.millrace.broker.fixture.SecuredBroker;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.broker.rpc.transport.RandomRequests;
import io.millrace.testing.FullStage;
import io.millrace.testing.Seeds;
import io.millrace.v1.AccessServiceGrpc;
import io.millrace.v1.CreateTopicRequest;
import io.millrace.v1.ErrorCode;
import io.millrace.v1.ErrorDetail;
import io.millrace.v1.ListTopicsRequest;
import io.millrace.v1.LoginRequest;
import io.millrace.v1.ProduceServiceGrpc;
import io.millrace.v1.PublishRecord;
import io.millrace.v1.PublishRequest;
import io.millrace.v1.PublishResponse;
import io.millrace.v1.PublishResult;
import io.millrace.v1.StartPoint;
import io.millrace.v1.SubscribeRequest;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What requests to the gRPC and HTTP ports may cost, and that their memory is released. */
@FullStage
final class RequestLimitsTest {
    private static final int MIB = 1 << 20;
    private static final Duration PATIENCE = Duration.ofSeconds(60);

    @TempDir
    static Path directory;

    private static TestBroker broker;

    @BeforeAll
    static void start() {
        broker = TestBroker.start(directory, "limits.bytes-in-flight=16MiB", "limits.stall-time=2s");
        createTopic(broker, "sink");
        createTopic(broker, "backlog");
    }

    private static void createTopic(TestBroker at, String topic) {
        var _ = at.admin()
                .createTopic(CreateTopicRequest.newBuilder()
                        .setName(topic)
                        .setPartitions(1)
                        .putConfig("max.batch.bytes", Integer.toString(8 * MIB))
                        .build());
    }

    @AfterEach
    void allMemoryIsReleased() {
        awaitReleasedMemory(broker);
    }

    private static void awaitReleasedMemory(TestBroker tested) {
        await().atMost(PATIENCE)
                .untilAsserted(() -> assertThat(tested.metrics()
                                .lines()
                                .filter(line -> line.matches("millrace_(inflight|grpc_arriving|grpc_answer)_bytes.*")))
                        .isNotEmpty()
                        .allMatch(line -> line.endsWith(" 0.0")));
    }

    @AfterAll
    static void stop() {
        broker.close();
    }

    private static PublishRequest publish(String topic, int records, int valueBytes) {
        PublishRecord.Builder record = PublishRecord.newBuilder();
        if (valueBytes > 0) {
            record.setValue(ByteString.copyFrom(new byte[valueBytes]));
        }
        return PublishRequest.newBuilder()
                .setTopic(topic)
                .addAllRecords(Collections.nCopies(records, record.build()))
                .build();
    }

    private static StatusRuntimeException failure(ThrowingCallable call) {
        return catchThrowableOfType(StatusRuntimeException.class, call);
    }

    @Test
    void aRequestWithTooManyElementsIsRefusedAndALargeOneIsStored() {
        ErrorDetail refusal = TestBroker.detail(failure(() -> broker.produce().publish(publish("sink", 1_100_000, 0))));
        assertThat(refusal.getCode()).isEqualTo(ErrorCode.INVALID_REQUEST);
        assertThat(refusal.getMessage()).contains("too many elements");

        assertThat(broker.produce().publish(publish("sink", 50_000, 20)).getResultsList())
                .hasSize(50_000)
                .noneMatch(PublishResult::hasError);
    }

    @Test
    void aCompressedRequestIsLimitedByItsDecompressedSize() {
        var compressing = broker.produce().withCompression("gzip");
        assertThat(compressing.publish(publish("sink", 3, MIB)).getResultsList())
                .hasSize(3)
                .noneMatch(PublishResult::hasError);

        StatusRuntimeException refusal = failure(() -> compressing.publish(publish("sink", 18, MIB)));
        assertThat(refusal.getStatus().getCode()).isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
        assertThat(TestBroker.detail(refusal).getMessage()).contains("larger than the maximum");
    }

    @Test
    void aRequestWithoutRecordsHasAtMostFourMebibytes() {
        StatusRuntimeException refusal = failure(() -> broker.admin()
                .listTopics(ListTopicsRequest.newBuilder()
                        .setContains("x".repeat(5 * MIB))
                        .build()));
        assertThat(refusal.getStatus().getCode()).isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
        assertThat(TestBroker.detail(refusal).getMessage()).contains("4194304 bytes");
    }

    /** The broker of this class would disconnect an upload that pauses for a second while the others wait. */
    @Test
    void concurrentRequestsOfOneConnectionTakeTurnsWhenTheyExceedTheMemory(@TempDir Path own) throws Exception {
        try (TestBroker patient = TestBroker.start(own, "limits.bytes-in-flight=16MiB", "limits.stall-time=600s")) {
            createTopic(patient, "sink");
            PublishRequest request = publish("sink", 1, 5 * MIB);
            var stub = ProduceServiceGrpc.newFutureStub(patient.channel());
            List<Future<PublishResponse>> calls = new ArrayList<>();
            for (int i = 0; i < 6; i++) {
                calls.add(stub.publish(request));
            }
            for (Future<PublishResponse> call : calls) {
                assertThat(call.get(60, TimeUnit.SECONDS).getResults(0).hasError())
                        .isFalse();
            }
            awaitReleasedMemory(patient);
        }
    }

    @Test
    void stalledUploadsGiveWayToOthers() throws Exception {
        List<Socket> stalled = new ArrayList<>();
        try {
            for (int i = 0; i < 2; i++) {
                stalled.add(http(head("ProduceService/Publish", 4 * MIB) + " ".repeat(4 * MIB - 1)));
            }
            assertThat(broker.produce()
                            .publish(publish("sink", 1, 7 * MIB))
                            .getResults(0)
                            .hasError())
                    .isFalse();
        } finally {
            for (Socket socket : stalled) {
                socket.close();
            }
        }
    }

    @Test
    void stalledHttpReadersOccupyNoThreadsAndLargeRecordsStillArrive() throws Exception {
        for (int i = 0; i < 3; i++) {
            var _ = broker.produce().publish(publish("backlog", 1, 3 * MIB));
        }
        String subscribe = "{\"topic\":\"backlog\",\"from\":{\"start\":true}}";
        List<Socket> stalled = new ArrayList<>();
        try {
            for (int i = 0; i < 12; i++) {
                stalled.add(http(head("FetchService/Subscribe", subscribe.length()) + subscribe));
            }
            await().atMost(PATIENCE).until(() -> hasBytes(stalled));
            try (Socket other = http(head("AdminService/ListTopics", 2) + "{}")) {
                assertThat(firstLine(other)).isEqualTo("HTTP/1.1 200 OK");
            }
        } finally {
            for (Socket socket : stalled) {
                socket.close();
            }
        }
        List<Integer> sizes = new ArrayList<>();
        broker.fetch()
                .subscribe(SubscribeRequest.newBuilder()
                        .setTopic("backlog")
                        .setFrom(StartPoint.newBuilder().setStart(true))
                        .setStopAtEnd(true)
                        .build())
                .forEachRemaining(response -> response.getRecordsList()
                        .forEach(record -> sizes.add(record.getValue().size())));
        assertThat(sizes).containsExactly(3 * MIB, 3 * MIB, 3 * MIB);
    }

    @Test
    void headersMayHoldALargeTokenButNotThousandsOfEntries() throws Exception {
        Metadata headers = new Metadata();
        headers.put(Metadata.Key.of("padding", Metadata.ASCII_STRING_MARSHALLER), "x".repeat(33 << 10));
        assertThat(broker.admin()
                        .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers))
                        .listTopics(ListTopicsRequest.getDefaultInstance())
                        .getTopicsCount())
                .isEqualTo(2);
        try (Socket large = http("GET /livez HTTP/1.1\r\nPadding: " + "x".repeat(33 << 10) + "\r\n\r\n");
                Socket many = http("GET /livez HTTP/1.1\r\n" + "a:b\r\n".repeat(300) + "\r\n")) {
            assertThat(firstLine(large)).isEqualTo("HTTP/1.1 200 OK");
            assertThat(firstLine(many)).isEqualTo("HTTP/1.1 400 Bad Request");
        }
    }

    @Test
    void aLargeChunkedBodyIsRead() throws Exception {
        String padding = " ".repeat(0x20000);
        try (Socket socket = http("POST /api/millrace.v1.AdminService/ListTopics HTTP/1.1\r\nHost: localhost\r\n"
                + "Content-Type: application/json\r\nTransfer-Encoding: chunked\r\n\r\n"
                + "20000\r\n" + padding + "\r\n2\r\n{}\r\n0\r\n\r\n")) {
            assertThat(firstLine(socket)).isEqualTo("HTTP/1.1 200 OK");
        }
    }

    @Seeds(4)
    void mutatedHttpRequestsGetAClientErrorOrAClosedConnection(long seed) throws Exception {
        String json = "{\"contains\":\"sink\",\"pageSize\":10}";
        byte[] valid = (head("AdminService/ListTopics", json.length()) + json).getBytes(US_ASCII);
        List<byte[]> words = Stream.of(
                        "\r\n",
                        "\r\n\r\n",
                        "%",
                        "\r\nTransfer-Encoding: chunked\r\n",
                        "\r\nExpect: 100-continue\r\n",
                        "-1",
                        "99999999999999999999")
                .map(word -> word.getBytes(US_ASCII))
                .toList();
        // These end a request that waits for more bytes: as its body, or as a second request that is malformed.
        byte[] filler = ("\r\n\r\n" + "\0".repeat(1_000) + "\r\n\r\n").getBytes(US_ASCII);
        SplittableRandom random = new SplittableRandom(seed);
        for (int i = 0; i < 50; i++) {
            try (Socket socket = http("")) {
                socket.getOutputStream().write(RandomRequests.mutate(valid, words, random));
                socket.getOutputStream().write(filler);
                socket.shutdownOutput();
                String answers = new String(socket.getInputStream().readAllBytes(), US_ASCII);
                assertThat(answers).matches("(?s)|HTTP/1.1 [124]\\d\\d .*").doesNotContain("HTTP/1.1 5");
            } catch (SocketException e) {
                // The broker has closed the connection before it had read everything.
            }
        }
        assertThat(broker.liveness()).startsWith("200");
    }

    @Test
    void withoutALoginOnlySmallRequestsAreParsed(@TempDir Path own) throws Exception {
        try (SecuredBroker secured = new SecuredBroker(own)) {
            LoginRequest login = LoginRequest.newBuilder()
                    .setUser("ann")
                    .setPassword("x".repeat(30_000))
                    .build();
            assertThat(failure(() -> AccessServiceGrpc.newBlockingStub(secured.channel)
                                    .login(login))
                            .getStatus()
                            .getCode())
                    .isEqualTo(Status.Code.RESOURCE_EXHAUSTED);

            String wide = "{\"user\":[" + "0,".repeat(500_000) + "0]}";
            var refusal = secured.send("/api/millrace.v1.AccessService/Login", wide);
            assertThat(refusal.statusCode()).isEqualTo(400);
            assertThat(refusal.body()).contains("Unauthenticated requests are limited to");
            assertThat(secured.send("/api/millrace.v1.AdminService/ListTopics", "not JSON")
                            .statusCode())
                    .isEqualTo(401);
            assertThat(secured.http(
                            "/api/millrace.v1.AdminService/ListTopics", secured.adminToken(), " ".repeat(MIB) + "{}"))
                    .isEqualTo(200);
        }
    }

    private static boolean hasBytes(List<Socket> sockets) throws IOException {
        for (Socket socket : sockets) {
            if (socket.getInputStream().available() > 0) {
                return true;
            }
        }
        return false;
    }

    private static String head(String method, int length) {
        return "POST /api/millrace.v1." + method + " HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\n"
                + "Content-Length: " + length + "\r\n\r\n";
    }

    private static Socket http(String request) throws IOException {
        Socket socket = new Socket();
        socket.setReceiveBufferSize(16 << 10);
        socket.setSoTimeout(20_000);
        socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), broker.broker.httpPort()));
        socket.getOutputStream().write(request.getBytes(US_ASCII));
        return socket;
    }

    private static String firstLine(Socket socket) throws IOException {
        return new BufferedReader(new InputStreamReader(socket.getInputStream(), US_ASCII)).readLine();
    }
}
