package io.millrace.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.millrace.record.Compression;
import io.millrace.record.LogRecord;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** What a producer does when its limits, its links, its credentials or the application's code are not as usual. */
@Timeout(60)
class ProducerRecoveryTest {
    private final FakeCluster cluster = new FakeCluster();

    @AfterEach
    void close() throws IOException {
        cluster.close();
    }

    /** Throws a checked exception undeclared, as code in Kotlin does. */
    @SuppressWarnings({"unchecked", "DoNotCallSuggester"})
    static <E extends Throwable> void raise(Throwable e) throws E {
        throw (E) e;
    }

    private static ProducerRecord record(int valueBytes) {
        return ProducerRecord.of("t", new byte[valueBytes]);
    }

    private static List<CompletableFuture<RecordMetadata>> send(Producer producer, int count, ProducerRecord record) {
        return IntStream.range(0, count).mapToObj(any -> producer.send(record)).toList();
    }

    /** Returns a producer that has written to every partition. */
    private Producer warm(MillraceClient client, ProducerConfig.Builder config) {
        Producer producer = client.newProducer(config.build());
        IntStream.range(0, cluster.partitions())
                .forEach(number -> producer.send(record(1).toPartition(number)).join());
        return producer;
    }

    @ParameterizedTest
    @EnumSource(names = {"NONE", "GZIP"})
    void splitsBatchesAboveTheTopicsLimitAndFailsOnlyTheRecordsAtFault(Compression compression) {
        cluster.create(1);
        cluster.state.maxBatchBytes = 10_000;
        cluster.state.validates = true;
        Producer producer = cluster.connect()
                .newProducer(ProducerConfig.builder().compression(compression).build());
        SplittableRandom random = new SplittableRandom(1);
        List<CompletableFuture<RecordMetadata>> sends = new ArrayList<>();
        for (int i = 0; i < 1_000; i++) {
            byte[] value = new byte[i == 300 ? 20_000 : 500];
            random.nextBytes(value);
            value[value.length - 1] = i == 700 ? FakeState.INVALID : 0;
            sends.add(producer.send(ProducerRecord.of("t", value).atTime(i)));
        }

        assertThatThrownBy(producer::flush).hasMessageContaining("2 records have failed");
        assertThatThrownBy(sends.get(300)::join).hasMessageContaining("BATCH_TOO_LARGE");
        assertThatThrownBy(sends.get(700)::join).hasMessageContaining("INVALID_RECORD");
        assertThat(cluster.records(0).stream().map(LogRecord::timestamp))
                .isEqualTo(LongStream.range(0, 1_000)
                        .filter(i -> i != 300 && i != 700)
                        .boxed()
                        .toList());
    }

    @Test
    void aBacklogCrossesALinkThatCarriesNoFullBatchInTime() {
        cluster.create(1);
        Producer producer = warm(cluster.connect(), ProducerConfig.builder().requestTimeout(Duration.ofMillis(200)));
        cluster.links.get(0).bytesPerSecond = 1_000_000;

        send(producer, 1_500, record(1_000)).forEach(CompletableFuture::join);

        assertThat(cluster.records(0)).hasSize(1_501);
    }

    @Test
    void findsBrokersThatHaveSwappedTheirAddresses() {
        cluster.create(2);
        Producer producer = warm(cluster.connect(), ProducerConfig.builder());
        cluster.swap(true);
        int before = cluster.brokers.get(1).produceRequests.get();
        CompletableFuture<RecordMetadata> send = producer.send(record(1).toPartition(0));
        await().until(() -> cluster.brokers.get(1).produceRequests.get() > before);

        cluster.swap(false);

        assertThat(send.join().offset()).isOne();
    }

    @Test
    void waitsForALateTokenAndFailsIfNoneComes(@TempDir Path directory) throws Exception {
        cluster.create(1);
        Path token = Files.writeString(directory.resolve("token"), "first");
        cluster.state.token = "first";
        MillraceClient client = cluster.connect(cluster.config().tokenFile(token));
        MillraceClient impatient =
                cluster.connect(cluster.config().tokenFile(token).requestTimeout(Duration.ofSeconds(1)));
        Producer producer = warm(client, ProducerConfig.builder());
        Producer failing = warm(impatient, ProducerConfig.builder());
        AtomicInteger handled = new AtomicInteger();
        Subscription subscription = client.subscribe("t").group("g").handle(record -> handled.incrementAndGet());
        await().until(() -> handled.get() == 2);

        cluster.state.token = "second";
        cluster.links.forEach(FakeLink::cut);
        cluster.links.forEach(FakeLink::heal);
        CompletableFuture<RecordMetadata> waiting = producer.send(record(1));
        assertThatThrownBy(() -> failing.send(record(1)).join()).hasMessageContaining("UNAUTHENTICATED");
        Files.writeString(token, "second");

        assertThat(waiting.join().offset()).isEqualTo(2);
        await().until(() -> handled.get() == 3);
        assertThat(subscription.await(Duration.ZERO)).isFalse();
    }

    @Test
    void recordsWithoutKeysMoveOnAfterEachFullBatch() {
        cluster.create(6);
        Producer producer = warm(cluster.connect(), ProducerConfig.builder().batchBytes(16 << 10));
        cluster.brokers.forEach(FakeBroker::freeze);
        send(producer, 6_000, record(100));
        cluster.brokers.forEach(FakeBroker::thaw);
        producer.flush();

        assertThat(IntStream.range(0, 6).mapToLong(cluster::logEnd)).allMatch(end -> end < 3_000);
    }

