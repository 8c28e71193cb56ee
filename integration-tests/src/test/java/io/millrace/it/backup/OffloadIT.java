package io.millrace.it.backup;

import static io.millrace.it.backup.Acceptance.EVENTUALLY;
import static io.millrace.it.backup.Acceptance.VALUE_BYTES;
import static io.millrace.it.backup.Acceptance.print;
import static io.millrace.it.backup.Acceptance.scaled;
import static org.assertj.core.api.Assertions.assertThat;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import io.millrace.broker.fixture.Reassigner;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.client.Consumer;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewTopic;
import io.millrace.client.PartitionDescription;
import io.millrace.client.Producer;
import io.millrace.client.ProducerRecord;
import io.millrace.client.QueueSettings;
import io.millrace.client.StartAt;
import io.millrace.it.backup.Acceptance.Content;
import io.millrace.objects.fixture.FaultyStore;
import io.millrace.testing.DiskUse;
import io.millrace.time.Time;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

/** 5 GB in one partition, and 1 GB in 200 others, of which little stays on the broker's disk. See {@link Acceptance}. */
@EnabledIfSystemProperty(named = Acceptance.PROPERTY, matches = "[0-9]+")
@Timeout(3_600)
class OffloadIT {
    private static final Duration LATENCY = Duration.ofMillis(30);
    private static final int WIDE_PARTITIONS = 200;

    @TempDir
    static Path directory;

    private static Acceptance objects;
    private static TestBroker broker;
    private static FaultyStore store;
    private static MillraceClient client;
    private static Content history;
    private static Content wide;

    @BeforeAll
    static void fillAndOffload() throws IOException {
        objects = Acceptance.in(directory);
        store = new FaultyStore(objects.open());
        broker = TestBroker.start(
                directory.resolve("data"),
                Time.system(),
                any -> store,
                objects.settings(
                        "backup.interval=5s",
                        "cluster.retained-bytes=16MiB",
                        "storage.shards=2",
                        "kafka.port=0",
                        "amqp.port=0"));
        client = Millrace.connect("127.0.0.1:" + broker.broker.grpcPort());
        Acceptance.awaitBackups(client);
        long localBytes = scaled(200) * 1_000_000L;
        client.admin().createTopic(topic("history", 1, localBytes));
        client.admin().createTopic(topic("wide", WIDE_PARTITIONS, 0));
        history = Acceptance.fill(client, "history", 1, scaled(500_000), VALUE_BYTES);
        wide = Acceptance.fill(client, "wide", WIDE_PARTITIONS, scaled(100_000), VALUE_BYTES);
        EVENTUALLY.until(() -> localBytes("history") <= localBytes + (4 << 20) && localBytes("wide") == 0);
    }

    private static NewTopic topic(String name, int partitions, long localBytes) {
        return NewTopic.of(name, partitions).configuredBy(Map.of("local.retention.bytes", Long.toString(localBytes)));
    }

    private static long localBytes(String topic) {
        return client.admin().describeTopic(topic).partitions().stream()
                .mapToLong(one -> one.bytes() - one.offloadedBytes())
                .sum();
    }

    @AfterAll
    static void stop() {
        client.close();
        broker.close();
        objects.close();
    }

    @BeforeEach
    void removeLatency() {
        store.latency(Duration.ZERO);
    }

    @Test
    void littleStaysOnTheDisk() {
        long limit = Math.max(scaled(1_000), 100) * 1_000_000L;
        long used = EVENTUALLY
                .pollInterval(Duration.ofSeconds(1))
                .until(() -> DiskUse.of(directory.resolve("data"), file -> true), bytes -> bytes < limit);
        print(
                "%,d MB of records leave %,d MB on the disk",
                (history.bytes() + wide.bytes()) / 1_000_000, used / 1_000_000);
    }

    @Test
    void grpcReadsEqualBytes() {
        store.latency(LATENCY);
        long start = System.nanoTime();
        assertThat(Acceptance.read(client, "history")).isEqualTo(history);
        double rate = history.bytes() / 1e6 / Acceptance.secondsSince(start);
        print("gRPC reads equal bytes; one partition replays at %.0f MB/s with 30 ms for each request", rate);
    }

    @Test
    void twoHundredPartitionsLoadLittleMoreThanTheirBytes() {
        store.latency(LATENCY);
        long before = store.bytesRead();
        assertThat(Acceptance.read(client, "wide")).isEqualTo(wide);
        double ratio = (double) (store.bytesRead() - before) / wide.bytes();
        print("%d partitions at once load %.2f times their bytes", WIDE_PARTITIONS, ratio);
        assertThat(ratio).isLessThanOrEqualTo(1.3);
    }

