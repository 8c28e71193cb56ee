package io.millrace.bench.measure;

import static io.millrace.bench.measure.Figures.print;
import static io.millrace.bench.measure.Figures.scaled;
import static io.millrace.bench.measure.Figures.secondsSince;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.Consumer;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewTopic;
import io.millrace.client.Producer;
import io.millrace.client.ProducerRecord;
import io.millrace.it.backup.BackupSteps;
import io.millrace.it.backup.BackupSteps.Content;
import io.millrace.it.backup.OffloadedBroker;
import io.millrace.it.backup.TestStore;
import io.millrace.it.cluster.ForkedCluster;
import io.millrace.it.cluster.MetricsPage;
import io.millrace.it.cluster.ProcessCost;
import io.millrace.objects.fixture.FaultyStore;
import io.millrace.testing.Release;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Measures the cost of offloading records, and of reading them afterwards. */
@Timeout(3_600)
final class OffloadMeasurement {
    private static final String BACKLOG = "backlog";
    private static final int BACKLOG_PARTITIONS = 16;

    /** Offloads a backlog of 1 GB from a broker process to a new S3 server, once with each build. */
    @Test
    void comparesWithTheLastRelease(@TempDir Path released, @TempDir Path current) throws IOException {
        measureBuild("release " + Release.LATEST, Release.LATEST.lib(), released);
        measureBuild("this build", null, current);
    }

    private static void measureBuild(String build, @Nullable Path jars, Path directory) throws IOException {
        List<String> wrapper = new ArrayList<>(TestStore.withKeys());
        wrapper.add("MILLRACE_JVM_PROFILE=service");
        try (TestStore store = new TestStore(TestStore.Kind.S3, directory);
                ForkedCluster broker = ForkedCluster.in(directory)
                        .brokers(1)
                        .onLoopback()
                        .jars(jars)
                        .runUnder(1, wrapper)
                        .settings(store.settings("storage.shards=2", "backup.interval=1s", "kafka.port=-1"))
                        .start();
                MillraceClient client = Millrace.connect(broker.bootstrap())) {
            broker.awaitHealthy();
            BackupSteps.awaitBackups(client);
            broker.createTopic(NewTopic.of(BACKLOG, BACKLOG_PARTITIONS).configuredBy(Map.of("backup", "off")));
            Content backlog =
                    BackupSteps.fill(client, BACKLOG, BACKLOG_PARTITIONS, scaled(100_000), BackupSteps.VALUE_BYTES);
            measureOffloading(build, broker, backlog.bytes());
            assertThat(BackupSteps.read(client, BACKLOG)).isEqualTo(backlog);
        }
    }

    /** The time includes the upload, the broker's checks of the uploaded blocks, and their eviction. */
    private static void measureOffloading(String build, ForkedCluster broker, long bytes) {
        long idleHeap = ProcessCost.liveHeapBytes(broker.pid(1));
        MetricsPage before = broker.metrics(1);
        long start = System.nanoTime();
        broker.admin().alterTopicConfig(BACKLOG, Map.of("backup", "on", "local.retention.bytes", "0"), List.of());
        awaitLocalBytes(broker, bytes / 2);
        long busyHeap = ProcessCost.liveHeapBytes(broker.pid(1));
        awaitLocalBytes(broker, 0);
        double seconds = secondsSince(start);
        MetricsPage after = broker.metrics(1);

        print("%s: offloads %,d MB in %.1f s, at %.0f MB/s", build, bytes / 1_000_000, seconds, bytes / 1e6 / seconds);
        print(
                "%s: requests: %s",
                build,
                Stream.of("put", "get", "head", "list", "delete")
                        .map(kind ->
                                (BackupSteps.requests(after, kind) - BackupSteps.requests(before, kind)) + " " + kind)
                        .collect(Collectors.joining(", ")));
        print(
                "%s: live heap of %d MiB before, %d MiB halfway, %d MiB after",
                build, idleHeap >> 20, busyHeap >> 20, ProcessCost.liveHeapBytes(broker.pid(1)) >> 20);
    }

    private static void awaitLocalBytes(ForkedCluster broker, long limit) {
        BackupSteps.EVENTUALLY.until(() -> BackupSteps.localBytes(broker.admin(), BACKLOG), bytes -> bytes <= limit);
    }

