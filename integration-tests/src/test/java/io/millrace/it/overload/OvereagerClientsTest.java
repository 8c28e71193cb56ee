package io.millrace.it.overload;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.millrace.broker.fixture.Failures;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.broker.fixture.TestCall;
import io.millrace.testing.FullStage;
import io.millrace.v1.AdminServiceGrpc;
import io.millrace.v1.CreateTopicRequest;
import io.millrace.v1.DescribeTopicRequest;
import io.millrace.v1.ErrorCode;
import io.millrace.v1.ErrorDetail;
import io.millrace.v1.GroupServiceGrpc;
import io.millrace.v1.JoinRequest;
import io.millrace.v1.JoinResponse;
import io.millrace.v1.ListTopicsRequest;
import io.millrace.v1.ListTopicsResponse;
import io.millrace.v1.TopicDescription;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Clients that ask for more than they take: the broker bounds what it keeps for them, and serves the others. */
@FullStage
class OvereagerClientsTest {
    private static final int TOPICS = 24;
    private static final int PARTITIONS = 1_000;

    @TempDir
    static Path directory;

    private static TestBroker broker;

    @BeforeAll
    static void start() {
        // A quarter of this is for answers: that of all partitions does not fit, those of a third of them do, twice.
        broker = TestBroker.start(
                directory, "limits.bytes-in-flight=8MiB", "limits.stall-time=1s", "limits.connections=40");
        for (int i = 0; i < TOPICS; i++) {
            broker.createTopic((i % 3 == 0 ? "wide-" : "other-") + (char) ('a' + i), PARTITIONS);
        }
        // The first probe loads the HTTP client, which must not count as the broker's response time.
        assertThat(broker.liveness()).startsWith("200");
    }

    @AfterAll
    static void stop() {
        broker.close();
    }

    private static void assertIsWell() {
        long before = System.nanoTime();
        assertThat(broker.liveness()).startsWith("200");
        assertThat(Duration.ofNanos(System.nanoTime() - before)).isLessThan(Duration.ofSeconds(5));
        assertThat(broker.admin()
                        .describeTopic(DescribeTopicRequest.newBuilder()
                                .setName("other-b")
                                .setMaxPartitions(1)
                                .build())
                        .getTopic()
                        .getPartitionCount())
                .isEqualTo(PARTITIONS);
    }

    @Test
    void aListComesInPagesWhereTheClientAsksForThem() {
        List<String> names = new ArrayList<>();
        ListTopicsResponse page;
        int pages = 0;
        do {
            page = broker.admin()
                    .listTopics(ListTopicsRequest.newBuilder()
                            .setPageSize(5_000)
                            .setAfter(names.isEmpty() ? "" : names.get(names.size() - 1))
                            .build());
            assertThat(page.getTopicsCount()).isBetween(1, 10);
            assertThat(page.getTotal()).isEqualTo(TOPICS);
            page.getTopicsList().stream().map(TopicDescription::getName).forEach(names::add);
            pages++;
        } while (page.getHasMore());
        assertThat(names).hasSize(TOPICS).doesNotHaveDuplicates().isSorted();
        assertThat(pages).isEqualTo(3);
    }

    /** A client that knows no pages would take a part for everything. */
    @Test
    void aListWithoutPagesIsWholeOrRefused() {
        ErrorDetail refusal = TestBroker.detail(catchThrowableOfType(
                StatusRuntimeException.class, () -> broker.admin().listTopics(ListTopicsRequest.getDefaultInstance())));
        assertThat(refusal.getCode()).isEqualTo(ErrorCode.INVALID_REQUEST);
        assertThat(refusal.getMessage()).contains("Upgrade to a client that uses pagination");
        assertThat(broker.admin()
                        .listTopics(ListTopicsRequest.newBuilder()
                                .setWithoutPartitions(true)
                                .build())
                        .getTopicsList())
                .hasSize(TOPICS);
    }

