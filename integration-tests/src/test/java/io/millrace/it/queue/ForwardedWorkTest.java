package io.millrace.it.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.stub.MetadataUtils;
import io.millrace.broker.fixture.TestCall;
import io.millrace.broker.fixture.TestCluster;
import io.millrace.testing.FullStage;
import io.millrace.v1.CreateQueueRequest;
import io.millrace.v1.QueueServiceGrpc;
import io.millrace.v1.WorkRequest;
import io.millrace.v1.WorkResponse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Workers reach the other brokers through broker 1. */
@FullStage
final class ForwardedWorkTest {
    private static final int MAX_CALLS = 4;
    private static final WorkRequest PING = WorkRequest.newBuilder()
            .setPing(WorkRequest.Ping.newBuilder().setNumber(7))
            .build();

    private static TestCluster cluster;

    @BeforeAll
    static void start(@TempDir Path directory) {
        cluster = TestCluster.start(directory, 3, "limits.max-calls-per-connection=" + MAX_CALLS);
        cluster.broker(1).createTopic("t", 6);
        QueueServiceGrpc.newBlockingStub(cluster.broker(1).channel())
                .createQueue(CreateQueueRequest.newBuilder()
                        .setQueue("q")
                        .setTopic("t")
                        .build());
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    private static TestCall<WorkRequest, WorkResponse> work(Channel channel, String broker) {
        Metadata headers = new Metadata();
        headers.put(Metadata.Key.of("millrace-forward", Metadata.ASCII_STRING_MARSHALLER), "true");
        headers.put(Metadata.Key.of("millrace-broker", Metadata.ASCII_STRING_MARSHALLER), broker);
        return new TestCall<>(QueueServiceGrpc.newStub(
                ClientInterceptors.intercept(channel, MetadataUtils.newAttachHeadersInterceptor(headers)))::work);
    }

    private static TestCall<WorkRequest, WorkResponse> work(String broker) {
        return work(cluster.broker(1).channel(), broker);
    }

    private static WorkRequest hello(String queue) {
        return WorkRequest.newBuilder()
                .setHello(WorkRequest.Hello.newBuilder().setQueue(queue))
                .build();
    }

    @Test
    void theNamedBrokerServesTheStream() {
        for (int broker : cluster.ids()) {
            try (var call = work(Integer.toString(broker))) {
                assertThat(call.send(hello("q")).getWelcome().getOtherIdsList())
                        .isEqualTo(cluster.ids().stream()
                                .filter(id -> id != broker)
                                .toList());
            }
        }
    }

    @Test
    void aRequestBeforeTheEndOfTheStreamIsAnswered() {
        TestCall<WorkRequest, WorkResponse> call = work("2");
        call.sendOnly(hello("q"));
        call.sendOnly(PING);
        call.close();

        List<WorkResponse> responses = new ArrayList<>();
        for (WorkResponse next = call.nextOrEnd(); next != null; next = call.nextOrEnd()) {
            responses.add(next);
        }
        assertThat(responses).anyMatch(response -> response.getPong().getNumber() == 7);
    }

    @Test
    void moreStreamsAreForwardedThanOneConnectionBetweenBrokersTakes() {
        List<ManagedChannel> channels = new ArrayList<>();
        try {
            for (int i = 0; i < 3 * MAX_CALLS; i++) {
                channels.add(Grpc.newChannelBuilder(
                                cluster.broker(1).channel().authority(), InsecureChannelCredentials.create())
                        .build());
                assertThat(work(channels.get(i), "2").send(hello("q")).hasWelcome())
                        .isTrue();
            }
        } finally {
            channels.forEach(ManagedChannel::shutdownNow);
        }
    }

    @Test
    void errorsNameTheirCause() {
        assertFailure("2", "missing", Status.Code.NOT_FOUND, "The queue does not exist");
        assertFailure("9", "q", Status.Code.UNAVAILABLE, "broker 9");
        assertFailure("two", "q", Status.Code.INVALID_ARGUMENT, "millrace-broker header must be a numeric broker ID");
    }

    private static void assertFailure(String broker, String queue, Status.Code code, String text) {
        try (var call = work(broker)) {
            call.sendOnly(hello(queue));
            assertThat(call.failure().getStatus().getCode()).isEqualTo(code);
            assertThat(call.failure()).hasMessageContaining(text);
        }
    }
}