    /** Offloads 1 GB that is already uploaded, with 100 ms added to each request. The time begins with the first read. */
    @Test
    void measuresOffloadingToASlowStore(@TempDir Path directory) throws IOException {
        try (OffloadedBroker broker = new OffloadedBroker(TestStore.Kind.DIRECTORY, directory, "backup.interval=1d")) {
            MillraceClient client = broker.client;
            client.admin().createTopic(NewTopic.of(BACKLOG, BACKLOG_PARTITIONS));
            Content backlog =
                    BackupSteps.fill(client, BACKLOG, BACKLOG_PARTITIONS, scaled(100_000), BackupSteps.VALUE_BYTES);
            client.admin().backups().create();
            broker.store.latency(Duration.ofMillis(100));
            long reads = broker.store.requests(FaultyStore.Operation.GET);
            client.admin().alterTopicConfig(BACKLOG, Map.of("local.retention.bytes", "0"), List.of());
            var soon = BackupSteps.EVENTUALLY.pollInterval(Duration.ofMillis(20));
            soon.until(() -> broker.store.requests(FaultyStore.Operation.GET) > reads);
            long start = System.nanoTime();
            soon.until(() -> BackupSteps.localBytes(client.admin(), BACKLOG) == 0);
            print(
                    "at 100 ms for each request, a heap of %d MiB offloads %.0f MB/s",
                    Runtime.getRuntime().maxMemory() >> 20, backlog.bytes() / 1e6 / secondsSince(start));
            broker.store.latency(Duration.ZERO);
            assertThat(BackupSteps.read(client, BACKLOG)).isEqualTo(backlog);
        }
    }

    /** Offloads 5 GB in one partition and 1 GB in 200 others, and replays them with 30 ms added to each request. */
    @ParameterizedTest
    @EnumSource
    void measuresDiskUseAndReplays(TestStore.Kind kind, @TempDir Path directory) throws IOException {
        try (OffloadedBroker broker =
                new OffloadedBroker(kind, directory, "backup.interval=5s", "cluster.retained-bytes=16MiB")) {
            Content history = broker.offload("history", 1, scaled(500_000), scaled(200) * 1_000_000L);
            Content wide = broker.offload("wide", 200, scaled(100_000), 0);
            long used = broker.awaitDiskUseBelow(Math.max(scaled(1_000), 100) * 1_000_000L);
            print(
                    "%s: %,d MB of records leave %,d MB on the disk",
                    kind, (history.bytes() + wide.bytes()) / 1_000_000, used / 1_000_000);

            broker.store.latency(Duration.ofMillis(30));
            long start = System.nanoTime();
            assertThat(BackupSteps.read(broker.client, "history")).isEqualTo(history);
            print("one partition replays at %.0f MB/s", history.bytes() / 1e6 / secondsSince(start));
            double amplification = broker.readAmplification("wide", wide);
            print("200 partitions at once load %.2f times their bytes", amplification);
            measureTailReader(broker.client, history);
            assertThat(amplification).isLessThanOrEqualTo(1.3);
        }
    }

    private static void measureTailReader(MillraceClient client, Content history) {
        client.admin().createTopic(NewTopic.of("tail", 1));
        long warm = System.nanoTime() + Duration.ofSeconds(scaled(20)).toNanos();
        var unused = tailMillis(client, () -> System.nanoTime() - warm < 0);
        long end = System.nanoTime() + Duration.ofSeconds(scaled(30)).toNanos();
        double alone = tailMillis(client, () -> System.nanoTime() - end < 0);
        print(
                "p99 of a tail reader: %.1f ms alone, %.1f ms beside a replay at 60 MB/s, %.1f ms beside one at full speed",
                alone,
                tailMillisBesideReplay(client, history, 60),
                tailMillisBesideReplay(client, history, Double.POSITIVE_INFINITY));
    }

    private static double tailMillisBesideReplay(MillraceClient client, Content history, double megabytesPerSecond) {
        CompletableFuture<Content> replay =
                CompletableFuture.supplyAsync(() -> BackupSteps.read(client, "history", megabytesPerSecond));
        double millis = tailMillis(client, () -> !replay.isDone());
        assertThat(replay.join()).isEqualTo(history);
        return millis;
    }

    /** Returns the 99th percentile of the time from a send to its receipt. */
    private static double tailMillis(MillraceClient client, BooleanSupplier continues) {
        List<Double> times = new ArrayList<>();
        try (Producer producer = client.newProducer();
                Consumer consumer = client.newConsumer()) {
            consumer.assign("tail");
            consumer.seekToEnd(consumer.assignment());
            consumer.assignment().forEach(consumer::position);
            do {
                long start = System.nanoTime();
                var unused = producer.send(ProducerRecord.of("tail", new byte[100]));
                assertThat(consumer.poll(Duration.ofMinutes(1))).hasSize(1);
                times.add(secondsSince(start) * 1_000);
            } while (continues.getAsBoolean());
        }
        Collections.sort(times);
        return times.get(times.size() * 99 / 100);
    }
}
