package io.millrace.it.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.millrace.client.ClientConfig;
import io.millrace.client.Consumer;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewTopic;
import io.millrace.client.Producer;
import io.millrace.client.ProducerRecord;
import io.millrace.it.cluster.ForkedCluster;
import io.millrace.it.cluster.MetricsPage;
import io.millrace.it.cluster.SmallDisk;
import io.millrace.testing.Nightly;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Disks fill up to the last byte under one, two and three brokers of a cluster. The brokers end, are started while the disks are full, and serve again when there is room: no replica counts as damaged, and none
 * is copied.
 */
@Nightly
@Timeout(900)
class FullClusterIT {
    private static final int BROKERS = 3;
    private static final long DISK_BYTES = 256L << 20;
    private static final int RECORDS = 100;

    /** For a broker that notices by itself: a checkpoint is made every 10 s. */
    private static final Duration UNTIL_HALTED = Duration.ofSeconds(20);

    private static final int HALTED = 70;

    @Test
    void brokersServeAgainWhenThereIsRoom(@TempDir Path directory) throws Exception {
        List<SmallDisk> disks = new ArrayList<>();
        try {
            for (int id = 1; id <= BROKERS; id++) {
                disks.add(SmallDisk.on(directory.resolve("broker-" + id).resolve("data"), DISK_BYTES));
            }
            try (ForkedCluster cluster = ForkedCluster.in(directory)
                            .brokers(BROKERS)
                            .settings(
                                    "storage.shards=2",
                                    "storage.segment-bytes=" + (8 << 20),
                                    "storage.disk-reserve=" + (32 << 20))
                            .start();
                    MillraceClient client = Millrace.connect(ClientConfig.builder()
                            .bootstrap(cluster.bootstrap())
                            .build())) {
                cluster.awaitHealthy();
                cluster.createTopic(NewTopic.of("kept", 4));
                for (int full = 1; full <= BROKERS; full++) {
                    publish(client);
                    fill(cluster, disks.subList(0, full));
                    double seconds = serveAgain(cluster, disks.subList(0, full));
                    System.out.printf(
                            "storage: %d full disk(s) of %d: all brokers served %.1f s after there was room%n",
                            full, BROKERS, seconds);
                    assertThat(count(client)).isEqualTo(full * RECORDS);
                }
            }
        } finally {
            disks.forEach(SmallDisk::close);
        }
    }

    /** Until the brokers have ended, by themselves or killed, and wait for room after a new start. */
    private static void fill(ForkedCluster cluster, List<SmallDisk> disks) {
        disks.forEach(SmallDisk::fill);
        for (int id = 1; id <= disks.size(); id++) {
            int broker = id;
            long deadline = System.nanoTime() + UNTIL_HALTED.toNanos();
            await().atMost(UNTIL_HALTED.multipliedBy(2))
                    .until(() -> !cluster.isAlive(broker) || System.nanoTime() > deadline);
            if (cluster.isAlive(broker)) {
                cluster.kill(broker);
            } else {
                assertThat(cluster.awaitEnd(broker, Duration.ofSeconds(1)))
                        .as(cluster.logTail(broker))
                        .isEqualTo(HALTED);
            }
            disks.get(id - 1).fill();
            cluster.restart(broker);
        }
        for (int id = 1; id <= disks.size(); id++) {
            int broker = id;
            await().atMost(Duration.ofSeconds(60))
                    .failFast("broker " + broker + " ended", () -> !cluster.isAlive(broker))
                    .until(() -> cluster.logTail(broker).contains("Startup continues when space is available"));
        }
    }

    private static double serveAgain(ForkedCluster cluster, List<SmallDisk> disks) throws IOException {
        disks.forEach(SmallDisk::free);
        long freed = System.nanoTime();
        cluster.awaitHealthy();
        double seconds = (System.nanoTime() - freed) / 1e9;
        cluster.awaitWhole();
        for (int id : cluster.ids()) {
            MetricsPage metrics = await().atMost(Duration.ofSeconds(60))
                    .ignoreExceptionsInstanceOf(UncheckedIOException.class)
                    .until(() -> cluster.metrics(id), Objects::nonNull);
            for (String figure : List.of(
                    "millrace_shard_quarantined", "millrace_refills_total", "millrace_copies_installed_total")) {
                assertThat(metrics.sum(figure))
                        .as("%s of broker %s: %s", figure, id, errors(cluster.log(id)))
                        .isZero();
            }
        }
        return seconds;
    }

    private static List<String> errors(Path log) throws IOException {
        try (Stream<String> lines = Files.lines(log)) {
            return lines.filter(line ->
                            line.contains(" ERROR ") || line.matches("(?i).*reopen(ing|ed)? (shard|the replica).*"))
                    .toList();
        }
    }

    private static void publish(MillraceClient client) throws Exception {
        try (Producer producer = client.newProducer()) {
            for (int i = 0; i < RECORDS; i++) {
                producer.send(ProducerRecord.of("kept", new byte[1000])).get(60, TimeUnit.SECONDS);
            }
        }
    }

    private static int count(MillraceClient client) {
        int count = 0;
        try (Consumer consumer = client.newConsumer()) {
            consumer.assign("kept");
            consumer.seekToStart(consumer.assignment());
            var ends = consumer.endOffsets(consumer.assignment());
            while (ends.entrySet().stream().anyMatch(end -> consumer.position(end.getKey()) < end.getValue())) {
                count += consumer.poll(Duration.ofMillis(100)).size();
            }
        }
        return count;
    }
}
