package io.millrace.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.v1.ExpectedEnd;
import io.millrace.v1.PublishRequest;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(30)
class AtomicWriteTest {
    private static final TopicPartition ACCOUNT = new TopicPartition("accounts", 1);

    private static ProducerRecord record(String value) {
        return ProducerRecord.of("accounts", value.getBytes(StandardCharsets.UTF_8))
                .toPartition(1);
    }

    private static AtomicWrite write(MillraceClient client) {
        return client.newAtomicWrite().ifEndsAt(ACCOUNT, 7).add(record("a")).add(record("b"));
    }

    private static FakeBroker broker() {
        FakeBroker broker = new FakeBroker();
        broker.topic("accounts", 2, io.millrace.v1.Placement.RANGES);
        return broker;
    }

    @Test
    void sendsItAgainUnderItsNumberUntilItIsKnownWhatBecameOfIt() {
        try (FakeBroker broker = broker();
                MillraceClient client = Millrace.connect(broker.address())) {
            broker.publishFaults.add(Fault.unknown(ErrorCode.UNKNOWN_OUTCOME, "", "lost"));
            broker.publishFaults.add(Fault.of(ErrorCode.SHARD_UNAVAILABLE, "", "no leader"));
            List<RecordMetadata> stored = write(client).send();
            assertThat(stored).extracting(RecordMetadata::offset).containsExactly(0L, 1L);
            assertThat(stored).extracting(RecordMetadata::partition).containsOnly(1);
            assertThat(broker.published).hasSize(3).containsOnly(broker.published.get(0));
            PublishRequest first = broker.published.get(0);
            assertThat(first.getExpectedEndsList())
                    .containsExactly(ExpectedEnd.newBuilder()
                            .setPartition(1)
                            .setOffset(7)
                            .build());
            assertThat(first.getProducer()).isNotEmpty();

            write(client).send();
            PublishRequest next = broker.published.get(3);
            assertThat(next.getProducer()).isEqualTo(first.getProducer());
            assertThat(next.getSequence()).isEqualTo(first.getSequence() + 1);
        }
    }

    @Test
    void sendsTheTimestampAndDistinguishesEmptyFromNullHeaders() {
        try (FakeBroker broker = broker();
                MillraceClient client = Millrace.connect(broker.address())) {
            List<Header> headers = List.of(Header.of("empty", ""), new Header("null", null));

            client.newAtomicWrite()
                    .ifEndsAt(ACCOUNT, 0)
                    .add(record("a").atTime(42).withHeaders(headers))
                    .send();

            var sent = broker.published.get(0).getRecords(0);
            assertThat(sent.getTimestampMillis()).isEqualTo(42);
            assertThat(sent.getHeadersList()).map(header -> header.hasValue()).containsExactly(true, false);
        }
    }

    @Test
    void refusesANegativeOffsetAndTheOffsetsOfASecondConsumer() {
        try (FakeBroker broker = broker();
                MillraceClient client = Millrace.connect(broker.address());
                Consumer first = client.newConsumer();
                Consumer second = client.newConsumer()) {
            AtomicWrite write = client.newAtomicWrite().commit(first, List.of()).commit(first, List.of());

            assertThatThrownBy(() -> write.commit(second, List.of())).hasMessageContaining("only one consumer");
            assertThatThrownBy(() -> write.ifEndsAt(ACCOUNT, -1)).hasMessageContaining("0 or more");
        }
    }

    @Test
    void saysWhereThePartitionEnds() {
        try (FakeBroker broker = broker();
                MillraceClient client = Millrace.connect(broker.address())) {
            broker.publishFaults.add(
                    Fault.of(ErrorCode.EXPECTED_OFFSET_MISMATCH, "", "moved", new Fault.OffsetRange(0, 9, 0, 0)));
            assertThatThrownBy(() -> write(client).send())
                    .isInstanceOfSatisfying(
                            ConflictException.class, e -> assertThat(e.end()).isEqualTo(9));
            assertThat(broker.published).hasSize(1);
        }
    }

    /** It may still be under way: its name is for no other request. */
    @Test
    void leavesANameAloneWhoseRequestIsUndecided() {
        try (FakeBroker broker = broker();
                MillraceClient client = Millrace.connect(ClientConfig.of(broker.address()).toBuilder()
                        .requestTimeout(Duration.ofSeconds(4))
                        .build())) {
            await().ignoreExceptionsMatching(e -> e instanceof MillraceException failure && failure.isRetryable())
                    .untilAsserted(() -> write(client).send()); // connecting can exceed the timeout
            broker.published.clear();
            for (int i = 0; i < 100; i++) {
                broker.publishFaults.add(Fault.unknown(ErrorCode.UNKNOWN_OUTCOME, "", "lost"));
            }
            assertThatThrownBy(() -> write(client).send()).isInstanceOf(IndeterminateException.class);
            broker.publishFaults.clear();
            write(client).send();
            int count = broker.published.size();
            assertThat(broker.published.get(count - 1).getProducer())
                    .isNotEqualTo(broker.published.get(0).getProducer());
        }
    }

    @Test
    void refusesWhatIsNotOneWrite() {
        try (FakeBroker broker = broker();
                MillraceClient client = Millrace.connect(broker.address())) {
            assertThatThrownBy(() -> client.newAtomicWrite().add(record("a")).send())
                    .isInstanceOf(IllegalStateException.class);
            assertThatThrownBy(() -> write(client).add(ProducerRecord.of("others", new byte[0])))
                    .isInstanceOf(IllegalArgumentException.class);
        }
    }
}
