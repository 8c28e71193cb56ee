package io.millrace.it.overload;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.NewTopic;
import io.millrace.it.check.HistoryChecker;
import io.millrace.it.cluster.ForkedCluster;
import io.millrace.it.cluster.Vitals;
import io.millrace.it.load.Workload;
import io.millrace.testing.Nightly;
import io.millrace.testing.TestSize;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.ToLongFunction;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Producers, readers and a group over topics that come and go: what brokers hold of memory, threads and files does not grow, and every history is clean.
 */
@Nightly
class SoakIT {
    private static final Duration LOAD = TestSize.duration(Duration.ofMinutes(1), Duration.ofMinutes(3));
    private static final Duration ROUND = Duration.ofSeconds(20);
    private static final Duration RECOVERY = Duration.ofSeconds(60);
    private static final int PARTITIONS = 12;

    /** So many rounds until caches are filled and threads are there. */
    private static final int WARM_UP = 2;

    /** A line for so many rounds, some ten minutes. */
    private static final int ROUNDS_UNTOLD = 25;

    @Test
    void brokersHoldNoMoreInTheEndThanInTheBeginning(@TempDir Path directory) {
        Workload.Size size = new Workload.Size(3, 2, PARTITIONS, 100, 700, 500);
        List<List<Vitals>> rounds = new ArrayList<>();
        long acknowledged = 0;
        try (ForkedCluster cluster = ForkedCluster.in(directory)
                .settings("cluster.retained-entries=1000")
                .start()) {
            cluster.awaitHealthy();
            long end = System.nanoTime() + LOAD.toNanos();
            while (System.nanoTime() < end || rounds.size() < WARM_UP + 2) {
                String topic = "round-" + rounds.size();
                cluster.createTopic(NewTopic.of(topic, PARTITIONS).replicatedBy(3));
                try (Workload load = new Workload(cluster.bootstrap(), topic, size)) {
                    load.start();
                    load.awaitProgress(RECOVERY);
                    load.runFor(ROUND);
                    load.finish();
                    assertThat(HistoryChecker.violations(load.history())).isEmpty();
                    acknowledged += load.history().acknowledged();
                }
                cluster.admin().deleteTopic(topic);
                rounds.add(cluster.ids().stream()
                        .map(id -> Vitals.of(cluster.pid(id)))
                        .toList());
                if (rounds.size() % ROUNDS_UNTOLD == 0) {
                    System.out.printf(
                            "soak: after %d rounds, %,d records: broker 1 has %s%n",
                            rounds.size(),
                            acknowledged,
                            rounds.get(rounds.size() - 1).get(0));
                }
            }
        }
        int span = Math.max(1, Math.min(ROUNDS_UNTOLD, rounds.size() / 4));
        List<List<Vitals>> early = rounds.subList(WARM_UP, WARM_UP + span);
        List<List<Vitals>> late = rounds.subList(rounds.size() - span, rounds.size());
        for (int i = 0; i < early.get(0).size(); i++) {
            System.out.printf(
                    "soak: broker %d: %s; at half time %s; in the end %s%n",
                    i + 1,
                    early.get(0).get(i),
                    rounds.get(rounds.size() / 2).get(i),
                    late.get(span - 1).get(i));
        }
        System.out.printf("soak: %,d records in %d rounds, 0 violations%n", acknowledged, rounds.size());
        assertThat(typical(late, Vitals::heapBytes)).as("heap").isLessThan(typical(early, Vitals::heapBytes) * 3 / 2);
        assertThat(typical(late, Vitals::residentBytes))
                .as("memory")
                .isLessThan(typical(early, Vitals::residentBytes) * 5 / 4);
        assertThat(typical(late, Vitals::threads)).as("threads").isLessThan(typical(early, Vitals::threads) + 20);
        assertThat(typical(late, Vitals::files)).as("files").isLessThan(typical(early, Vitals::files) * 3 / 2);
    }

    /** The median over the rounds, of the broker that has most: one round alone says by some ten megabytes more or less what the heap holds. */
    private static long typical(List<List<Vitals>> rounds, ToLongFunction<Vitals> figure) {
        long[] most = rounds.stream()
                .mapToLong(brokers -> brokers.stream().mapToLong(figure).max().orElseThrow())
                .sorted()
                .toArray();
        return most[most.length / 2];
    }
}
