package io.millrace.bench.measure;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.millrace.broker.fixture.Failures;
import io.millrace.it.cluster.ForkedCluster;
import io.millrace.it.cluster.ProcessCost;
import io.millrace.it.grow.GrowingCluster;
import io.millrace.testing.Prerequisites;
import io.millrace.testing.TestSize;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.concurrent.TimeUnit;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Measures what an idle broker sends in a cluster of three and of twelve, including the headers of all packets. */
@Timeout(1200)
class IdleTrafficMeasurement {
    /** A broker counts as idle ten seconds after its last entry. */
    private static final Duration SETTLING = Duration.ofSeconds(12);

    private static final Duration WINDOW = Duration.ofSeconds(TestSize.of(10, 20));
    private static final double MAX_RATIO = 1.5;

    private record Sent(long bytes, long packets) {}

    @Test
    void theIdleTrafficOfABrokerDoesNotGrowWithTheCluster(@TempDir Path directory) throws Exception {
        try (GrowingCluster cluster = new GrowingCluster(ForkedCluster.in(directory))) {
            Prerequisites.require(cluster.brokers.network().hasFaults(), "A network namespace for each broker");
            cluster.growTo(GrowingCluster.SEEDS);
            double small = bytesPerSecond(cluster.brokers);
            cluster.growTo(GrowingCluster.LARGEST);
            double ratio = bytesPerSecond(cluster.brokers) / small;

            Figures.print("idle traffic: %.2f times that of %d brokers", ratio, GrowingCluster.SEEDS);
            assertThat(ratio).isLessThanOrEqualTo(MAX_RATIO);
        }
    }

    /** Prints the figures of the cluster, and returns the mean of its brokers. */
    private static double bytesPerSecond(ForkedCluster cluster) throws IOException, InterruptedException {
        cluster.awaitLeadersInPlace();
        // The balancer moves slots to new shards even if there are no topics.
        await("an idle cluster")
                .atMost(Duration.ofMinutes(5))
                .pollInterval(Duration.ofSeconds(1))
                .ignoreExceptionsMatching(Failures::isRetriable)
                .during(SETTLING)
                .until(() -> !cluster.admin().balancing().describe().working());
        List<Long> pids = cluster.ids().stream().map(cluster::pid).toList();
        long start = System.nanoTime();
        long cpuNanos = ProcessCost.cpuNanos(pids);
        List<Sent> before = sent(pids);
        TimeUnit.NANOSECONDS.sleep(WINDOW.toNanos());
        List<Sent> after = sent(pids);
        double seconds = Figures.secondsSince(start);

        LongSummaryStatistics bytes = growth(before, after, Sent::bytes);
        Figures.print(
                "idle traffic: each of %d brokers sends %.1f kB/s (%.1f to %.1f) in %.0f packets/s, and uses %.1f %% of a CPU",
                pids.size(),
                bytes.getAverage() / seconds / 1e3,
                bytes.getMin() / seconds / 1e3,
                bytes.getMax() / seconds / 1e3,
                growth(before, after, Sent::packets).getAverage() / seconds,
                (ProcessCost.cpuNanos(pids) - cpuNanos) / 1e7 / seconds / pids.size());
        return bytes.getAverage() / seconds;
    }

    private static LongSummaryStatistics growth(List<Sent> before, List<Sent> after, ToLongFunction<Sent> count) {
        return IntStream.range(0, before.size())
                .mapToLong(i -> count.applyAsLong(after.get(i)) - count.applyAsLong(before.get(i)))
                .summaryStatistics();
    }

    /** Reads the counters of the interface in the namespace of each process. */
    private static List<Sent> sent(List<Long> pids) throws IOException {
        List<Sent> all = new ArrayList<>();
        for (long pid : pids) {
            String[] columns = Files.readAllLines(Path.of("/proc/" + pid + "/net/dev")).stream()
                    .map(String::strip)
                    .filter(line -> line.startsWith("eth0:"))
                    .findFirst()
                    .orElseThrow()
                    .split("[:\\s]+", -1);
            all.add(new Sent(Long.parseLong(columns[9]), Long.parseLong(columns[10])));
        }
        return all;
    }
}