    @Test
    void producersBeginWithDifferentPartitions() {
        cluster.create(6);
        MillraceClient client = cluster.connect();
        List<Integer> firsts = new ArrayList<>();
        for (int i = 0; i < 30; i++) {
            try (Producer producer = client.newProducer()) {
                firsts.add(producer.send(record(1)).join().partition());
            }
        }
        assertThat(Set.copyOf(firsts)).hasSizeGreaterThan(2);
    }

    @Test
    void recordsWithoutKeysAvoidAnUnreachableBroker() {
        cluster.create(2);
        Producer producer = warm(cluster.connect(), ProducerConfig.builder());
        cluster.links.get(0).cut();
        CompletableFuture<RecordMetadata> stuck = producer.send(record(1).toPartition(0));

        await().until(() -> IntStream.range(0, 20)
                .allMatch(any -> producer.send(record(1))
                        .handle((stored, error) -> stored != null)
                        .completeOnTimeout(false, 1, TimeUnit.SECONDS)
                        .join()));
        assertThat(stuck).isNotDone();
    }

    @Test
    void writesToAPartitionThatWasAddedAfterTheLastLookup() {
        cluster.create(1);
        Producer producer = warm(cluster.connect(), ProducerConfig.builder());
        cluster.state.addPartition("t");

        assertThat(producer.send(record(1).toPartition(1)).join().partition()).isOne();
    }

    @Test
    void nothingThatCallbacksOrInterceptorsThrowStopsTheProducer() {
        cluster.create(1);
        AtomicInteger observed = new AtomicInteger();
        Interceptor counting = new Interceptor() {
            @Override
            public void onSent(ProducerRecord record, long nanos, @Nullable MillraceException error) {
                observed.incrementAndGet();
            }
        };
        Interceptor failing = new Interceptor() {
            @Override
            public void onSent(ProducerRecord record, long nanos, @Nullable MillraceException error) {
                throw new AssertionError("from an interceptor");
            }
        };
        Producer producer = cluster.connect(cluster.config(), counting, failing).newProducer();
        for (Throwable thrown : List.of(new IOException("checked"), new AssertionError("an error"))) {
            producer.send(record(1), (stored, error) -> ProducerRecoveryTest.<RuntimeException>raise(thrown));
            producer.flush();
        }

        assertThat(producer.send(record(1)).join().offset()).isEqualTo(2);
        assertThat(observed).hasValue(3);
    }

    @Test
    void aContinuationCannotWaitForItsOwnProducer() {
        cluster.create(1);
        Producer producer = warm(cluster.connect(), ProducerConfig.builder());
        cluster.brokers.get(0).freeze();
        CompletableFuture<Long> nested = producer.send(record(1))
                .thenApply(stored -> producer.send(record(1))
                        .thenApply(RecordMetadata::offset)
                        .join());
        cluster.brokers.get(0).thaw();

        await().until(nested::isDone);
        assertThatThrownBy(nested::join)
                .hasCauseInstanceOf(IllegalStateException.class)
                .hasMessageContaining("deadlock");
        assertThat(producer.send(record(1)).join().offset()).isEqualTo(3);
    }

    @Test
    void theBufferCountsFuturesAndWhatInterceptorsKeep() {
        cluster.create(1);
        ProducerConfig.Builder config =
                ProducerConfig.builder().bufferBytes(1 << 20).maxBlock(Duration.ZERO);
        Producer plain = warm(cluster.connect(), config);
        Producer intercepted = warm(cluster.connect(cluster.config(), new Interceptor() {}), config);
        cluster.brokers.get(0).freeze();

        assertThat(acceptedBy(plain)).isBetween(3_000, 8_000);
        assertThat(acceptedBy(intercepted)).isBetween(1_500, 4_000);
        cluster.brokers.get(0).thaw();
    }

    @Test
    void recordsThatFillTheBufferBeforeAnyBrokerRespondsShareBatches() {
        cluster.create(1);
        cluster.links.forEach(FakeLink::cut);
        Producer producer = cluster.connect()
                .newProducer(ProducerConfig.builder()
                        .bufferBytes(1 << 20)
                        .maxBlock(Duration.ZERO)
                        .build());
        int accepted = acceptedBy(producer);

        cluster.links.forEach(FakeLink::heal);
        producer.flush();
        assertThat(cluster.records(0)).hasSize(accepted);
        cluster.brokers
                .get(0)
                .with("t", 0, stored -> assertThat(stored.batchCount()).isLessThan(accepted / 10));
    }

    private static int acceptedBy(Producer producer) {
        int count = 0;
        try {
            for (; ; count++) {
                producer.send(record(20), (stored, error) -> {});
            }
        } catch (RetriableException full) {
            return count;
        }
    }

    @Test
    void aClientClosesEverythingOnAnInterruptedThread() throws InterruptedException {
        cluster.create(1);
        MillraceClient client = cluster.connect();
        Subscription subscription = client.subscribe("t").handle(record -> {});
        Producer producer = warm(client, ProducerConfig.builder());
        List<CompletableFuture<RecordMetadata>> sends = send(producer, 2_000, record(1_000));

        Thread.currentThread().interrupt();
        client.close();

        assertThat(Thread.interrupted()).isTrue();
        assertThat(sends).allSatisfy(send -> assertThat(send).isCompleted());
        assertThat(subscription.await(Duration.ofMillis(Long.MAX_VALUE))).isTrue();
        producer.close(Duration.ofMillis(Long.MAX_VALUE));
    }
}
