package io.millrace.it.overload;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.millrace.client.NewTopic;
import io.millrace.error.ErrorCode;
import io.millrace.it.cluster.ClusterBuilder;
import io.millrace.it.cluster.ForkedCluster;
import io.millrace.it.cluster.Vitals;
import io.millrace.it.load.Flood;
import io.millrace.it.load.Workload;
import io.millrace.testing.DiskUse;
import io.millrace.testing.Exclusive;
import io.millrace.testing.Nightly;
import io.millrace.testing.TestSize;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Ten times what a cluster can take is offered to it: brokers stay, their memory stays, whoever is refused hears why, and afterwards all is as before. */
@Nightly
@Exclusive
class OverloadIT {
    private static final Duration LOAD = TestSize.duration(Duration.ofMinutes(1), Duration.ofMinutes(2));
    private static final int TIMES = 10;
    private static final int PARTITIONS = 6;
    private static final Duration MEASURED = Duration.ofSeconds(10);
    private static final Duration RECOVERY = Duration.ofSeconds(60);

    @Test
    void tenTimesTheCapacityHurtsNobodyForLong(@TempDir Path directory) throws InterruptedException {
        ClusterBuilder builder = ForkedCluster.in(directory).settings("cluster.retained-bytes=512MiB");
        for (int id = 1; id <= 3; id++) {
            // Otherwise the resident memory grows for minutes, until garbage has filled the fixed heap once.
            builder.runUnder(id, List.of("env", "MILLRACE_JAVA_OPTS=-XX:+AlwaysPreTouch"));
        }
        try (ForkedCluster cluster = builder.start()) {
            cluster.awaitHealthy();
            cluster.createTopic(NewTopic.of("flood", PARTITIONS)
                    .replicatedBy(3)
                    .configuredBy(Map.of("retention.bytes", "200000000")));
            cluster.createTopic(NewTopic.of("calm", PARTITIONS).replicatedBy(3));
            double capacity = capacity(cluster);
            List<Flood> floods = new ArrayList<>();
            for (int i = 0; i < TIMES; i++) {
                floods.add(new Flood(cluster.bootstrap(), "flood", capacity));
            }
            long begin = System.nanoTime();
            floods.forEach(Flood::start);
            List<Long> resident = new ArrayList<>();
            while (System.nanoTime() - begin < LOAD.toNanos()) {
                TimeUnit.SECONDS.sleep(1);
                assertThat(cluster.ids()).allMatch(cluster::isAlive);
                resident.add(cluster.ids().stream()
                        .mapToLong(id -> Vitals.residentBytes(cluster.pid(id)))
                        .sum());
            }
            long diskBytes = DiskUse.of(cluster.data(1), file -> true);
            floods.forEach(Flood::finish);
            double seconds = (System.nanoTime() - begin) / 1e9;
            floods.forEach(Flood::close);
            long recovered = recovery(cluster);
            Map<ErrorCode, Long> refused = new EnumMap<>(ErrorCode.class);
            floods.forEach(
                    flood -> flood.refused().forEach((code, count) -> refused.merge(code, count.sum(), Long::sum)));
            int third = resident.size() / 3;
            long early = max(resident.subList(third, 2 * third));
            long late = max(resident.subList(2 * third, resident.size()));
            System.out.printf(
                    "overload: %,.0f records/s are taken from one producer; %,.0f/s offered for %.0f s: %,.0f/s acknowledged, refused %s;"
                            + " brokers' memory %d MB in the middle, %d MB at the end; %,d MB on one disk; all partitions took records again after %d ms%n",
                    capacity,
                    floods.stream().mapToLong(Flood::offered).sum() / seconds,
                    seconds,
                    floods.stream().mapToLong(Flood::acknowledged).sum() / seconds,
                    refused,
                    early / 1_000_000,
                    late / 1_000_000,
                    diskBytes / 1_000_000,
                    recovered);
            assertThat(refused).doesNotContainKeys(ErrorCode.INTERNAL, ErrorCode.CORRUPT);
            assertThat(floods).as("nobody is shut out").allMatch(flood -> flood.acknowledged() > 0);
            assertThat(late).as("memory does not grow").isLessThan(early + early / 8);
        }
    }

    @Test
    void aFollowerWithASlowDiskDoesNotRunOutOfMemory(@TempDir Path directory) {
        try (ForkedCluster cluster =
                ForkedCluster.in(directory).onFaultyMachines().start()) {
            cluster.awaitHealthy();
            List<Flood> floods = new ArrayList<>();
            // Each topic has its own producers, so that the shard that the slow broker leads delays no other.
            for (String topic : List.of("a", "b", "c")) {
                cluster.createTopic(NewTopic.of(topic, 1).replicatedBy(3));
                floods.add(new Flood(cluster.bootstrap(), topic, 0));
                floods.add(new Flood(cluster.bootstrap(), topic, 0));
            }
            cluster.machine(2).delayFsyncs(Duration.ofMillis(700));
            try {
                floods.forEach(Flood::start);
                await("1.5 GB of records")
                        .atMost(Duration.ofMinutes(3))
                        .failFast(() -> assertThat(cluster.ids()).allMatch(cluster::isAlive))
                        .until(() ->
                                floods.stream().mapToLong(Flood::acknowledged).sum() > 1_500_000);
                floods.forEach(Flood::finish);
            } finally {
                floods.forEach(Flood::close);
            }

            cluster.machine(2).delayFsyncs(Duration.ZERO);

            cluster.awaitWhole();
            cluster.ids().forEach(id -> assertThat(cluster.log(id)).content().doesNotContain("enough direct memory"));
        }
    }

    /** Records a second that one producer gets rid of. */
    private static double capacity(ForkedCluster cluster) throws InterruptedException {
        try (Flood one = new Flood(cluster.bootstrap(), "flood", 0)) {
            one.start();
            TimeUnit.MILLISECONDS.sleep(MEASURED.toMillis());
            long before = one.acknowledged();
            TimeUnit.MILLISECONDS.sleep(MEASURED.toMillis());
            double capacity = (double) (one.acknowledged() - before) / MEASURED.toSeconds();
            one.finish();
            return capacity;
        }
    }

    private static long recovery(ForkedCluster cluster) {
        try (Workload load =
                new Workload(cluster.bootstrap(), "calm", new Workload.Size(1, 0, PARTITIONS, PARTITIONS, 500, 100))) {
            load.start();
            long millis = load.awaitProgress(RECOVERY);
            load.finish();
            return millis;
        }
    }

    private static long max(List<Long> values) {
        return values.stream().mapToLong(Long::longValue).max().orElseThrow();
    }
}
