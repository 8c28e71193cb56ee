package io.millrace.bench.measure;

import static io.millrace.bench.measure.Figures.print;
import static io.millrace.bench.measure.Figures.scaled;
import static io.millrace.bench.measure.Figures.secondsSince;
import static io.millrace.it.backup.BackupSteps.EVENTUALLY;
import static io.millrace.it.backup.BackupSteps.VALUE_BYTES;
import static io.millrace.it.backup.BackupSteps.puts;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.fixture.Failures;
import io.millrace.client.Backups;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewTopic;
import io.millrace.it.backup.BackupSteps;
import io.millrace.it.backup.TestStore;
import io.millrace.it.cluster.ForkedBroker;
import io.millrace.it.cluster.ForkedCluster;
import io.millrace.it.cluster.ProcessCost;
import io.millrace.it.load.Workload;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** What backups cost in CPU time, write delay and requests. */
@Timeout(3_600)
final class BackupCostMeasurement {
    private static final int TOPIC_PARTITIONS = 1_000;

    @Test
    void writesAndBackupsContinueWithAStoppedBroker(@TempDir Path directory) throws IOException {
        double without;
        try (ForkedCluster cluster =
                        ForkedCluster.in(directory.resolve("without")).start();
                Workload load = load(cluster)) {
            without = cpuSecondsPerGigabyte(cluster, load);
        }
        try (TestStore store = new TestStore(TestStore.Kind.DIRECTORY, directory);
                ForkedCluster cluster = ForkedCluster.in(directory.resolve("with"))
                        .options(store.options("backup.interval=" + scaled(10) + "s"))
                        .start();
                Workload load = load(cluster)) {
            double with = cpuSecondsPerGigabyte(cluster, load);
            print(
                    "CPU for each GB: %.1f s without backups, %.1f s with them (%.2f times)",
                    without, with, with / without);
            double healthy = writeDelayMillis(cluster, cluster.ids(), load);
            cluster.stop(3);
            load.awaitProgress(Duration.ofMinutes(1));
            double degraded = writeDelayMillis(cluster, List.of(1, 2), load);
            print("median write delay of a snapshot: %.1f ms, and %.1f ms with a stopped broker", healthy, degraded);
            assertThat(List.of(healthy, degraded)).allMatch(millis -> millis > 0);
        }
    }

    /** Starts 20 MB/s, and waits until the brokers are warm. */
    private static Workload load(ForkedCluster cluster) {
        cluster.awaitHealthy();
        cluster.createTopic(NewTopic.of("load", 6).replicatedBy(3));
        Workload load = new Workload(
                cluster.bootstrap(), "load", new Workload.Size(1, 0, 6, 60, scaled(2_000), VALUE_BYTES, 0));
        load.start();
        load.runFor(Duration.ofSeconds(scaled(40)));
        return load;
    }

    private static double cpuSecondsPerGigabyte(ForkedCluster cluster, Workload load) {
        List<Long> pids = cluster.ids().stream().map(cluster::pid).toList();
        long nanos = ProcessCost.cpuNanos(pids);
        long records = load.history().acknowledged();
        load.runFor(Duration.ofSeconds(scaled(60)));
        double seconds = (ProcessCost.cpuNanos(pids) - nanos) / 1e9;
        return seconds / ((load.history().acknowledged() - records) * (VALUE_BYTES / 1e9));
    }

    /** Returns the median, over nine backups, of the mean delay of the shards. */
    private static double writeDelayMillis(ForkedCluster cluster, List<Integer> brokers, Workload load) {
        ToDoubleFunction<String> total = part -> brokers.stream()
                .mapToDouble(id -> cluster.metrics(id).sum("millrace_backup_write_delay_seconds_" + part))
                .sum();
        return IntStream.range(0, 9)
                .mapToDouble(round -> {
                    load.runFor(Duration.ofMillis(200));
                    double seconds = total.applyAsDouble("sum");
                    double count = total.applyAsDouble("count");
                    EVENTUALLY
                            .ignoreExceptionsMatching(Failures::isRetriable)
                            .untilAsserted(cluster.admin().backups()::create);
                    return 1_000 * (total.applyAsDouble("sum") - seconds) / (total.applyAsDouble("count") - count);
                })
                .sorted()
                .toArray()[4];
    }

    @Test
    void requestsDoNotGrowWithPartitions(@TempDir Path directory) throws IOException {
        int topics = scaled(100);
        try (TestStore store = new TestStore(TestStore.Kind.DIRECTORY, directory);
                ForkedBroker broker = ForkedBroker.in(directory.resolve("broker"))
                        .heap("1g")
                        .with(store.options("backup.interval=1d", "storage.shards=3"))
                        .start();
                MillraceClient client = Millrace.connect(broker.bootstrap())) {
            Backups backups = BackupSteps.awaitBackups(client);
            IntStream.range(0, topics).forEach(i -> client.admin().createTopic(NewTopic.of("t" + i, TOPIC_PARTITIONS)));
            // Each round represents one minute. The blocks of sixteen rounds are merged.
            int rounds = Math.max(3, scaled(20));
            double slowest = 0;
            double before = puts(broker);
            for (int round = 0; round < rounds; round++) {
                IntStream.range(0, topics)
                        .forEach(i -> BackupSteps.fill(client, "t" + i, TOPIC_PARTITIONS, TOPIC_PARTITIONS, 100));
                long start = System.nanoTime();
                backups.create();
                slowest = Math.max(slowest, secondsSince(start));
            }
            double puts = (puts(broker) - before) / rounds;
            print(
                    "%,d partitions: %.1f PUTs for each backup, the slowest in %.1f s, live heap %,d MiB",
                    topics * TOPIC_PARTITIONS,
                    puts,
                    slowest,
                    ProcessCost.liveHeapBytes(broker.process().pid()) >> 20);
            assertThat(puts).isPositive().isLessThanOrEqualTo(15);
        }
    }
}
