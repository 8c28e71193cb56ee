package io.millrace.it.reassign;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.Admin;
import io.millrace.client.NewTopic;
import io.millrace.client.PartitionDescription;
import io.millrace.it.cluster.ForkedCluster;
import io.millrace.it.load.AckTimes;
import io.millrace.it.load.Workload;
import io.millrace.testing.FullStage;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

/**
 * Measures the cost of moves for clients, on three broker processes with 10 MB/s of writes: 2 MB/s to the partition
 * that moves, and 8 MB/s to six others in all shards. It needs an idle machine, and {@code -Dmillrace.scale=full}.
 */
@FullStage
@EnabledIfSystemProperty(named = "millrace.scale", matches = "full")
@Timeout(1800)
class ReassignmentLatencyIT {
    private static final String MOVED = "moved";
    private static final String OTHERS = "others";
    private static final int MOVES = Integer.getInteger("millrace.rounds", 5);
    private static final Duration REST = Duration.ofSeconds(4);

    @Test
    void aMoveBarelyDelaysClients(@TempDir Path directory) {
        try (ForkedCluster cluster = start(directory);
                Workload moved = new Workload(cluster.bootstrap(), MOVED, new Workload.Size(1, 0, 1, 1, 100, 20_000));
                Workload others =
                        new Workload(cluster.bootstrap(), OTHERS, new Workload.Size(1, 0, 6, 6, 400, 20_000))) {
            cluster.awaitLeadersInPlace();
            cluster.admin().balancing().setEnabled(false);
            cluster.createTopic(NewTopic.of(MOVED, 1));
            cluster.createTopic(NewTopic.of(OTHERS, 6));
            moved.start();
            others.start();
            for (int warmUp = 0; warmUp < 3; warmUp++) {
                others.runFor(REST);
                move(cluster.admin());
            }
            AckTimes resting = new AckTimes();
            AckTimes moving = new AckTimes();
            long[] pauses = new long[MOVES];
            long bytes = 0;
            long nanos = 0;
            for (int round = 0; round < MOVES; round++) {
                others.runFor(Duration.ofSeconds(1));
                others.ackTimes().begin();
                others.runFor(REST);
                others.ackTimes().drainTo(resting);
                moved.gaps().begin();
                long begun = System.nanoTime();
                bytes += move(cluster.admin());
                nanos += System.nanoTime() - begun;
                moved.awaitProgress(MovingCluster.PATIENCE);
                others.ackTimes().drainTo(moving);
                pauses[round] = moved.gaps().longestMillis();
            }
            Arrays.sort(pauses);
            MovingCluster.report(String.format(
                    Locale.ROOT,
                    "%d moves of %d MB at %.0f MB/s: median pause %d ms (longest %d); p99 of the others %.1f ms between moves, %.1f ms during them (p50 %.1f, %.1f)",
                    MOVES,
                    bytes / MOVES / 1_000_000,
                    bytes * 1e3 / nanos,
                    pauses[MOVES / 2],
                    pauses[MOVES - 1],
                    resting.millis(99),
                    moving.millis(99),
                    resting.millis(50),
                    moving.millis(50)));
            MovingCluster.verify(cluster.admin(), others, moved);

            assertThat(pauses[MOVES / 2]).as("median pause in ms").isLessThan(1_000);
            assertThat(moving.millis(99)).as("p99 of the others in ms").isLessThanOrEqualTo(2 * resting.millis(99));
        }
    }

    private static ForkedCluster start(Path directory) {
        ForkedCluster cluster = ForkedCluster.empty(directory, 3, config -> config);
        cluster.useSeeds(3);
        cluster.configure("storage.shards=1");
        IntStream.range(0, 3).forEach(each -> cluster.join());
        return cluster;
    }

    /** Moves the partition to the next shard, and returns its size. */
    private static long move(Admin admin) {
        PartitionDescription partition = admin.describeTopic(MOVED).partitions().get(0);
        admin.balancing().moveTopic(MOVED, List.of(), partition.shard() % 3 + 1);
        return partition.bytes();
    }
}
