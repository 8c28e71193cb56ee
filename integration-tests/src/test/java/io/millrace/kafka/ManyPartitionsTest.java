package io.millrace.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.fixture.TestBroker;
import io.millrace.testing.FullStage;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.serialization.IntegerDeserializer;
import org.apache.kafka.common.serialization.IntegerSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Topics with 10,000 partitions together. */
@Timeout(180)
@FullStage
class ManyPartitionsTest {
    private static final int TOPICS = 4;
    private static final int PARTITIONS = 2_500;
    private static final int METADATA = 3;

    @TempDir
    static Path directory;

    private static TestBroker broker;

    @BeforeAll
    static void start() throws Exception {
        broker = TestBroker.startWithKafka(directory);
        try (Admin admin = Admin.create(broker.kafkaConfig())) {
            for (int topic = 0; topic < TOPICS; topic++) {
                admin.createTopics(List.of(new NewTopic("many-" + topic, PARTITIONS, (short) 1)))
                        .all()
                        .get();
            }
        }
    }

    @AfterAll
    static void stop() {
        broker.close();
    }

    /** The shortest of many times: other work of the machine makes single ones longer. */
    @Test
    void metadataOfAllTakesLessThan50Milliseconds() throws IOException {
        long shortest = Long.MAX_VALUE;
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), broker.kafkaPort())) {
            DataInputStream in = new DataInputStream(socket.getInputStream());
            for (int i = 0; i < 100; i++) {
                long begun = System.nanoTime();
                socket.getOutputStream().write(metadataRequest());
                byte[] response = in.readNBytes(in.readInt());
                shortest = Math.min(shortest, System.nanoTime() - begun);
                assertThat(response).hasSizeGreaterThan(TOPICS * PARTITIONS * 20);
            }
        }
        assertThat(Duration.ofNanos(shortest)).isLessThan(Duration.ofMillis(50));
    }

    /** Version 1, for all topics. */
    private static byte[] metadataRequest() {
        return ByteBuffer.allocate(18)
                .putInt(14)
                .putShort((short) METADATA)
                .putShort((short) 1)
                .putInt(7)
                .putShort((short) -1)
                .putInt(-1)
                .array();
    }

    @Test
    void aConsumerReadsThousandsOfPartitions() {
        String topic = "many-0";
        try (KafkaProducer<Integer, Integer> producer =
                new KafkaProducer<>(broker.kafkaConfig(), new IntegerSerializer(), new IntegerSerializer())) {
            for (int partition = 0; partition < PARTITIONS; partition++) {
                var _ = producer.send(new ProducerRecord<>(topic, partition, null, partition));
            }
        }
        Map<String, Object> config = new HashMap<>(broker.kafkaConfig());
        config.put("auto.offset.reset", "none");
        try (KafkaConsumer<Integer, Integer> consumer =
                new KafkaConsumer<>(config, new IntegerDeserializer(), new IntegerDeserializer())) {
            List<TopicPartition> all = IntStream.range(0, PARTITIONS)
                    .mapToObj(number -> new TopicPartition(topic, number))
                    .toList();
            consumer.assign(all);
            all.forEach(partition -> consumer.seek(partition, 0));
            Set<Integer> read = new HashSet<>();
            while (read.size() < PARTITIONS) {
                consumer.poll(Duration.ofMillis(200)).forEach(record -> read.add(record.value()));
            }
            assertThat(read).hasSize(PARTITIONS);
        }
    }

    /** One fetch reads 10,000 partitions. */
    @Test
    void partitionsBeyondTheLimitOfAFetchHaveTheirTurn() throws Exception {
        try (Admin admin = Admin.create(broker.kafkaConfig())) {
            admin.createTopics(List.of(new NewTopic("last", 1, (short) 1)))
                    .all()
                    .get();
        }
        FetchRequestData request = new FetchRequestData();
        IntStream.range(0, TOPICS).forEach(topic -> request.topics().add(fetched("many-" + topic, PARTITIONS)));
        request.topics().add(fetched("last", 1));

        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), broker.kafkaPort())) {
            long highWatermark = -1;
            for (int i = 0; i < 3 && highWatermark < 0; i++) {
                var response = (FetchResponseData) Requests.ask(socket, request.apiKey(), (short) 11, request);
                highWatermark =
                        response.responses().get(TOPICS).partitions().get(0).highWatermark();
            }
            assertThat(highWatermark).isZero();
        }
    }

    private static FetchRequestData.FetchTopic fetched(String topic, int partitions) {
        return new FetchRequestData.FetchTopic()
                .setTopic(topic)
                .setPartitions(IntStream.range(0, partitions)
                        .mapToObj(number -> new FetchRequestData.FetchPartition().setPartition(number))
                        .toList());
    }
}