    @Test
    void answersThatNobodyTakesAreBounded() {
        ListTopicsRequest request =
                ListTopicsRequest.newBuilder().setContains("wide").build();
        ManagedChannel channel = NettyChannelBuilder.forAddress("127.0.0.1", broker.broker.grpcPort())
                .usePlaintext()
                .flowControlWindow(65_535)
                .build();
        Queue<Status> ended = new ConcurrentLinkedQueue<>();
        try {
            for (int i = 0; i < 100; i++) {
                ClientCall<ListTopicsRequest, ListTopicsResponse> call =
                        channel.newCall(AdminServiceGrpc.getListTopicsMethod(), CallOptions.DEFAULT);
                call.start(
                        new ClientCall.Listener<>() {
                            @Override
                            public void onClose(Status status, Metadata trailers) {
                                ended.add(status);
                            }
                        },
                        new Metadata());
                call.sendMessage(request);
                call.halfClose(); // and it requests no answer
            }
            Awaitility.await().atMost(Duration.ofSeconds(60)).until(() -> ended.size() >= 90);
            assertThat(ended).extracting(Status::getCode).contains(Status.Code.RESOURCE_EXHAUSTED);
            assertIsWell();
            // While the client is still there: what it does not take is given up for others.
            Awaitility.await()
                    .atMost(Duration.ofSeconds(60))
                    .ignoreExceptionsMatching(Failures::isRetriable)
                    .untilAsserted(
                            () -> assertThat(broker.admin().listTopics(request).getTopicsList())
                                    .hasSize(TOPICS / 3));
        } finally {
            channel.shutdownNow();
        }
        // The next test needs this memory, which the broker releases when it sees the end of the connection.
        Awaitility.await().pollDelay(Duration.ZERO).until(() -> broker.metric("millrace_grpc_answer_bytes") == 0);
    }

    @Test
    void connectionsHaveALimit() throws Exception {
        List<Socket> silent = new ArrayList<>();
        try {
            for (int i = 0; i < 60; i++) {
                silent.add(new Socket(InetAddress.getLoopbackAddress(), broker.broker.grpcPort()));
            }
            Socket last = silent.get(silent.size() - 1);
            last.setSoTimeout(20_000);
            assertThat(last.getInputStream().read()).as("closed").isEqualTo(-1);
            assertIsWell();
        } finally {
            for (Socket one : silent) {
                one.close();
            }
        }
        Awaitility.await()
                .atMost(Duration.ofSeconds(30))
                .until(() ->
                        broker.metrics().lines().anyMatch(line -> line.startsWith("millrace_grpc_connections 1.0")));
    }

    @Test
    void aLongErrorArrivesWhole() {
        ErrorDetail refusal = TestBroker.detail(catchThrowableOfType(
                StatusRuntimeException.class,
                () -> broker.admin()
                        .createTopic(CreateTopicRequest.newBuilder()
                                .setName("letters")
                                .putConfig("retention.millis", "x".repeat(200_000))
                                .build())));
        assertThat(refusal.getCode()).isEqualTo(ErrorCode.INVALID_CONFIG);
        assertThat(refusal.getMessage()).hasSizeLessThanOrEqualTo(1_000);
    }

    private static TestCall<JoinRequest, JoinResponse> join(JoinRequest.Hello.Builder hello) {
        TestCall<JoinRequest, JoinResponse> call = new TestCall<>(GroupServiceGrpc.newStub(broker.channel())::join);
        call.sendOnly(JoinRequest.newBuilder().setHello(hello).build());
        return call;
    }

    @Test
    void aMemberCannotForgeLines() {
        for (String forged : List.of("a\nb", "a\u001b[31mb", "a\u202eb", "a\u2028b")) {
            try (var call = join(JoinRequest.Hello.newBuilder()
                    .setGroup("readers")
                    .addTopics("other-b")
                    .setClientId(forged))) {
                assertThat(TestBroker.detail(call.failure()).getCode()).isEqualTo(ErrorCode.INVALID_REQUEST);
            }
        }
    }

    @Test
    void aMemberMayNameManyTopicsWithLongNames() {
        JoinRequest.Hello.Builder hello = JoinRequest.Hello.newBuilder().setGroup("many");
        for (int i = 0; i < 1_000; i++) {
            hello.addTopics("x".repeat(240) + i);
        }
        try (var call = join(hello)) {
            assertThat(call.next().hasWelcome()).isTrue();
        }
    }
}
