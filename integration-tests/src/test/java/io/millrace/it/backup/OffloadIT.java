package io.millrace.it.backup;

import static io.millrace.it.backup.BackupSteps.EVENTUALLY;
import static io.millrace.it.backup.BackupSteps.VALUE_BYTES;
import static org.assertj.core.api.Assertions.assertThat;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import io.millrace.broker.fixture.Reassigner;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.client.MillraceClient;
import io.millrace.client.PartitionDescription;
import io.millrace.client.QueueSettings;
import io.millrace.client.StartAt;
import io.millrace.it.backup.BackupSteps.Content;
import io.millrace.testing.Exclusive;
import io.millrace.testing.Nightly;
import io.millrace.testing.TestSize;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * One long partition and 200 short ones leave the disk, which has small segments, and all protocols read them. The test
 * runs alone, because blocks are loaded again if their reader lacks the CPU time to read them within seconds.
 */
@Nightly
@Exclusive
@Timeout(600)
class OffloadIT {
    private static final int RECORDS = TestSize.of(10_000, 30_000);

    @ParameterizedTest
    @EnumSource
    void recordsLeaveTheDiskAndStayReadable(TestStore.Kind kind, @TempDir Path directory) throws Exception {
        try (OffloadedBroker offloaded = new OffloadedBroker(
                kind,
                directory,
                "backup.interval=2s",
                "storage.segment-bytes=4MiB",
                "cluster.retained-bytes=1MiB",
                "kafka.port=0",
                "amqp.port=0",
                "amqp.management-port=-1")) {
            Content history = offloaded.offload("history", 1, RECORDS, 2_000_000);
            Content wide = offloaded.offload("wide", 200, RECORDS, 0);
            offloaded.awaitDiskUseBelow((history.bytes() + wide.bytes()) / 6);
            // This also postpones the periodic sample, whose reads would be counted below.
            assertThat(offloaded.client.admin().backups().verify().damage()).isEmpty();

            assertMoveLoadsNoRecord(offloaded);
            assertKafkaReads(offloaded.broker, history);
            assertAmqpReadsAfterRewind(offloaded.broker, offloaded.client, history);

            offloaded.store.latency(Duration.ofMillis(30));
            assertThat(BackupSteps.read(offloaded.client, "history")).isEqualTo(history);
            assertThat(offloaded.readAmplification("wide", wide)).isLessThanOrEqualTo(1.3);
        }
    }

    private static void assertMoveLoadsNoRecord(OffloadedBroker offloaded) {
        long before = offloaded.store.bytesRead();
        new Reassigner(offloaded.broker).move("wide", 0);
        long read = offloaded.store.bytesRead() - before;
        PartitionDescription moved =
                offloaded.client.admin().describeTopic("wide").partitions().get(0);
        assertThat(moved.offloadedBytes()).isEqualTo(moved.bytes());
        assertThat(read).isLessThan(VALUE_BYTES);
    }

    private static void assertKafkaReads(TestBroker broker, Content history) {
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
    }

    private static void assertAmqpReadsAfterRewind(TestBroker broker, MillraceClient client, Content history)
            throws Exception {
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
    }
}
