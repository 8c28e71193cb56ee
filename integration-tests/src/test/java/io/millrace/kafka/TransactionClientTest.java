package io.millrace.kafka;

import static io.millrace.kafka.TransactionClients.PATIENCE;
import static io.millrace.kafka.TransactionClients.begin;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.millrace.broker.fixture.TestBroker;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.QueueLimits;
import io.millrace.client.QueueSettings;
import io.millrace.testing.FullStage;
import io.millrace.v1.StartPoint;
import io.millrace.v1.SubscribeRequest;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListTransactionsOptions;
import org.apache.kafka.clients.admin.TransactionListing;
import org.apache.kafka.clients.admin.TransactionState;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InvalidRegularExpression;
import org.apache.kafka.common.errors.ProducerFencedException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Transactions of Kafka's Java client, which uses version 2 of the protocol, and what each kind of reader sees. */
@FullStage
class TransactionClientTest {
    private static TestBroker broker;
    private static TransactionClients clients;
    private static Admin admin;

    @BeforeAll
    static void start(@TempDir Path directory) {
        broker = TestBroker.startWithKafka(directory, "storage.shards=3");
        clients = new TransactionClients(broker.kafkaConfig());
        admin = Admin.create(broker.kafkaConfig());
    }

    @AfterAll
    static void stop() {
        admin.close();
        broker.close();
    }

    @Test
    void aConsumerSeesOnlyCommittedRecords() throws Exception {
        broker.createTopic("mixed", 3);
        try (var producer = clients.producer("mixed")) {
            begin(producer, "mixed", "x", "y", "z");
            producer.abortTransaction();
            begin(producer, "mixed", "a", "b", "c");
            producer.commitTransaction();
            begin(producer, "mixed", "open");
            assertThat(clients.committed("mixed")).containsExactlyInAnyOrder("a", "b", "c");

            TopicPartition first = new TopicPartition("mixed", 0);
            var described = admin.describeTransactions(List.of("mixed"))
                    .description("mixed")
                    .get();
            assertThat(described.state()).isEqualTo(TransactionState.ONGOING);
            assertThat(described.producerEpoch()).isEqualTo(2);
            assertThat(described.topicPartitions()).containsExactly(first);
            assertThat(admin.listTransactions(
                                    new ListTransactionsOptions().filterStates(List.of(TransactionState.ONGOING)))
                            .all()
                            .get())
                    .extracting(TransactionListing::transactionalId)
                    .contains("mixed");
            assertThat(admin.describeProducers(List.of(first))
                            .partitionResult(first)
                            .get()
                            .activeProducers()
                            .get(0)
                            .currentTransactionStartOffset())
                    .hasValue(4);

            admin.forceTerminateTransaction("mixed").result().get();
            assertThatThrownBy(producer::commitTransaction).isInstanceOf(ProducerFencedException.class);
            assertThat(clients.committed("mixed")).hasSize(3);
        }
    }

    @Test
    void theBrokerAbortsATransactionAfterItsTimeout() throws Exception {
        try (var slow = clients.producer("slow", 5_000);
                var other = clients.producer("other")) {
            begin(slow, "timeout", "late");
            begin(other, "timeout", "a");
            other.commitTransaction();
            clients.awaitCommitted("timeout", "a");
            assertThatThrownBy(slow::commitTransaction).isInstanceOf(ProducerFencedException.class);
        }
    }

    @Test
    void aTransactionEndsAlthoughItsTopicWasDeleted() throws Exception {
        try (var producer = clients.producer("deleted")) {
            begin(producer, "deleted", "a");
            admin.deleteTopics(List.of("deleted")).all().get();
            producer.commitTransaction();
            begin(producer, "kept", "b");
            producer.commitTransaction();
            clients.awaitCommitted("kept", "b");
        }
    }

    @Test
    void nativeReadersAndQueuesSeeOnlyCommittedRecords() throws Exception {
        List<String> worked = new CopyOnWriteArrayList<>();
        try (var producer = clients.producer("native");
                MillraceClient client = Millrace.connect("127.0.0.1:" + broker.grpcPort());
                var consumer = client.newConsumer()) {
            begin(producer, "native", "a");
            producer.commitTransaction();
            begin(producer, "native", "aborted");
            producer.abortTransaction();
            begin(producer, "native", "open");
            client.queues().create("work", "native", true, QueueSettings.DEFAULT);

            List<String> subscribed = new ArrayList<>();
            broker.fetch()
                    .subscribe(SubscribeRequest.newBuilder()
                            .setTopic("native")
                            .setFrom(StartPoint.newBuilder().setStart(true))
                            .setStopAtEnd(true)
                            .build())
                    .forEachRemaining(some -> some.getRecordsList()
                            .forEach(one -> subscribed.add(one.getValue().toStringUtf8())));
            assertThat(subscribed).containsExactly("a");

            consumer.assign("native");
            consumer.seekToStart(consumer.assignment());
            assertThat(consumer.endOffsets(consumer.assignment()).values()).containsExactly(4L);
            try (var _ = client.work("work")
                    .concurrency(1)
                    .handle(message ->
                            worked.add(new String(Objects.requireNonNull(message.value()), StandardCharsets.UTF_8)))) {
                await().atMost(PATIENCE).until(() -> worked.contains("a"));
                producer.abortTransaction();
                begin(producer, "native", "b");
                producer.commitTransaction();
                await().atMost(PATIENCE).until(() -> worked.contains("b"));
                await().atMost(PATIENCE)
                        .until(() -> client.queues()
                                        .describe("work")
                                        .partitions()
                                        .get(0)
                                        .pending()
                                == 0);
            }
            assertThat(worked).containsExactly("a", "b");
            List<Long> offsets = new ArrayList<>();
            await().atMost(PATIENCE).pollInSameThread().until(() -> {
                consumer.poll(Duration.ofMillis(50)).forEach(record -> offsets.add(record.offset()));
                return consumer.position(consumer.assignment().iterator().next()) == 8;
            });
            assertThat(offsets).containsExactly(0L, 6L);
        }
    }

