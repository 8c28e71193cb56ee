package io.millrace.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.millrace.broker.access.Caller;
import io.millrace.broker.admission.Admission;
import io.millrace.broker.admission.Grant;
import io.millrace.broker.admission.Lane;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.kafka.batch.KafkaRecords;
import io.millrace.record.BatchBuilder;
import io.millrace.record.Compression;
import io.millrace.testing.FullStage;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.protocol.ApiMessage;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Large, half-sent and unread requests of one client leave the others their memory. */
@FullStage
class RequestMemoryTest {
    private static final int MIB = 1 << 20;

    @TempDir
    static Path directory;

    private static TestBroker broker;
    private static Admission admission;

    private final List<Socket> sockets = new ArrayList<>();

    @BeforeAll
    static void start() throws Exception {
        broker = TestBroker.startWithKafka(
                directory, "limits.stall-time=20s", "limits.bytes-in-flight=51MiB", "kafka.max-request-bytes=64MiB");
        admission = broker.core().admission();
    }

    @AfterAll
    static void stop() {
        broker.close();
    }

    @AfterEach
    void allMemoryIsReleased() throws IOException {
        for (Socket socket : sockets) {
            socket.close();
        }
        await().atMost(Duration.ofSeconds(30))
                .untilAsserted(() -> assertThat(Lane.values())
                        .allSatisfy(
                                lane -> assertThat(admission.usedBytes(lane)).isZero()));
    }

    private Socket connect() throws IOException {
        Socket socket = new Socket(InetAddress.getLoopbackAddress(), broker.kafkaPort());
        socket.setSoTimeout(15_000);
        sockets.add(socket);
        return socket;
    }

    private ApiMessage call(int version, ApiMessage request) throws IOException {
        return Requests.ask(connect(), request.apiKey(), (short) version, request);
    }

    private String topic(String name, int partitions) throws Exception {
        String json = "{timeoutMs: 15000, topics: [{name: '" + name + "', replicationFactor: 1, numPartitions: "
                + partitions + "}]}";
        var response = (CreateTopicsResponseData) call(5, Requests.request((short) 19, json));
        assertThat(response.topics().find(name).errorCode()).isZero();
        return name;
    }

    /** Writes one record to each partition. */
    private void produce(String topic, int partitions, int bytes) throws IOException {
        BatchBuilder batch = new BatchBuilder(bytes + 100);
        batch.append(1, null, new byte[bytes]);
        ByteBuffer built = batch.build(Compression.NONE);
        ProduceRequestData request =
                new ProduceRequestData().setAcks((short) -1).setTimeoutMs(15_000);
        request.topicData()
                .add(new TopicProduceData()
                        .setName(topic)
                        .setPartitionData(IntStream.range(0, partitions)
                                .mapToObj(i -> new PartitionProduceData()
                                        .setIndex(i)
                                        .setRecords(KafkaRecords.of(built.duplicate())))
                                .toList()));
        var response = (ProduceResponseData) call(9, request);
        assertThat(response.responses().iterator().next().partitionResponses())
                .hasSize(partitions)
                .extracting(PartitionProduceResponse::errorCode)
                .containsOnly((short) 0);
    }

    private List<PartitionData> fetch(String topic, int partitions, int maxBytes) throws IOException {
        FetchRequestData request = new FetchRequestData()
                .setMaxBytes(maxBytes)
                .setTopics(List.of(new FetchTopic()
                        .setTopic(topic)
                        .setPartitions(IntStream.range(0, partitions)
                                .mapToObj(i ->
                                        new FetchPartition().setPartition(i).setPartitionMaxBytes(MIB))
                                .toList())));
        return ((FetchResponseData) call(12, request)).responses().get(0).partitions();
    }

    private static Grant occupy(Lane lane, long bytes) {
        return Objects.requireNonNull(admission.tryAdmit(Caller.BROKER, lane, bytes));
    }

    private static <T> FutureTask<T> started(Callable<T> work) {
        FutureTask<T> task = new FutureTask<>(work);
        new Thread(task).start();
        return task;
    }

    @Test
    void storesARequestThatIsLargerThanItsLane() throws Exception {
        produce(topic("large", 40), 40, 900_000);
        assertThat(admission.limitBytes(Lane.APPEND)).isLessThan(40 * 900_000);
    }

