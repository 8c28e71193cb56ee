package io.millrace.it.topic;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.Context;
import io.millrace.broker.fixture.Shared;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.broker.fixture.TestCluster;
import io.millrace.client.Consumer;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.StartAt;
import io.millrace.testing.FullStage;
import io.millrace.v1.AddPartitionsRequest;
import io.millrace.v1.CreateTopicRequest;
import io.millrace.v1.FetchServiceGrpc;
import io.millrace.v1.Placement;
import io.millrace.v1.ProduceServiceGrpc;
import io.millrace.v1.PublishRequest;
import io.millrace.v1.PublishResult;
import io.millrace.v1.StartPoint;
import io.millrace.v1.SubscribeRequest;
import io.millrace.v1.SubscribeResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Partitions are added to a topic of a cluster while clients use it. */
@FullStage
@Timeout(60)
final class AddedPartitionsTest {
    private TestCluster cluster;

    @BeforeEach
    void borrow(@Shared TestCluster shared) {
        cluster = shared;
    }

    private Channel broker(int id) {
        return cluster.broker(id).forwardingChannel();
    }

    private void growTo(String topic, int count) {
        var _ = cluster.broker(1)
                .admin()
                .addPartitions(AddPartitionsRequest.newBuilder()
                        .setName(topic)
                        .setCount(count)
                        .setAllowReordering(true)
                        .build());
    }

    private List<PublishResult> publish(int broker, PublishRequest.Builder request) {
        List<PublishResult> results = ProduceServiceGrpc.newBlockingStub(broker(broker))
                .publish(request.build())
                .getResultsList();
        assertThat(results).noneMatch(PublishResult::hasError);
        return results;
    }

    /** Writes one record to each partition of the range. */
    private void fill(String topic, int from, int to) {
        PublishRequest.Builder request = PublishRequest.newBuilder().setTopic(topic);
        IntStream.range(from, to).forEach(each -> request.addRecordsBuilder().setPartition(each));
        publish(1, request);
    }

    private static List<Integer> partitionsOfNext(Iterator<SubscribeResponse> stream, int count) {
        List<Integer> partitions = new ArrayList<>();
        while (partitions.size() < count) {
            stream.next().getRecordsList().forEach(record -> partitions.add(record.getPartition()));
        }
        return partitions;
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "growing-readers"})
    void subscribeReadsThemFromTheirStart(String group) throws Exception {
        String topic = "growing-plain" + group;
        cluster.createTopic(1, topic, 1);
        fill(topic, 0, 1);
        SubscribeRequest request = SubscribeRequest.newBuilder()
                .setTopic(topic)
                .setGroup(group)
                .setFrom(StartPoint.newBuilder().setStart(true))
                .build();
        try (Context.CancellableContext call = Context.current().withCancellation()) {
            Iterator<SubscribeResponse> stream =
                    call.call(() -> FetchServiceGrpc.newBlockingStub(broker(2)).subscribe(request));
            assertThat(partitionsOfNext(stream, 1)).containsExactly(0);
            growTo(topic, 5);
            fill(topic, 0, 5);
            assertThat(partitionsOfNext(stream, 5)).containsExactlyInAnyOrder(0, 1, 2, 3, 4);
        }
    }

    @Test
    void javaReadersFindThemDespiteTheirCache() {
        String topic = "growing-java";
        cluster.createTopic(1, topic, 1);
        fill(topic, 0, 1);
        Set<Integer> handled = ConcurrentHashMap.newKeySet();
        Set<Integer> polled = ConcurrentHashMap.newKeySet();
        try (MillraceClient client = connect(cluster.broker(2));
                MillraceClient other = connect(cluster.broker(3));
                Consumer member = other.newConsumer();
                Consumer replay = client.newConsumer()) {
            client.subscribe(topic).handle(record -> handled.add(record.partition()));
            member.join("growing-members", StartAt.start(), topic);
            awaitPolled(member, polled, 1);
            await().until(() -> handled.size() == 1);

            growTo(topic, 6);
            fill(topic, 1, 6);
            replay.assign(topic);
            assertThat(replay.assignment()).hasSize(6);
            awaitPolled(member, polled, 6);
            member.commit();
            await().atMost(Duration.ofSeconds(30)).until(() -> handled.size() == 6);
        }
    }

    private static MillraceClient connect(TestBroker broker) {
        return Millrace.connect("127.0.0.1:" + broker.port("grpc"));
    }

    private static void awaitPolled(Consumer consumer, Set<Integer> partitions, int count) {
        await().atMost(Duration.ofSeconds(30)).pollInSameThread().until(() -> {
            consumer.poll(Duration.ofMillis(100)).forEach(record -> partitions.add(record.partition()));
            return partitions.size() == count;
        });
    }

    @ParameterizedTest
    @CsvSource({"RANGES, true", "MODULO, true", "RANGES, false"})
    void aRetryOfPublishIsStoredOnce(Placement placement, boolean hasKeys) {
        String topic = "growing-" + placement + "-" + hasKeys;
        var _ = cluster.broker(1)
                .admin()
                .createTopic(CreateTopicRequest.newBuilder()
                        .setName(topic)
                        .setPartitions(2)
                        .setPlacement(placement)
                        .setExplicitPlacement(true)
                        .build());
        PublishRequest.Builder request =
                PublishRequest.newBuilder().setTopic(topic).setProducer("importer");
        for (int i = 0; i < 40; i++) {
            var record = request.addRecordsBuilder().setValue(ByteString.copyFromUtf8("value " + i));
            if (hasKeys) {
                record.setKey(ByteString.copyFromUtf8("key " + i));
            }
        }
        List<PublishResult> first = duplicates(publish(1, request.setSequence(2)));
        List<PublishResult> second = duplicates(publish(1, request.setSequence(3)));
        for (int broker : List.of(1, 2)) {
            growTo(topic, 3 + 2 * broker);
            assertThat(publish(broker, request.setSequence(2))).isEqualTo(first);
            assertThat(publish(broker, request.setSequence(3))).isEqualTo(second);
        }

        assertThat(publish(2, request.setSequence(4)))
                .as("the next request uses the new partitions")
                .noneMatch(PublishResult::getDuplicate)
                .anyMatch(result -> result.getPartition() >= 2);
    }

    private static List<PublishResult> duplicates(List<PublishResult> results) {
        return results.stream()
                .map(result -> result.toBuilder().setDuplicate(true).build())
                .toList();
    }
}
