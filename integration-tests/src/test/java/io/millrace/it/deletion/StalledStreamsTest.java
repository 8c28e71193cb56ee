package io.millrace.it.deletion;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.BlockingClientCall;
import io.millrace.broker.fixture.ProduceCall;
import io.millrace.broker.fixture.Shared;
import io.millrace.broker.fixture.StalledFetches;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.broker.fixture.TestCluster;
import io.millrace.broker.fixture.UniqueName;
import io.millrace.broker.fixture.WireRecords;
import io.millrace.record.BatchBuilder;
import io.millrace.record.Compression;
import io.millrace.testing.FullStage;
import io.millrace.v1.EraseRecordsRequest;
import io.millrace.v1.EraseRecordsResponse;
import io.millrace.v1.FetchPart;
import io.millrace.v1.FetchRequest;
import io.millrace.v1.FetchServiceGrpc;
import io.millrace.v1.ReadRequest;
import io.millrace.v1.SubscribeResponse;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** What a broker has read for a client, and has not passed to the connection, does not outlast an erasure. */
@FullStage
final class StalledStreamsTest {
    private static final String ERASED = "the-erased-key";
    private static final int RECORDS = 2_000;

    private final List<ManagedChannel> channels = new ArrayList<>();
    private final Random random = new Random(1);

    @AfterEach
    void close() {
        channels.forEach(ManagedChannel::shutdownNow);
    }

    @Test
    void anErasedRecordDoesNotLeaveAStalledStream(@Shared TestCluster cluster, @UniqueName String topic)
            throws Exception {
        TestBroker leader = cluster.broker(cluster.leader(1, cluster.createTopic(1, topic, 1), 0));
        // The first answer has this batch, which expands to several times the largest send window.
        BatchBuilder expanding = new BatchBuilder(1 << 20);
        for (int i = 0; i < RECORDS; i++) {
            expanding.append(1, null, Arrays.copyOf(bytes(50), 10_000));
        }
        expanding.append(1, ERASED.getBytes(UTF_8), bytes(1));
        write(leader, topic, expanding.build(Compression.ZSTD));
        // The answer that is read ahead has this one.
        write(leader, topic, batch(ERASED, 500_000));
        ReadRequest.Builder request = ReadRequest.newBuilder();
        request.getBaseBuilder().setTopic(topic).setStopAtEnd(true);
        List<BlockingClientCall<?, SubscribeResponse>> streams = new ArrayList<>();
        List<List<Long>> offsets = new ArrayList<>();
        for (TestBroker broker : List.of(leader, cluster.broker(leader.id() % 3 + 1))) {
            var stream = FetchServiceGrpc.newBlockingV2Stub(narrowChannel(broker))
                    .withDeadlineAfter(Duration.ofMinutes(1))
                    .read(request.build());
            List<Long> read = new ArrayList<>();
            while (read.isEmpty()) {
                stream.read().getRecordsList().forEach(record -> read.add(record.getOffset()));
            }
            streams.add(stream);
            offsets.add(read);
        }

        erase(leader, topic);

        for (int i = 0; i < streams.size(); i++) {
            List<Long> read = offsets.get(i);
            while (streams.get(i).hasNext()) {
                streams.get(i).read().getRecordsList().forEach(record -> read.add(record.getOffset()));
            }
            assertThat(read).isEqualTo(LongStream.range(0, RECORDS).boxed().toList());
        }
    }

    @Test
    void anErasedRecordDoesNotLeaveAStalledFetch(@Shared TestCluster cluster, @UniqueName String topic) {
        TestBroker leader = cluster.broker(cluster.leader(1, cluster.createTopic(1, topic, 1), 0));
        write(leader, topic, batch("kept", 900_000));
        write(leader, topic, batch(ERASED, 900_000));
        StalledFetches stalled = new StalledFetches(
                FetchServiceGrpc.newStub(narrowChannel(leader)),
                answer -> !answer.getResults(0).getBatches().toStringUtf8().contains(ERASED));
        for (int offset = 0; offset < 2; offset++) {
            int answers = offset + 1;
            stalled.ask(FetchRequest.newBuilder()
                    .setMaxBytes(1)
                    .addParts(FetchPart.newBuilder().setTopic(topic).setOffset(offset))
                    .build());
            await().until(() -> leader.metric("millrace_inflight_bytes{lane=\"read\"}") > answers * 900_000);
        }

        erase(leader, topic);

        stalled.goOn();
        await().untilAsserted(() -> assertThat(stalled.answers).hasValue(2));
    }

    private ManagedChannel narrowChannel(TestBroker broker) {
        ManagedChannel channel = NettyChannelBuilder.forAddress("127.0.0.1", broker.port("grpc"))
                .flowControlWindow(64 << 10)
                .usePlaintext()
                .build();
        channels.add(channel);
        return channel;
    }

    private byte[] bytes(int count) {
        byte[] bytes = new byte[count];
        random.nextBytes(bytes);
        return bytes;
    }

    private ByteBuffer batch(String key, int valueBytes) {
        BatchBuilder builder = new BatchBuilder(1 << 20);
        builder.append(1, key.getBytes(UTF_8), bytes(valueBytes));
        return builder.build(Compression.NONE);
    }

    private static void write(TestBroker leader, String topic, ByteBuffer batch) {
        try (ProduceCall writer = new ProduceCall(leader)) {
            assertThat(writer.send(WireRecords.request(topic, 0, batch))
                            .getResults(0)
                            .hasError())
                    .isFalse();
        }
    }

    private static void erase(TestBroker broker, String topic) {
        EraseRecordsRequest request = EraseRecordsRequest.newBuilder()
                .setTopic(topic)
                .setKey(ByteString.copyFromUtf8(ERASED))
                .build();
        assertThat(broker.admin().withDeadlineAfter(Duration.ofMinutes(1)).eraseRecords(request))
                .toIterable()
                .anyMatch(EraseRecordsResponse::hasReceipt);
    }
}
