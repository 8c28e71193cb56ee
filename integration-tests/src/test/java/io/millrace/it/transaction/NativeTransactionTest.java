package io.millrace.it.transaction;

import static io.millrace.broker.fixture.TextRecords.committed;
import static io.millrace.broker.fixture.TextRecords.record;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.millrace.broker.fixture.SecuredBroker;
import io.millrace.client.Consumer;
import io.millrace.client.ConsumerRecord;
import io.millrace.client.MillraceClient;
import io.millrace.client.MillraceException;
import io.millrace.client.NewTopic;
import io.millrace.client.ProducerRecord;
import io.millrace.client.QueueMessage;
import io.millrace.client.QueueSettings;
import io.millrace.client.QueueWorker;
import io.millrace.client.Replay;
import io.millrace.client.RetryAfterException;
import io.millrace.client.StartAt;
import io.millrace.client.TopicPartition;
import io.millrace.client.Transaction;
import io.millrace.client.TransactionAdmin;
import io.millrace.client.Transactions;
import io.millrace.error.Effect;
import io.millrace.error.ErrorCode;
import io.millrace.testing.FullStage;
import io.millrace.v1.AccessOperation;
import io.millrace.v1.AccessResourceKind;
import io.millrace.v1.CommitPart;
import io.millrace.v1.DescribeQueueRequest;
import io.millrace.v1.EndTransactionRequest;
import io.millrace.v1.InitTransactionsRequest;
import io.millrace.v1.QueueServiceGrpc;
import io.millrace.v1.TransactionAck;
import io.millrace.v1.TransactionProducer;
import io.millrace.v1.TransactionRecords;
import io.millrace.v1.TransactionServiceGrpc;
import io.millrace.v1.WriteTransactionRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Transactions of the Java client, on a broker with two shards and logins. */
@Timeout(120)
@FullStage
final class NativeTransactionTest {
    private static final Duration POLL = Duration.ofMillis(100);
    private static final Duration LONG = Duration.ofMinutes(10);
    private static final ConditionFactory SOON =
            await().atMost(Duration.ofSeconds(60)).pollInSameThread().pollInterval(Duration.ofMillis(10));
    private static final AtomicInteger NUMBERS = new AtomicInteger();

    @TempDir
    static Path directory;

    private static SecuredBroker secured;
    private static MillraceClient client;

    private final String id = "id" + NUMBERS.incrementAndGet();
    private final String in = id + "-in";
    private final String out = id + "-out";

    @BeforeAll
    static void start() throws IOException {
        secured = new SecuredBroker(directory, "storage.shards=2", "audit.file=audit.log");
        client = secured.admin();
    }

    @AfterAll
    static void stop() {
        secured.close();
    }

    @BeforeEach
    void createTopics() {
        client.admin().createTopic(NewTopic.of(in, 1));
        client.admin().createTopic(NewTopic.of(out, 2).configuredBy(Map.of("max.batch.bytes", "1000000")));
    }

    @Test
    void runsTheExamplesOfTheManual() throws IOException {
        String source =
                Files.readString(Path.of("src/test/java/io/millrace/it/transaction/NativeExactlyOnceExample.java"));
        String page = Files.readString(Path.of("../docs/develop/exactly-once.md"));
        assertThat(Pattern.compile("```java(.*?)```", Pattern.DOTALL)
                        .matcher(page)
                        .results()
                        .skip(1)
                        .map(block -> block.group(1)))
                .hasSize(2)
                .allSatisfy(block -> assertThat(source).containsIgnoringWhitespaces(block));
        List.of("invoices", "shipments", "archive")
                .forEach(name -> client.admin().createTopic(NewTopic.of(name, 2)));
        client.queues().create("orders", in, true, QueueSettings.DEFAULT);
        publish("a", "b", "c");
        try (QueueWorker worker = NativeExactlyOnceExample.bill(client);
                Consumer consumer = client.newConsumer()) {
            NativeExactlyOnceExample.archive(
                    client, consumer, () -> committed(client, "archive").size() < 3);
            assertThat(worker).isNotNull();
        }
        awaitValues("archive", "a", "b", "c");
        awaitValues("shipments", "a", "b", "c");
    }

    @Test
    void aLargeTransactionKeepsItsOrderAcrossRequestsAndBatches() {
        client.admin().createTopic(NewTopic.of(id, 1).configuredBy(Map.of("max.batch.bytes", "1024")));
        List<String> values = IntStream.range(0, 30_000)
                .mapToObj(i -> i + "x".repeat(i < 100 ? 500 : 0))
                .toList();
        client.transactions(id, LONG).run(tx -> values.forEach(one -> tx.send(record(id, one))));
        SOON.until(() -> committed(client, id).equals(values));
    }

