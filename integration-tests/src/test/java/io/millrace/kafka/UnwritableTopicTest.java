package io.millrace.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.broker.access.Caller;
import io.millrace.broker.core.Core;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.broker.metadata.routing.Partitions.Place;
import io.millrace.broker.produce.Appends;
import io.millrace.error.ErrorCode;
import io.millrace.error.FaultException;
import io.millrace.record.BatchBuilder;
import io.millrace.record.BatchFilter;
import io.millrace.record.BatchHeader;
import io.millrace.record.Compression;
import io.millrace.replication.state.NewBatch;
import io.millrace.replication.state.mirror.MirrorCommand.SetWriteMode;
import io.millrace.replication.state.mode.WriteMode;
import io.millrace.testing.FullStage;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** What clients see of partitions that they may not write. */
@Timeout(180)
@FullStage
class UnwritableTopicTest {
    private static final int MAX_BATCH_BYTES = 2 << 20;

    private static TestBroker broker;
    private static Core core;
    private static TransactionClients clients;

    @BeforeAll
    static void start(@TempDir Path directory) {
        broker = TestBroker.startWithKafka(directory, "limits.max-batch-bytes=" + MAX_BATCH_BYTES);
        core = broker.core();
        clients = new TransactionClients(broker.kafkaConfig());
    }

    @AfterAll
    static void stop() {
        broker.close();
    }

    private static long soon() {
        return System.nanoTime() + TimeUnit.SECONDS.toNanos(60);
    }

    @Test
    void aReadOnlyTopicRefusesProducersButEndsTheirTransactions() throws Exception {
        broker.createTopic("frozen", 1);
        try (var transactional = clients.producer("t");
                var producer =
                        new KafkaProducer<>(broker.kafkaConfig(), new StringSerializer(), new StringSerializer())) {
            TransactionClients.begin(transactional, "frozen", "before");
            core.topics().setReadOnly(Caller.BROKER, "frozen", true, soon());

            assertThatThrownBy(() -> producer.send(new ProducerRecord<>("frozen", "refused"))
                            .get())
                    .cause()
                    .isInstanceOf(PolicyViolationException.class)
                    .hasMessageContaining("read-only");
            transactional.commitTransaction();
            clients.awaitCommitted("frozen", "before");

            core.topics().setReadOnly(Caller.BROKER, "frozen", false, soon());
            producer.send(new ProducerRecord<>("frozen", "after")).get();
            assertThat(clients.committed("frozen")).containsExactly("before", "after");
        }
    }

    @Test
    void aProducerRetriesWhileOnlyTheShardHasYetToBecomeWritable() {
        Place place = mirrorInItsShard("promoting");

        assertFails(
                core.appends().append(new Appends.Received(place, batch(0, "v"), NewBatch.ANY_END), soon()),
                ErrorCode.TOPIC_NOT_READY);
    }

    @Test
    void consumersReadAMirrorAcrossHolesAndMarkersAndCannotTrimIt() {
        Place place = mirrorInItsShard("copy");
        ByteBuffer marker = BatchBuilder.marker(7, (short) 0, false, 1000);
        BatchHeader.writeOffsetAndEpoch(marker, 0, 520, 4);
        for (ByteBuffer batch : List.of(batch(500, "a"), batch(505, "b"), BatchFilter.gap(506, 519, 4), marker)) {
            core.appends()
                    .mirrored(place, batch, null, place.status().logEnd(), 1, soon())
                    .join();
        }

        assertThat(clients.committed("copy")).containsExactly("a", "b");
        try (Admin admin = Admin.create(broker.kafkaConfig())) {
            var trim = Map.of(new TopicPartition("copy", 0), RecordsToDelete.beforeOffset(505));
            assertThatThrownBy(() -> admin.deleteRecords(trim).all().get())
                    .hasCauseInstanceOf(PolicyViolationException.class);
        }
    }

    @Test
    void aLinkCannotAppendADamagedOrOversizedBatch() {
        Place place = mirrorInItsShard("checked");
        ByteBuffer damaged = batch(0, "v");
        damaged.put(damaged.limit() - 2, (byte) 'w');

        assertFails(core.appends().mirrored(place, damaged, null, 0, 1, soon()), ErrorCode.CORRUPT_BATCH);
        assertFails(
                core.appends().mirrored(place, batch(0, "v".repeat(MAX_BATCH_BYTES)), null, 0, 1, soon()),
                ErrorCode.BATCH_TOO_LARGE);
        assertThat(place.status().logEnd()).isZero();
    }

    /** The metadata says that the topic is writable, as it does during a promotion. */
    private static Place mirrorInItsShard(String topic) {
        broker.createTopic(topic, 1);
        Place place = core.partitions().place(Caller.BROKER, null, topic, 0);
        var command = new SetWriteMode(place.id().topic(), new TreeMap<>(Map.of(0, 1_000)), WriteMode.MIRROR, 1, false);
        place.shard().execute(command, soon()).join().orThrow(topic);
        return place;
    }

    private static ByteBuffer batch(long offset, String value) {
        BatchBuilder builder = new BatchBuilder(256);
        builder.append(1000, null, value.getBytes(StandardCharsets.UTF_8));
        ByteBuffer batch = builder.build(Compression.NONE);
        BatchHeader.writeOffsetAndEpoch(batch, 0, offset, 3);
        return batch;
    }

    private static void assertFails(CompletableFuture<?> append, ErrorCode code) {
        assertThatThrownBy(append::join)
                .cause()
                .isInstanceOfSatisfying(
                        FaultException.class, e -> assertThat(e.fault().code()).isEqualTo(code));
    }
}