    @Test
    void tailReadersContinueBesideAReplay() {
        client.admin().createTopic(NewTopic.of("tail", 1));
        store.latency(LATENCY);
        long warm = System.nanoTime() + Duration.ofSeconds(scaled(20)).toNanos();
        var unused = tailMillis(() -> System.nanoTime() - warm < 0);
        long end = System.nanoTime() + Duration.ofSeconds(scaled(30)).toNanos();
        double alone = tailMillis(() -> System.nanoTime() - end < 0);
        print(
                "p99 of a tail reader: %.1f ms alone, %.1f ms beside a replay at 60 MB/s, %.1f ms beside one at full speed",
                alone, tailMillisBesideReplay(60), tailMillisBesideReplay(Double.POSITIVE_INFINITY));
    }

    private static double tailMillisBesideReplay(double megabytesPerSecond) {
        CompletableFuture<Content> replay =
                CompletableFuture.supplyAsync(() -> Acceptance.read(client, "history", megabytesPerSecond));
        double millis = tailMillis(() -> !replay.isDone());
        assertThat(replay.join()).isEqualTo(history);
        return millis;
    }

    /** Returns the 99th percentile of the time from a send to its receipt. */
    private static double tailMillis(BooleanSupplier continues) {
        List<Double> times = new ArrayList<>();
        try (Producer producer = client.newProducer();
                Consumer consumer = client.newConsumer()) {
            consumer.assign("tail");
            consumer.seekToEnd(consumer.assignment());
            consumer.assignment().forEach(consumer::position);
            do {
                long start = System.nanoTime();
                var unused = producer.send(ProducerRecord.of("tail", new byte[100]));
                assertThat(consumer.poll(Duration.ofMinutes(1))).hasSize(1);
                times.add(Acceptance.secondsSince(start) * 1_000);
            } while (continues.getAsBoolean());
        }
        Collections.sort(times);
        return times.get(times.size() * 99 / 100);
    }

    @Test
    void kafkaReadsEqualBytes() {
        AtomicReference<Content> read = new AtomicReference<>(Content.NONE);
        try (KafkaConsumer<byte[], byte[]> consumer = new KafkaConsumer<>(
                Map.of("bootstrap.servers", "127.0.0.1:" + broker.port("kafka"), "auto.offset.reset", "earliest"),
                new ByteArrayDeserializer(),
                new ByteArrayDeserializer())) {
            consumer.assign(List.of(new TopicPartition("history", 0)));
            EVENTUALLY.pollInterval(Duration.ofNanos(1)).until(() -> {
                consumer.poll(Duration.ofMillis(100)).forEach(one -> read.updateAndGet(sum -> sum.plus(one.value())));
                return Objects.requireNonNull(read.get()).records() >= history.records();
            });
        }
        assertThat(read.get()).isEqualTo(history);
        print("Kafka reads equal bytes");
    }

    @Test
    void anAmqpRewindReadsEqualBytes() throws Exception {
        client.queues().create("replay", "history", false, QueueSettings.DEFAULT.withKeyed(false));
        client.queues().rewind("replay", StartAt.start());
        ConnectionFactory factory = new ConnectionFactory();
        factory.setHost("127.0.0.1");
        factory.setPort(broker.port("amqp"));
        AtomicReference<Content> read = new AtomicReference<>(Content.NONE);
        try (Connection connection = factory.newConnection()) {
            Channel channel = connection.createChannel();
            channel.basicQos(500);
            channel.basicConsume(
                    "replay",
                    false,
                    (tag, message) -> {
                        read.updateAndGet(sum -> sum.plus(message.getBody()));
                        channel.basicAck(message.getEnvelope().getDeliveryTag(), false);
                    },
                    tag -> {});
            EVENTUALLY.until(() -> Objects.requireNonNull(read.get()).records() >= history.records());
        }
        client.queues().delete("replay", true);
        assertThat(read.get()).isEqualTo(history);
        print("an AMQP consumer reads equal bytes after a rewind");
    }

    @Test
    void anOffloadedPartitionMovesWithoutAGet() {
        long before = store.bytesRead();
        new Reassigner(broker).move("wide", 0);
        long read = store.bytesRead() - before;
        PartitionDescription moved =
                client.admin().describeTopic("wide").partitions().get(0);
        print(
                "a partition with %,d offloaded bytes moved; %,d bytes were read from the store",
                moved.offloadedBytes(), read);
        assertThat(moved.offloadedBytes()).isEqualTo(moved.bytes());
        // A backup may read its manifests meanwhile, which are smaller than one record.
        assertThat(read).isLessThan(VALUE_BYTES);
    }
}
