package io.millrace.it.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.millrace.broker.fixture.Failures;
import io.millrace.client.Admin;
import io.millrace.client.Consumer;
import io.millrace.client.MillraceClient;
import io.millrace.client.Producer;
import io.millrace.client.ProducerRecord;
import io.millrace.client.TopicPartition;
import io.millrace.client.admin.Backups;
import io.millrace.client.admin.Restore;
import io.millrace.it.cluster.ForkedBroker;
import io.millrace.it.cluster.MetricsPage;
import io.millrace.testing.TestSize;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongUnaryOperator;
import java.util.zip.CRC32C;
import org.awaitility.core.ConditionFactory;
import org.jspecify.annotations.Nullable;

/** Steps that the tests and measurements of backups share. */
public final class BackupSteps {
    public static final ConditionFactory EVENTUALLY = await().atMost(Duration.ofMinutes(TestSize.of(3, 10)))
            .pollInSameThread()
            .pollInterval(Duration.ofMillis(50));
    public static final int VALUE_BYTES = 10_000;

    private BackupSteps() {}

    /** The number of records and the sum of their checksums, which does not depend on their order. */
    public record Content(long records, long checksum) {
        static final Content NONE = new Content(0, 0);

        Content plus(byte @Nullable [] value) {
            CRC32C crc = new CRC32C();
            crc.update(Objects.requireNonNull(value));
            return new Content(records + 1, checksum + crc.getValue());
        }

        public long bytes() {
            return records * VALUE_BYTES;
        }
    }

    public static Backups awaitBackups(MillraceClient client) {
        Backups backups = client.admin().backups();
        EVENTUALLY
                .ignoreExceptionsMatching(Failures::isRetriable)
                .until(() -> backups.status().state() == Backups.State.ACTIVE);
        return backups;
    }

    public static void restore(Backups backups, Restore restore) {
        Restore.Progress end = backups.restore(restore, plan -> {}, progress -> {});
        assertThat(end.state()).as(end.error()).isEqualTo(Restore.State.DONE);
    }

    /** Writes records that do not compress, to the partitions in turn. */
    public static Content fill(MillraceClient client, String topic, int partitions, long records, int valueBytes) {
        return fill(client, topic, record -> record % partitions, records, valueBytes);
    }

    static Content fill(
            MillraceClient client, String topic, LongUnaryOperator partitionOf, long records, int valueBytes) {
        SplittableRandom random = new SplittableRandom(topic.hashCode());
        AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
        Content content = Content.NONE;
        try (Producer producer = client.newProducer()) {
            for (long i = 0; i < records; i++) {
                byte[] value = new byte[valueBytes];
                random.nextBytes(value);
                content = content.plus(value);
                producer.send(
                        ProducerRecord.of(topic, value).toPartition((int) partitionOf.applyAsLong(i)),
                        (written, error) -> failure.compareAndSet(null, error));
            }
            producer.flush();
        }
        assertThat(failure.get()).isNull();
        return content;
    }

    public static Content read(MillraceClient client, String topic) {
        return read(client, topic, Double.POSITIVE_INFINITY);
    }

    public static Content read(MillraceClient client, String topic, double megabytesPerSecond) {
        long start = System.nanoTime();
        AtomicReference<Content> content = new AtomicReference<>(Content.NONE);
        try (Consumer consumer = client.newConsumer()) {
            consumer.assign(topic);
            Map<TopicPartition, Long> ends = new HashMap<>(consumer.endOffsets(consumer.assignment()));
            EVENTUALLY.pollInterval(Duration.ofNanos(1)).until(() -> {
                double due = Objects.requireNonNull(content.get()).bytes() / 1e6 / megabytesPerSecond;
                LockSupport.parkNanos(start + (long) (due * 1e9) - System.nanoTime());
                consumer.poll(Duration.ofMillis(100))
                        .forEach(one -> content.updateAndGet(sum -> sum.plus(one.value())));
                ends.entrySet().removeIf(end -> consumer.position(end.getKey()) >= end.getValue());
                return ends.isEmpty();
            });
        }
        return Objects.requireNonNull(content.get());
    }

    /** Returns the number of PUT requests that a broker has sent to its store. */
    public static double puts(ForkedBroker broker) {
        return (double) requests(MetricsPage.of("127.0.0.1", broker.httpPort()), "put");
    }

    /** Returns the number of requests of one kind, such as {@code get}, that a broker has sent to its store. */
    public static long requests(MetricsPage metrics, String operation) {
        return metrics.values("millrace_object_store_requests_total").entrySet().stream()
                .filter(one -> one.getKey().contains('"' + operation + '"'))
                .mapToLong(one -> one.getValue().longValue())
                .sum();
    }

    public static long localBytes(Admin admin, String topic) {
        return admin.describeTopic(topic).partitions().stream()
                .mapToLong(one -> one.bytes() - one.offloadedBytes())
                .sum();
    }
}