    @Test
    void anArrayCanBeReusedAfterTheSend() {
        byte[] value = {'a'};
        client.transactions(id).run(tx -> {
            tx.send(ProducerRecord.of(out, value));
            value[0] = 'b';
            tx.send(ProducerRecord.of(out, value));
        });

        awaitValues(out, "a", "b");
    }

    @Test
    void aMemberBehindItsCommittedOffsetReleasesThePartition() {
        try (Consumer first = client.newConsumer();
                Consumer second = client.newConsumer()) {
            first.join(id, StartAt.start(), out);
            SOON.until(() -> first.poll(POLL).isEmpty() && first.assignment().size() == 2);
            first.pause(first.assignment());
            for (TopicPartition partition : first.assignment()) {
                ProducerRecord one = record(out, "a").toPartition(partition.partition());
                client.transactions(id).run(tx -> List.of(one, one).forEach(tx::send));
                first.commit(Map.of(partition, 2L));
                first.seek(partition, 1); // as after an unknown outcome
            }

            second.join(id, StartAt.start(), out);

            SOON.until(() -> {
                assertThat(first.poll(POLL)).isEmpty();
                assertThat(second.poll(POLL)).isEmpty();
                return second.assignment().size() == 1;
            });
        }
    }

    @Test
    void recordsWithoutAKeyReachEveryPartition() {
        client.transactions(id, LONG)
                .run(tx -> SOON.until(() -> {
                    tx.send(record(out, "a"));
                    tx.flush();
                    return client.transactionAdmin().describe(id).partitions().size() == 2;
                }));
    }

    @Test
    void aRefusedRecordAbortsEverythingWithItsOwnError() {
        client.admin().createTopic(NewTopic.of(id, 1).configuredBy(Map.of("message.id.window.millis", "60000")));
        Transactions transactions = client.transactions(id);
        Map.of(
                        ErrorCode.UNKNOWN_TOPIC,
                        record("absent", "b"),
                        ErrorCode.UNKNOWN_PARTITION,
                        record(out, "b").toPartition(2),
                        ErrorCode.INVALID_BATCH,
                        record(id, "b"),
                        ErrorCode.BATCH_TOO_LARGE,
                        ProducerRecord.of(out, new byte[3 << 20]),
                        ErrorCode.INVALID_REQUEST,
                        ProducerRecord.of(out, new byte[4 << 20]))
                .forEach((code, bad) -> refused(
                        code,
                        () -> transactions.run(tx -> {
                            tx.send(record(out, "a"));
                            tx.send(bad);
                            refused(code, tx::flush);
                        })));
        transactions.run(tx -> tx.send(record(out, "c")));
        awaitValues(out, "c");
    }

    @Test
    void aSuccessorAbortsItsPredecessorBeforeItWrites() {
        Transactions old = client.transactions(id, LONG);
        refused(
                ErrorCode.PRODUCER_FENCED,
                () -> old.run(tx -> {
                    tx.send(record(in, "old"));
                    tx.flush();
                    var _ = client.transactions(id);
                    publish("later");
                    awaitValues(in, "later");
                }));
        refused(ErrorCode.PRODUCER_FENCED, () -> old.run(tx -> {}));
    }

    @Test
    void aTimeoutIsReportedAsAnAbort() {
        refused(
                ErrorCode.TRANSACTION_ABORTED,
                () -> client.transactions(id, Duration.ofMillis(1)).run(tx -> {
                    tx.send(record(out, "a"));
                    tx.flush();
                    SOON.until(() ->
                            client.transactionAdmin().describe(id).transaction().state()
                                    == TransactionAdmin.State.COMPLETE_ABORT);
                }));
        awaitValues(out);
    }

    @Test
    void anOperatorsAbortIsAuditedAndTheProducerContinues() {
        Transactions transactions = client.transactions(id, LONG);
        refused(
                ErrorCode.TRANSACTION_ABORTED,
                () -> transactions.run(tx -> {
                    tx.send(record(out, "a"));
                    tx.flush();
                    assertThat(client.transactionAdmin().list(List.of(in)).transactions())
                            .isEmpty();
                    client.transactionAdmin().abort(id);
                }));
        transactions.run(tx -> tx.send(record(out, "b")));
        refused(
                ErrorCode.INVALID_TRANSACTION_STATE,
                () -> client.transactionAdmin().abort(id));
        awaitValues(out, "b");
        SOON.untilAsserted(() -> assertThat(Files.readString(directory.resolve("audit.log")))
                .contains("transaction/" + id + "\",\"outcome\":\"allowed\",\"detail\":\"abort"));
    }

