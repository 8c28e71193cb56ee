package io.millrace.it.queue;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import io.millrace.broker.fixture.PreferredLeaders;
import io.millrace.broker.fixture.Shared;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.broker.fixture.TestCall;
import io.millrace.broker.fixture.TestCluster;
import io.millrace.testing.FullStage;
import io.millrace.v1.BrowseQueueRequest;
import io.millrace.v1.BrowseQueueResponse;
import io.millrace.v1.CreateQueueRequest;
import io.millrace.v1.CreateTopicRequest;
import io.millrace.v1.DescribeQueueRequest;
import io.millrace.v1.ExplainQueueRequest;
import io.millrace.v1.PublishRecord;
import io.millrace.v1.PublishRequest;
import io.millrace.v1.QueueMessage;
import io.millrace.v1.QueueServiceGrpc;
import io.millrace.v1.QueueSettings;
import io.millrace.v1.TopicDescription;
import io.millrace.v1.WorkRequest;
import io.millrace.v1.WorkResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Large messages over gRPC: stalled and forwarded workers, browsing, and dead letters. */
@Timeout(180)
@FullStage
final class LargeQueueMessagesTest {
    private static final Duration PATIENCE = Duration.ofSeconds(60);

    private static QueueServiceGrpc.QueueServiceBlockingStub queues(TestBroker broker) {
        return QueueServiceGrpc.newBlockingStub(broker.channel());
    }

    private static TopicDescription create(TestBroker broker, String name, QueueSettings.Builder settings) {
        TopicDescription topic = broker.admin()
                .createTopic(CreateTopicRequest.newBuilder()
                        .setName(name)
                        .setPartitions(1)
                        .putConfig("max.batch.bytes", "16000000")
                        .build())
                .getTopic();
        var _ = queues(broker)
                .createQueue(CreateQueueRequest.newBuilder()
                        .setQueue(name)
                        .setTopic(name)
                        .setSettings(settings)
                        .build());
        return topic;
    }

    private static void publish(TestBroker broker, String topic, int count, int bytes) {
        PublishRecord.Builder record = PublishRecord.newBuilder().setValue(ByteString.copyFrom(new byte[bytes]));
        for (int i = 0; i < count; i++) {
            var _ = broker.produce()
                    .publish(PublishRequest.newBuilder()
                            .setTopic(topic)
                            .addRecords(record)
                            .build());
        }
    }

    private static List<WorkRequest> opening(String queue, int credit) {
        return List.of(
                WorkRequest.newBuilder()
                        .setHello(WorkRequest.Hello.newBuilder().setQueue(queue).setBound(true))
                        .build(),
                WorkRequest.newBuilder()
                        .setCredit(WorkRequest.Credit.newBuilder()
                                .setMessages(credit)
                                .setBytes(64 << 20))
                        .build());
    }

    private static List<Long> receive(QueueServiceGrpc.QueueServiceStub stub, String queue, int count) {
        List<Long> offsets = new ArrayList<>();
        try (TestCall<WorkRequest, WorkResponse> call = new TestCall<>(stub::work)) {
            opening(queue, count).forEach(call::sendOnly);
            while (offsets.size() < count) {
                WorkResponse next = call.next();
                assertThat(next.hasReserve()).isFalse();
                next.getDeliveries().getMessagesList().stream()
                        .map(QueueMessage::getOffset)
                        .forEach(offsets::add);
            }
        }
        return offsets;
    }

    @Test
    void aWorkerThatDoesNotReadGetsOneMessageAndLosesItsStreamToThoseWhoWait(@TempDir Path directory) {
        try (TestBroker broker = TestBroker.start(directory, "limits.stall-time=2s")) {
            create(broker, "videos", QueueSettings.newBuilder());
            publish(broker, "videos", 2, 15_000_000);
            ClientCall<WorkRequest, WorkResponse> stalled =
                    broker.channel().newCall(QueueServiceGrpc.getWorkMethod(), CallOptions.DEFAULT);
            stalled.start(new ClientCall.Listener<>() {}, new Metadata());
            opening("videos", 2).forEach(stalled::sendMessage);
            ExplainQueueRequest explain =
                    ExplainQueueRequest.newBuilder().setQueue("videos").build();
            await().atMost(PATIENCE)
                    .until(() -> queues(broker)
                                    .explainQueue(explain)
                                    .getPartitions(0)
                                    .getReason()
                            == io.millrace.v1.QueueReason.WORKERS_BUSY);
            assertThat(queues(broker).explainQueue(explain).getPartitions(0).getLeased())
                    .isOne();

            assertThat(receive(QueueServiceGrpc.newStub(broker.channel()), "videos", 2))
                    .containsExactlyInAnyOrder(0L, 1L);
            stalled.cancel("the test is over", null);
        }
    }

    @Test
    void deadMessagesAreBrowsedAndCopiedInPagesOfLimitedSize(@Shared TestBroker broker) {
        create(broker, "expires", QueueSettings.newBuilder().setTtlMillis(1));
        create(broker, "letters", QueueSettings.newBuilder());
        create(broker, "forwards", QueueSettings.newBuilder().setTtlMillis(1).setDeadLetterTopic("letters"));
        publish(broker, "expires", 5, 600_000);
        publish(broker, "forwards", 5, 600_000);
        DescribeQueueRequest describe =
                DescribeQueueRequest.newBuilder().setQueue("expires").build();
        await().atMost(PATIENCE)
                .until(() ->
                        queues(broker).describeQueue(describe).getPartitions(0).getExpired() == 5);

        BrowseQueueRequest.Builder browse = BrowseQueueRequest.newBuilder()
                .setQueue("expires")
                .setDead(true)
                .setWithContent(true);
        List<Integer> pages = new ArrayList<>();
        BrowseQueueResponse page;
        do {
            page = queues(broker).browseQueue(browse.build());
            assertThat(page.getSerializedSize()).isGreaterThan(page.getMessagesCount() * 600_000);
            pages.add(page.getMessagesCount());
            browse.setFromOffset(page.getNextOffset());
        } while (page.hasNextOffset());
        assertThat(pages).containsExactly(2, 2, 1);
        assertThat(receive(QueueServiceGrpc.newStub(broker.channel()), "letters", 5))
                .hasSize(5);
    }

    @Test
    void aForwardedWorkerGetsLargeAndSmallMessagesInOrder(@Shared TestCluster cluster) {
        TopicDescription topic = create(cluster.broker(1), "mixed", QueueSettings.newBuilder());
        PreferredLeaders.elect(cluster);
        int leader = cluster.leader(1, topic, 0);
        for (int bytes : List.of(10, 100_000, 10, 3_000_000)) {
            publish(cluster.broker(leader), "mixed", 2, bytes);
        }
        Metadata forward = new Metadata();
        forward.put(Metadata.Key.of("millrace-forward", Metadata.ASCII_STRING_MARSHALLER), "true");
        forward.put(Metadata.Key.of("millrace-broker", Metadata.ASCII_STRING_MARSHALLER), Integer.toString(leader));
        var stub = QueueServiceGrpc.newStub(cluster.broker(leader % 3 + 1).channel())
                .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(forward));

        assertThat(receive(stub, "mixed", 8)).isSorted();
    }
}
