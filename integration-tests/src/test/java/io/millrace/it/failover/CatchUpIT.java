package io.millrace.it.failover;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.contentOf;
import static org.awaitility.Awaitility.await;

import io.millrace.broker.fixture.Failures;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewTopic;
import io.millrace.client.Producer;
import io.millrace.client.ProducerRecord;
import io.millrace.it.check.HistoryChecker;
import io.millrace.it.cluster.ForkedCluster;
import io.millrace.it.cluster.MetricsPage;
import io.millrace.it.load.Workload;
import io.millrace.testing.DiskUse;
import io.millrace.testing.Nightly;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * A broker is down while more is written than the other brokers retain in their Raft logs. It then copies its shards
 * under load, and is killed three times meanwhile. Each copy must resume where the previous one ended.
 */
@Nightly
@Timeout(3600)
public class CatchUpIT {
    private static final int VALUE_BYTES = 64 << 10;
    private static final int PARTITIONS = 6;
    private static final int AWAY = 3;
    private static final int KILLS = 3;

    /** It is killed whenever it has read one of so many parts: there is more to read every time. */
    private static final int PARTS = 12;

    private static final Duration LONG = Duration.ofMinutes(10);
    private static final String READ = "millrace_copies_read_bytes_total";

    private static final Pattern INSTALLED =
            Pattern.compile("Installed a copy of shard (\\d+) from broker \\d+: (\\d+) bytes");

    @Test
    void aBrokerThatWasAwayForLongComesBackThoughItIsKilledOnTheWay(@TempDir Path directory) {
        // The low copy rate leaves time for the kills.
        check(directory, 100, "storage.segment-bytes=4MiB", "cluster.retained-bytes=2MiB", "cluster.copy-rate=16MiB");
    }

    /** Runs the test with this much data, and prints the duration of the copy and the longest pause of a partition. */
    public static void check(Path directory, long megabytes, String... settings) {
        try (ForkedCluster cluster = ForkedCluster.in(directory)
                .settings("cluster.retained-entries=1000")
                .settings(settings)
                .start()) {
            cluster.awaitHealthy();
            cluster.createTopic(NewTopic.of("much", PARTITIONS).replicatedBy(3));
            cluster.createTopic(NewTopic.of("t", PARTITIONS).replicatedBy(3));
            cluster.kill(AWAY);
            Map<String, Double> known = cluster.metrics(1).values("millrace_shard_applied_index");
            write(cluster.bootstrap(), megabytes);
            // Raft purges whole segments of its log, and each term begins one.
            for (int each : List.of(2, 1, 2)) {
                cluster.stop(each);
                cluster.restart(each);
                write(cluster.bootstrap(), PARTITIONS);
            }
            await("the logs are purged")
                    .atMost(LONG)
                    .pollInterval(Duration.ofSeconds(5))
                    .until(() -> {
                        write(cluster.bootstrap(), megabytes / 10);
                        return List.of(1, 2).stream().allMatch(broker -> isPurged(cluster.metrics(broker), known));
                    });
            double stored = segmentBytes(cluster.data(1));
            Workload.Size size = new Workload.Size(1, 1, PARTITIONS, 24, 500, 200);
            try (Workload load = new Workload(cluster.bootstrap(), "t", size)) {
                load.start();
                load.awaitProgress(Duration.ofMinutes(1));
                load.gaps().begin();
                long begin = System.nanoTime();
                double read = 0;
                for (int kill = 1; kill <= KILLS; kill++) {
                    cluster.restart(AWAY);
                    read += awaitRead(cluster, stored / PARTS);
                    cluster.kill(AWAY);
                }
                cluster.restart(AWAY);
                await().atMost(LONG)
                        .pollInterval(Duration.ofMillis(200))
                        .ignoreExceptionsMatching(Failures.retriableOr(IOException.class))
                        .untilAsserted(() -> {
                            assertThat(cluster.metrics(AWAY).sum("millrace_copies_installed_total"))
                                    .isPositive();
                            assertThat(cluster.admin().describeCluster().problems())
                                    .isEmpty();
                        });
                read += cluster.metrics(AWAY).sum(READ);
                System.out.printf(
                        "figure: killed %d times, whole again after %d s; %.2f GB read for %.2f GB stored; longest gap %d ms%n",
                        KILLS,
                        TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - begin),
                        read / 1e9,
                        stored / 1e9,
                        load.gaps().longestMillis());
                load.finish();
                List<String> violations = HistoryChecker.violations(load.history());
                System.out.println("catch-up: " + load.history().summary() + "; " + violations.size() + " violations");
                assertThat(violations).isEmpty();
                // The shards grow meanwhile. Without resumption, each kill would waste at least one part.
                assertThat(read - installedBytes(cluster))
                        .as("bytes that were transferred in vain")
                        .isLessThan((KILLS - 1) * stored / PARTS);
            }
        }
    }

    /** Returns the total size of the last copy of each shard. */
    private static long installedBytes(ForkedCluster cluster) {
        Map<String, Long> sizes = new HashMap<>();
        INSTALLED
                .matcher(contentOf(cluster.log(AWAY).toFile()))
                .results()
                .forEach(copy -> sizes.put(copy.group(1), Long.valueOf(copy.group(2))));
        return sizes.values().stream().mapToLong(Long::longValue).sum();
    }

    /** No log reaches back to what was applied then. */
    private static boolean isPurged(MetricsPage now, Map<String, Double> then) {
        Map<String, Double> first = now.values("millrace_shard_first_index");
        return then.entrySet().stream().allMatch(each -> first.getOrDefault(each.getKey(), 0.0) > each.getValue() + 1);
    }

    /** Until the broker, in this life of its process, has copied so much; returns how much it was. */
    private static double awaitRead(ForkedCluster cluster, double bytes) {
        return await().atMost(LONG)
                .pollInterval(Duration.ofMillis(50))
                .ignoreExceptionsMatching(Failures.retriableOr(IOException.class)) // it is starting
                .until(() -> cluster.metrics(AWAY).sum(READ), read -> read >= bytes);
    }

    private static void write(String bootstrap, long megabytes) {
        AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
        try (MillraceClient client = Millrace.connect(bootstrap);
                Producer producer = client.newProducer()) {
            SplittableRandom random = new SplittableRandom(1);
            for (long i = 0; i < megabytes * 1_000_000 / VALUE_BYTES; i++) {
                byte[] value = new byte[VALUE_BYTES];
                random.nextBytes(value);
                producer.send(
                        ProducerRecord.of("much", value).toPartition((int) (i % PARTITIONS)),
                        (metadata, error) -> failure.compareAndSet(null, error));
            }
            producer.flush();
        }
        assertThat(failure.get()).isNull();
    }

    private static double segmentBytes(Path data) {
        return DiskUse.of(data, file -> file.toString().endsWith(".seg"));
    }
}
