package io.millrace.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.millrace.broker.fixture.TestBroker;
import io.millrace.testing.FullStage;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.ObjectSerializationCache;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A client that requests records and reads no response: other clients are served all the same. */
@FullStage
class SlowConsumerTest {
    private static final String TOPIC = "large";
    private static final int RECORDS = 200;
    private static final int BYTES = 100_000;
    private static final short VERSION = 4;

    @Test
    @Timeout(120)
    void aClientThatReadsNothingDelaysNoOtherOne(@TempDir Path directory) throws Exception {
        try (TestBroker broker = TestBroker.startWithKafka(directory);
                Socket stalled = new Socket(InetAddress.getLoopbackAddress(), broker.kafkaPort())) {
            produce(broker);
            OutputStream out = stalled.getOutputStream();
            for (int number = 0; number < 3; number++) {
                out.write(fetch(number));
            }
            // The responses of the broker fill the socket's buffers.
            awaitHeldBytes(broker);
            long begun = System.nanoTime();
            assertThat(read(broker)).isEqualTo(RECORDS);
            produce(broker);
            assertThat(Duration.ofNanos(System.nanoTime() - begun))
                    .as("time for another consumer and a producer, far below the limit of 30 s for stalled clients")
                    .isLessThan(Duration.ofSeconds(20));
            assertThat(broker.metric("millrace_inflight_bytes{lane=\"read\"}"))
                    .as("the stalled response, still held")
                    .isPositive();
        }
    }

    private static void awaitHeldBytes(TestBroker broker) {
        await().atMost(Duration.ofSeconds(30)).until(() -> broker.metric("millrace_inflight_bytes{lane=\"read\"}") > 0);
    }

    private static void produce(TestBroker broker) {
        try (KafkaProducer<byte[], byte[]> producer =
                new KafkaProducer<>(broker.kafkaConfig(), new ByteArraySerializer(), new ByteArraySerializer())) {
            for (int i = 0; i < RECORDS; i++) {
                var _ = producer.send(new ProducerRecord<>(TOPIC, 0, null, new byte[BYTES]));
            }
        }
    }

    private static int read(TestBroker broker) {
        Map<String, Object> config = new HashMap<>(broker.kafkaConfig());
        config.put("auto.offset.reset", "none");
        TopicPartition partition = new TopicPartition(TOPIC, 0);
        try (KafkaConsumer<byte[], byte[]> consumer =
                new KafkaConsumer<>(config, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
            consumer.assign(List.of(partition));
            consumer.seek(partition, 0);
            List<Long> offsets = new ArrayList<>();
            while (offsets.size() < RECORDS) {
                consumer.poll(Duration.ofMillis(200)).forEach(record -> offsets.add(record.offset()));
            }
            return offsets.size();
        }
    }

    /** Returns a request for all records, as a frame. */
    private static byte[] fetch(int correlationId) {
        FetchRequestData request = new FetchRequestData()
                .setReplicaId(-1)
                .setMinBytes(1)
                .setMaxBytes(16 << 20)
                .setMaxWaitMs(100)
                .setTopics(List.of(new FetchTopic()
                        .setTopic(TOPIC)
                        .setPartitions(List.of(new FetchPartition()
                                .setPartition(0)
                                .setFetchOffset(0)
                                .setPartitionMaxBytes(16 << 20)))));
        RequestHeaderData header = new RequestHeaderData()
                .setRequestApiKey((short) 1)
                .setRequestApiVersion(VERSION)
                .setCorrelationId(correlationId)
                .setClientId("stalled");
        ObjectSerializationCache cache = new ObjectSerializationCache();
        int size = header.size(cache, (short) 1) + request.size(cache, VERSION);
        ByteBuffer frame = ByteBuffer.allocate(4 + size).putInt(size);
        ByteBufferAccessor writer = new ByteBufferAccessor(frame);
        header.write(writer, cache, (short) 1);
        request.write(writer, cache, VERSION);
        return frame.array();
    }
}
