package io.millrace.testkit;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.millrace.client.ClientConfig;
import io.millrace.client.Header;
import io.millrace.client.InvalidRequestException;
import io.millrace.client.MillraceClient;
import io.millrace.client.PartitionDescription;
import io.millrace.client.PoisonException;
import io.millrace.client.Producer;
import io.millrace.client.ProducerRecord;
import io.millrace.client.QueueSettings;
import io.millrace.client.QueueWorker;
import io.millrace.client.Queues;
import io.millrace.client.Subscription;
import io.millrace.error.ErrorCode;
import io.millrace.error.FaultException;
import io.millrace.record.BatchBuilder;
import io.millrace.record.Compression;
import io.millrace.record.KeyHash;
import io.millrace.record.RecordHeader;
import io.millrace.testing.FullStage;
import io.millrace.v1.ExpectedEnd;
import io.millrace.v1.ProducePart;
import io.millrace.v1.PublishRecord;
import io.millrace.v1.PublishRequest;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** An acknowledged record is stored, and its reserved headers have their effect. */
@Timeout(60)
@FullStage
@ExtendWith(MillraceExtension.class)
class PublishedRecordsTest {
    private static final Map<String, String> WINDOW = Map.of("message.id.window.millis", "3600000");

    private Sandbox millrace;
    private MillraceClient client;
    private PlainCalls plain;
    private String topic;

    @BeforeEach
    void connect(Sandbox sandbox, MillraceClient connected) {
        millrace = sandbox;
        client = connected;
        plain = new PlainCalls(sandbox.bootstrap());
        topic = sandbox.topic("payments", 1);
    }

    @AfterEach
    void disconnect() {
        plain.close();
    }

    private static PublishRecord.Builder record(String value) {
        return PublishRecord.newBuilder()
                .setKey(ByteString.copyFromUtf8(value))
                .setValue(ByteString.copyFromUtf8(value));
    }

    private static PublishRecord.Builder record(String header, String value) {
        return record("v")
                .addHeaders(io.millrace.v1.RecordHeader.newBuilder()
                        .setKey(header)
                        .setValue(ByteString.copyFromUtf8(value)));
    }

    private PublishRequest.Builder request(PublishRecord.Builder record) {
        return PublishRequest.newBuilder().setTopic(topic).addRecords(record);
    }

    private List<Long> ends(String name) {
        return client.admin().describeTopic(name).partitions().stream()
                .map(PartitionDescription::logEnd)
                .toList();
    }

    private static void assertOutOfOrder(ThrowingCallable call) {
        assertThatThrownBy(call)
                .isInstanceOfSatisfying(
                        FaultException.class,
                        e -> assertThat(e.fault().code()).isEqualTo(ErrorCode.OUT_OF_ORDER_SEQUENCE));
    }

    @Test
    void onlyTheSameRecordsAreARetry() {
        plain.publish(request(record("90 cents")).setProducer("till"));

        assertOutOfOrder(() -> plain.publish(request(record("15 cents")).setProducer("till")));
        assertOutOfOrder(() -> plain.publish(request(record("15 cents"))
                .setProducer("till")
                .addExpectedEnds(ExpectedEnd.newBuilder().setOffset(1))));
        plain.publish(request(record("90 cents")).setProducer("till"));
        assertThat(ends(topic)).containsExactly(1L);
    }

    @Test
    void aRequestWhoseMessageIdWasADuplicateIsNoRetryOfAnother() {
        client.admin().alterTopicConfig(topic, WINDOW, List.of());
        plain.publish(request(record("millrace-message-id", "a")));
        plain.publish(request(record("millrace-message-id", "a")).setProducer("till"));

        assertOutOfOrder(
                () -> plain.publish(request(record("millrace-message-id", "b")).setProducer("till")));
    }