    @Test
    void aNamespaceHidesItsTransactionsAndOutlivesThem() {
        client.namespaces().create(id);
        try (MillraceClient inside = secured.connect(id, "")) {
            inside.admin().createTopic(NewTopic.of(out, 1));
            inside.transactions(id, LONG).run(tx -> {
                tx.send(record(out, "a"));
                tx.flush();
                assertThat(client.transactionAdmin().list().transactions())
                        .noneMatch(one -> one.id().equals(id));
                assertThatThrownBy(() -> client.namespaces().delete(id)).hasMessageContaining("open transactions");
            });
        }
    }

    @Test
    void eachPartOfAWriteNeedsItsPermission() throws IOException {
        TransactionAck ack = firstAck();
        String token = secured.user(id);
        secured.allow(id, AccessOperation.ACCESS_WRITE, AccessResourceKind.ACCESS_TRANSACTION, id);
        secured.allow(id, AccessOperation.ACCESS_DESCRIBE, AccessResourceKind.ACCESS_TOPIC, in);
        secured.allow(id, AccessOperation.ACCESS_READ, AccessResourceKind.ACCESS_GROUP, id);
        secured.allow(id, AccessOperation.ACCESS_READ, AccessResourceKind.ACCESS_TOPIC, out);
        WriteTransactionRequest write = begin(id).build();
        for (WriteTransactionRequest.Builder one : List.of(
                write.toBuilder().addAcks(ack),
                write.toBuilder().addRecords(TransactionRecords.newBuilder().setTopic(out)),
                write.toBuilder()
                        .setGroup(id)
                        .addPositions(CommitPart.newBuilder().setTopic(in)),
                write.toBuilder()
                        .setGroup("other")
                        .addPositions(CommitPart.newBuilder().setTopic(out)))) {
            assertThatThrownBy(() -> stub(token).writeTransaction(one.build()))
                    .hasMessageStartingWith("PERMISSION_DENIED: Nothing was committed");
        }
    }

    @Test
    void theEndReturnsTheActualOutcome() {
        WriteTransactionRequest committing = begin(id).setCommit(true).build();
        TransactionProducer next = stub().writeTransaction(committing).getProducer();
        assertThat(end(committing, false)).isTrue();

        WriteTransactionRequest open =
                committing.toBuilder().setProducer(next).setCommit(false).build();
        var _ = stub().writeTransaction(open);
        assertThatThrownBy(() -> stub().writeTransaction(open.toBuilder()
                        .addAcks(TransactionAck.getDefaultInstance())
                        .build()))
                .hasMessageStartingWith("INVALID_ARGUMENT");
        assertThat(end(open, true)).isFalse();
    }

    @Test
    void anAbortReturnsTheConsumerOverAllItsPolls() {
        publish("a");
        Transactions transactions = client.transactions(id);
        try (Consumer consumer = client.newConsumer()) {
            consumer.join(id, StartAt.start(), in);
            assertThatThrownBy(() -> SOON.until(() -> transactions.run(consumer, POLL, (tx, records) -> {
                                copy(tx, records);
                                tx.flush();
                                publish("b");
                                SOON.until(() -> !consumer.poll(POLL).isEmpty());
                                throw new IllegalStateException("no luck");
                            })
                            > 0))
                    .hasMessage("no luck");
            assertThat(consumer.position(new TopicPartition(in, 0))).isZero();
        }
        assertThat(client.admin().positions(id, in).get(0).position()).isZero();
        awaitValues(out);
    }

    @Test
    void recordsThatWereAlreadyCommittedAreSkipped() {
        publish("a");
        TopicPartition partition = new TopicPartition(in, 0);
        Transactions transactions = client.transactions(id);
        try (Consumer consumer = client.newConsumer()) {
            consumer.replay(Replay.of(in).partitions(0).group(id).follow());
            SOON.until(() -> transactions.run(consumer, POLL, this::copy) > 0);
            consumer.seek(partition, 0); // as after an unknown outcome
            publish("b");
            SOON.until(() -> transactions.run(consumer, POLL, this::copy) > 0);

            publish("c");
            refused(
                    ErrorCode.FENCED,
                    () -> SOON.until(() -> transactions.run(consumer, POLL, (tx, records) -> {
                                copy(tx, records);
                                client.groups().claim(id, List.of(partition), StartAt.start());
                            })
                            > 0));
        }
        awaitValues(out, "a", "b");
    }

    @Test
    void aFencedWorkerStopsAndReturnsItsMessagesWithoutFailures() {
        client.queues().create(id, in, true, QueueSettings.DEFAULT.withMaxFailures(1));
        try (QueueWorker old = client.work(id).handleInTransaction(id, this::copyMessage)) {
            var _ = client.transactions(id + "-0");
            publish("a", "b", "c");
            refused(ErrorCode.PRODUCER_FENCED, () -> old.await(LONG));
        }
        try (QueueWorker successor = client.work(id).concurrency(2).handleInTransaction(id, this::copyMessage)) {
            awaitValues(out, "a", "b", "c");
            assertThat(successor).isNotNull();
        }
    }