    @Test
    void announcedRequestsCostNothing() throws Exception {
        for (int i = 0; i < 20; i++) {
            connect()
                    .getOutputStream()
                    .write(ByteBuffer.allocate(100).putInt(16_000_000).array());
        }
        produce(topic("announced", 4), 4, 900_000);
        assertThat(admission.usedBytes(Lane.RECEIVE)).isZero();
    }

    @Test
    void aStalledRequestLosesItsMemoryToOneThatWaits() throws Exception {
        Socket stalled = connect();
        stalled.getOutputStream()
                .write(ByteBuffer.allocate(20 * MIB).putInt(21 * MIB).array());
        await().until(() -> admission.usedBytes(Lane.RECEIVE) == 20 * MIB - 4);
        long before = admission.disconnects();
        produce(topic("stalled", 4), 1, 900_000);
        assertThat(admission.disconnects()).as("for a request of another size").isEqualTo(before);
        produce("stalled", 4, 900_000);
        assertThat(stalled.getInputStream().read()).isEqualTo(-1);
    }

    @Test
    void aFetchGetsItsFirstBatchWhileSlowConsumersFillTheLane() throws Exception {
        produce(topic("beside", 2), 2, 500_000);
        try (Grant slow = occupy(Lane.READ, admission.limitBytes(Lane.READ))) {
            assertThat(fetch("beside", 2, 50 * MIB))
                    .extracting(data -> data.records().sizeInBytes() > 0)
                    .containsExactly(true, false);
            assertThat(slow.bytes()).isPositive();
        }
        assertThat(fetch("beside", 2, 50 * MIB)).allMatch(data -> data.records().sizeInBytes() > 0);
    }

    @Test
    void partitionsBeyondTheByteLimitHaveTheirWatermarksAndErrors() throws Exception {
        produce(topic("marks", 2), 2, 5_000);
        List<PartitionData> partitions = fetch("marks", 3, 1_000);
        assertThat(partitions).extracting(PartitionData::highWatermark).containsExactly(1L, 1L, -1L);
        assertThat(partitions.get(2).errorCode())
                .as("UNKNOWN_TOPIC_OR_PARTITION")
                .isEqualTo((short) 3);
    }

    @Test
    void aLongRequestWaitsForMemoryForItsParsedFormAndItsResponse() throws Exception {
        MetadataRequestData request = new MetadataRequestData()
                .setAllowAutoTopicCreation(false)
                .setTopics(IntStream.range(0, 3_000)
                        .mapToObj(i -> new MetadataRequestTopic().setName("absent-" + i))
                        .toList());
        Grant parsed = occupy(Lane.PARSED, 2 * MIB);
        List<Grant> more = new ArrayList<>();
        for (Lane lane : List.of(Lane.PARSED, Lane.READ)) {
            for (Grant grant; (grant = admission.tryAdmit(Caller.BROKER, lane, 40_000)) != null; ) {
                more.add(grant);
            }
        }
        FutureTask<ApiMessage> response = started(() -> call(9, request));
        await().until(() -> admission.waiting(Lane.PARSED) == 1);
        assertThat(((MetadataResponseData) call(9, new MetadataRequestData())).brokers())
                .as("a short request")
                .hasSize(1);
        parsed.close();
        await().until(() -> admission.waiting(Lane.READ) == 1);
        more.forEach(Grant::close);
        assertThat(((MetadataResponseData) response.get(30, TimeUnit.SECONDS)).topics())
                .hasSize(3_000);
    }

    @Test
    void answersThousandsOfPipelinedRequestsInOrder() throws Exception {
        int count = 5_000;
        ByteBuffer requests = ByteBuffer.allocate(14 * count);
        for (int i = 0; i < count; i++) {
            requests.putInt(10)
                    .putShort((short) 18)
                    .putShort((short) 0)
                    .putInt(i)
                    .putShort((short) -1);
        }
        Socket socket = connect();
        FutureTask<Boolean> sent = started(() -> {
            socket.getOutputStream().write(requests.array());
            return true;
        });
        DataInputStream in = new DataInputStream(socket.getInputStream());
        for (int i = 0; i < count; i++) {
            assertThat(ByteBuffer.wrap(in.readNBytes(in.readInt())).getInt()).isEqualTo(i);
        }
        assertThat(sent.get(30, TimeUnit.SECONDS)).isTrue();
    }
}