    @Test
    void markersCountNeitherAsLagNorTowardsTheLengthOfAQueue() throws Exception {
        List<Long> worked = new CopyOnWriteArrayList<>();
        try (var producer = clients.producer("counted");
                MillraceClient client = Millrace.connect("127.0.0.1:" + broker.grpcPort())) {
            for (int i = 0; i < 5; i++) {
                begin(producer, "counted", "v");
                producer.commitTransaction();
            }
            clients.awaitCommitted("counted", "v", "v", "v", "v", "v");
            admin.alterConsumerGroupOffsets(
                            "counted", Map.of(new TopicPartition("counted", 0), new OffsetAndMetadata(9)))
                    .all()
                    .get();
            assertThat(client.admin().positions("counted", "counted").get(0).lag())
                    .hasValue(0);

            client.queues()
                    .create(
                            "limited",
                            "counted",
                            true,
                            QueueSettings.DEFAULT.withLimits(QueueLimits.NONE.withMaxMessages(3)));
            try (var _ = client.work("limited").concurrency(1).handle(message -> worked.add(message.offset()))) {
                await().atMost(PATIENCE).until(() -> worked.contains(8L));
            }
            assertThat(worked).containsExactly(4L, 6L, 8L);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"classic", "consumer"})
    void offsetsAreCommittedWithTheOutputAndOnlyByAMember(String protocol) throws Exception {
        TopicPartition input = new TopicPartition("in-" + protocol, 0);
        try (var producer = clients.producer(protocol)) {
            begin(producer, input.topic(), "a", "b");
            producer.commitTransaction();
            ConsumerGroupMetadata former;
            try (var consumer = clients.consumer(Map.of("group.id", protocol, "group.protocol", protocol))) {
                consumer.subscribe(List.of(input.topic()));
                await().atMost(PATIENCE).pollInSameThread().until(() -> {
                    ExactlyOnceExample.process(consumer, producer, "out-" + protocol);
                    return consumer.committed(Set.of(input)).get(input) != null;
                });
                former = consumer.groupMetadata();
            }
            clients.awaitCommitted("out-" + protocol, "A", "B");
            producer.beginTransaction();
            assertThatThrownBy(() -> producer.sendOffsetsToTransaction(Map.of(input, new OffsetAndMetadata(0)), former))
                    .isInstanceOf(CommitFailedException.class);
            producer.abortTransaction();
        }
    }

    @Test
    void theManualShowsTheExample() throws Exception {
        String page = Files.readString(Path.of("../docs/develop/exactly-once.md"));
        int start = page.indexOf("```java") + "```java".length();
        assertThat(Files.readString(Path.of("src/test/java/io/millrace/kafka/ExactlyOnceExample.java")))
                .containsIgnoringWhitespaces(page.substring(start, page.indexOf("```", start)));
    }

    @Test
    void anAdminFindsAndAbortsANativeTransaction() {
        broker.createTopic("blocked", 1);
        try (MillraceClient client = Millrace.connect("127.0.0.1:" + broker.grpcPort())) {
            assertThatThrownBy(() -> client.transactions("blocking").run(tx -> {
                        tx.send(io.millrace.client.ProducerRecord.of("blocked", null, new byte[1]));
                        tx.flush();
                        TransactionClients.abortOpen(admin, new TopicPartition("blocked", 0));
                    }))
                    .hasMessageContaining("aborted");
        }
        assertThat(clients.committed("blocked")).isEmpty();
    }

    @Test
    void aPatternMatchesWholeTransactionalIds() throws Exception {
        List.of("pay-1", "pay-1x", "repay-1").forEach(id -> clients.producer(id).close());
        ListTransactionsOptions options = new ListTransactionsOptions();
        assertThat(admin.listTransactions(options.filterOnTransactionalIdPattern("pay-\\d"))
                        .all()
                        .get())
                .extracting(TransactionListing::transactionalId)
                .containsExactly("pay-1");
        assertThatThrownBy(() -> admin.listTransactions(options.filterOnTransactionalIdPattern("("))
                        .all()
                        .get())
                .hasCauseInstanceOf(InvalidRegularExpression.class);
    }
}