    @Test
    void aFailingHandlerCountsAgainstItsMessage() {
        client.queues().create(id, in, true, QueueSettings.DEFAULT.withMaxFailures(1));
        publish("a");
        QueueWorker worker = client.work(id).handleInTransaction(id, (tx, message) -> tx.send(record("absent", "a")));
        SOON.until(() -> client.queues().dead(id, 1).size() == 1);
        worker.close();
    }

    @Test
    void aPendingAckKeepsItsLeaseUntilTheTransactionEnds() {
        TransactionAck ack = firstAck();
        publish("a");
        BlockingQueue<WriteTransactionRequest> open = new LinkedBlockingQueue<>();
        QueueWorker worker = client.work(id).handle(message -> {
            WriteTransactionRequest write = begin(id + "-" + message.attempt())
                    .addAcks(ack.toBuilder().setAttempt(message.attempt()))
                    .build();
            var _ = stub().writeTransaction(write);
            open.add(write);
            throw RetryAfterException.notYet("the transaction decides", Duration.ZERO);
        });
        WriteTransactionRequest first = SOON.until(open::poll, Objects::nonNull);
        SOON.until(() -> client.queues().describe(id).partitions().get(0).returned() == 1); // the release has arrived
        assertThatThrownBy(() -> stub().writeTransaction(
                                begin("other").addAllAcks(first.getAcksList()).build()))
                .hasMessageContaining("belongs to another transaction");
        assertThat(end(first, false)).isFalse();

        assertThat(end(SOON.until(open::poll, Objects::nonNull), true)).isTrue();
        SOON.until(() -> client.queues().describe(id).partitions().get(0).acked() == 1);
        worker.close();
    }

    @Test
    void anAckDoesNotReachARecreatedQueue() {
        TransactionAck ack = firstAck();
        client.queues().delete(id, true);
        client.queues().create(id, in, true, QueueSettings.DEFAULT);
        assertThatThrownBy(() -> stub().writeTransaction(begin(id).addAcks(ack).build()))
                .hasMessageContaining("queue that delivered the message was deleted");
    }

    /** Creates the queue. */
    private TransactionAck firstAck() {
        client.queues().create(id, in, true, QueueSettings.DEFAULT);
        var queue = SecuredBroker.with(secured.adminToken(), QueueServiceGrpc.newBlockingStub(secured.channel))
                .describeQueue(DescribeQueueRequest.newBuilder().setQueue(id).build())
                .getQueue();
        return TransactionAck.newBuilder()
                .setQueue(id)
                .setQueueId(queue.getId())
                .setAttempt(1)
                .build();
    }

    private static WriteTransactionRequest.Builder begin(String id) {
        return WriteTransactionRequest.newBuilder()
                .setTransactionalId(id)
                .setProducer(stub().initTransactions(InitTransactionsRequest.newBuilder()
                                .setTransactionalId(id)
                                .build())
                        .getProducer());
    }

    private static boolean end(WriteTransactionRequest write, boolean commits) {
        return stub().endTransaction(EndTransactionRequest.newBuilder()
                        .setTransactionalId(write.getTransactionalId())
                        .setProducer(write.getProducer())
                        .setCommit(commits)
                        .build())
                .getCommitted();
    }

    private static TransactionServiceGrpc.TransactionServiceBlockingStub stub() {
        return stub(secured.adminToken());
    }

    private static TransactionServiceGrpc.TransactionServiceBlockingStub stub(String token) {
        return SecuredBroker.with(token, TransactionServiceGrpc.newBlockingStub(secured.channel));
    }

    private void copy(Transaction tx, List<ConsumerRecord> records) {
        records.forEach(one -> tx.send(ProducerRecord.of(out, one.value())));
    }

    private void copyMessage(Transaction tx, QueueMessage message) {
        tx.send(ProducerRecord.of(out, message.value()));
    }

    private void publish(String... values) {
        client.transactions(in).run(tx -> Stream.of(values).forEach(one -> tx.send(record(in, one))));
    }

    private static void awaitValues(String topic, String... values) {
        SOON.untilAsserted(() -> assertThat(committed(client, topic)).containsExactlyInAnyOrder(values));
    }

    private static void refused(ErrorCode code, ThrowingCallable call) {
        assertThatThrownBy(call).isInstanceOfSatisfying(MillraceException.class, e -> {
            assertThat(e.code()).as(e.getMessage()).isEqualTo(code);
            assertThat(e.effect()).isEqualTo(Effect.NOT_WRITTEN);
        });
    }
}
