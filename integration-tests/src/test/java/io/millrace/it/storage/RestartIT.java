package io.millrace.it.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.millrace.client.Consumer;
import io.millrace.client.ConsumerRecord;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewTopic;
import io.millrace.client.Producer;
import io.millrace.client.ProducerRecord;
import io.millrace.client.TopicPartition;
import io.millrace.it.cluster.ForkedBroker;
import io.millrace.it.cluster.MetricsPage;
import io.millrace.testing.DiskUse;
import io.millrace.testing.Nightly;
import io.millrace.testing.Sampled;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * A broker with a thousand partitions is killed and restarted. Its recovery reads only what was written since the last
 * checkpoint of each shard, however much is stored.
 */
@Nightly
@Sampled
@Timeout(3600)
public class RestartIT {
    private static final int PARTITIONS = 1_000;

    /** Above what a shard can take in between two checkpoints, and far below all that is stored. */
    private static final long SCANNED_PART = 4;

    private static final Pattern SCANNED =
            Pattern.compile("/shards/(\\d+)/log: RecoveryReport\\[.*scannedBytes=(\\d+)");

    @Test
    void recoveryReadsWhatWasWrittenSinceTheLastCheckpoint(@TempDir Path directory) throws Exception {
        check(ForkedBroker.in(directory).with("--set", "storage.segment-bytes=8MiB"), 8_000, 8 << 10);
    }

    /** Runs the test with this much data, and prints how long each restart takes. */
    public static void check(ForkedBroker.Builder builder, long records, int valueBytes) throws IOException {
        ForkedBroker broker = builder.start();
        try {
            try (MillraceClient client = Millrace.connect(broker.bootstrap())) {
                client.admin().createTopic(NewTopic.of("much", PARTITIONS));
                write(client, records, valueBytes);
            }
            // What is written last is what a start must read.
            awaitCheckpoints(broker);
            try (MillraceClient client = Millrace.connect(broker.bootstrap())) {
                write(client, PARTITIONS, valueBytes);
            }
            broker.kill();
            broker = again(broker, "killed", records + PARTITIONS);
            assertThat(broker.stop()).isEqualTo(ForkedBroker.ENDED_BY_SIGTERM);
            broker = again(broker, "stopped", records + PARTITIONS + 1);
        } finally {
            broker.close();
        }
    }

    private static ForkedBroker again(ForkedBroker before, String how, long records) throws IOException {
        long begin = System.nanoTime();
        ForkedBroker broker = before.restart();
        long ready = millisSince(begin);
        try (MillraceClient client = Millrace.connect(broker.bootstrap());
                Producer producer = client.newProducer();
                Consumer consumer = client.newConsumer()) {
            TopicPartition first = new TopicPartition("much", 0);
            producer.send(ProducerRecord.of("much", value(0, Long.BYTES)), RestartIT::ignore);
            producer.flush();
            long taken = millisSince(begin);
            consumer.assign(List.of(first));
            consumer.seekToStart(List.of(first));
            List<ConsumerRecord> read = consumer.poll(Duration.ofSeconds(20));
            long served = millisSince(begin);
            assertThat(read).isNotEmpty();
            long all = client.admin().describeTopic("much").partitions().stream()
                    .mapToLong(each -> each.logEnd() - each.logStart())
                    .sum();
            assertThat(all).as("every record is there, and the one just taken").isEqualTo(records + 1);
            long scanned = scanned(broker.log());
            long stored = segmentBytes(broker.data());
            System.out.printf(
                    "figure: %-7s with %,d partitions and %.1f GB: ready after %d ms, a record taken after %d ms, one read after %d ms; %.1f MB of segment files scanned%n",
                    how, PARTITIONS, stored / 1e9, ready, taken, served, scanned / 1e6);
            assertThat(scanned).isLessThan(stored / SCANNED_PART);
            return broker;
        } catch (RuntimeException | AssertionError | IOException e) {
            broker.close();
            throw e;
        }
    }

    private static void ignore(@Nullable Object metadata, @Nullable Throwable error) {
        // The offsets tell.
    }

    private static void write(MillraceClient client, long records, int valueBytes) {
        AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
        long begin = System.nanoTime();
        try (Producer producer = client.newProducer()) {
            for (long i = 0; i < records; i++) {
                producer.send(
                        ProducerRecord.of("much", value(i, valueBytes)).toPartition((int) (i % PARTITIONS)),
                        (metadata, error) -> failure.compareAndSet(null, error));
            }
            producer.flush();
        }
        assertThat(failure.get()).isNull();
        System.out.printf(
                "restart: wrote %,d records of %d KiB in %d s%n",
                records, valueBytes >> 10, millisSince(begin) / 1_000);
    }

    /** Random, so that nothing makes less of it. */
    private static byte[] value(long number, int valueBytes) {
        byte[] value = new byte[valueBytes];
        new SplittableRandom(number).nextBytes(value);
        ByteBuffer.wrap(value).putLong(number);
        return value;
    }

    /** Until what every shard has applied is durable in its index. */
    private static void awaitCheckpoints(ForkedBroker broker) {
        await().atMost(Duration.ofSeconds(60))
                .pollInterval(Duration.ofMillis(250))
                .untilAsserted(() -> {
                    MetricsPage page = MetricsPage.of("127.0.0.1", broker.httpPort());
                    Map<String, Double> applied = page.values("millrace_shard_applied_index");
                    assertThat(applied).isNotEmpty();
                    assertThat(page.values("millrace_shard_durable_index")).isEqualTo(applied);
                });
    }

    /** Of the newest start: it wrote the last line of each shard. */
    private static long scanned(Path log) throws IOException {
        Map<String, Long> byShard = new HashMap<>();
        for (String line : Files.readAllLines(log)) {
            Matcher found = SCANNED.matcher(line);
            if (found.find()) {
                byShard.put(found.group(1), Long.parseLong(found.group(2)));
            }
        }
        assertThat(byShard).as("the log tells what was scanned").isNotEmpty();
        return byShard.values().stream().mapToLong(Long::longValue).sum();
    }

    private static long segmentBytes(Path data) {
        return DiskUse.of(data, file -> file.toString().endsWith(".seg"));
    }

    private static long millisSince(long begin) {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begin);
    }
}