    /** The partition that has the earlier request must not make other records look like a retry with fewer partitions. */
    @Test
    void otherRecordsWithAnOldSequenceGoToThePartitionsOfTheirKeys() {
        topic = millrace.topic("wide", 6);
        plain.publish(request(record("first").setPartition(0)).setProducer("till"));
        String key = IntStream.iterate(0, i -> i + 1)
                .mapToObj(i -> "key " + i)
                .filter(one -> KeyHash.modulo(KeyHash.murmur2(one.getBytes(UTF_8)), 6) == 4)
                .findFirst()
                .orElseThrow();

        plain.publish(request(record(key)).setProducer("till"));

        assertThat(ends(topic)).containsExactly(1L, 0L, 0L, 0L, 1L, 0L);
    }

    @ParameterizedTest
    @CsvSource({
        "millrace-delay-millis, 3600000.0, whole number",
        "millrace-ttl-millis, 10s, whole number",
        "millrace-priority, 32, from 0 to 31",
        "millrace-message-id, '', must not be empty",
        "millrace-message-id, payment-17, message.id.window.millis"
    })
    void aHeaderThatWouldHaveNoEffectIsRefused(String name, String value, String advice) {
        ProducerRecord record = ProducerRecord.of(topic, new byte[1]).withHeaders(List.of(Header.of(name, value)));

        assertThatThrownBy(() -> plain.publish(request(record(name, value)))).hasMessageContainingAll(name, advice);
        assertThatThrownBy(() ->
                        plain.publish(request(record(name, value)).addExpectedEnds(ExpectedEnd.getDefaultInstance())))
                .hasMessageContainingAll(name, advice);
        try (Producer producer = client.newProducer()) {
            assertThatThrownBy(() -> producer.send(record).join()).hasMessageContainingAll(name, advice);
        }
        assertThatThrownBy(() -> client.transactions(millrace.name("till")).run(tx -> tx.send(record)))
                .isInstanceOf(InvalidRequestException.class)
                .hasMessageContainingAll(name, advice);
        assertThat(ends(topic)).containsExactly(0L);
    }

    @Test
    void aProducerAcceptsMessageIdsAsSoonAsTheTopicHasAWindow() {
        ProducerRecord record = ProducerRecord.of(topic, new byte[1]);
        try (Producer producer = client.newProducer()) {
            producer.send(record).join();
            millrace.connect(ClientConfig.of(millrace.bootstrap())).admin().alterTopicConfig(topic, WINDOW, List.of());

            assertThat(producer.send(record.withMessageId("a")).join().duplicate())
                    .isFalse();
            assertThat(producer.send(record.withMessageId("a")).join().duplicate())
                    .isTrue();
        }
    }

    @Test
    void aSubscriptionCopiesARecordWithAnIdToATopicWithoutAWindow() {
        client.admin().alterTopicConfig(topic, WINDOW, List.of());
        String dead = millrace.topic("dead", 1);
        plain.publish(request(record("millrace-message-id", "a")));

        try (Subscription _ = client.subscribe(topic)
                .group(millrace.name("billing"))
                .deadLettersTo(dead)
                .handle(record -> {
                    throw new PoisonException("cannot parse");
                })) {
            await().atMost(Jobs.SOON).until(() -> ends(dead).equals(List.of(1L)));
        }
    }

    @Test
    void aMessageWithAnInvalidHeaderInAnEncodedBatchIsDeadUntilItIsRedriven() {
        String queue = millrace.name("work");
        client.queues().create(queue, topic, true, QueueSettings.DEFAULT);
        BatchBuilder batch = new BatchBuilder(128);
        batch.append(1, null, new byte[1], List.of(new RecordHeader("millrace-delay-millis", "1h".getBytes(UTF_8))));
        plain.produce(
                ProducePart.newBuilder().setTopic(topic).setBatch(ByteString.copyFrom(batch.build(Compression.NONE))));
        AtomicInteger handled = new AtomicInteger();

        try (QueueWorker _ = client.work(queue).handle(message -> handled.incrementAndGet())) {
            await().atMost(Jobs.SOON)
                    .until(() -> !client.queues().dead(queue, 1).isEmpty());
            assertThat(handled).hasValue(0);
            assertThat(client.queues().dead(queue, 1).get(0).message().lastReason())
                    .contains("millrace-delay-millis must be");

            assertThat(client.queues().redrive(queue, Queues.Redrive.ALL)).isOne();
            Jobs.awaitDone(client, queue, 1);
        }
    }
}
