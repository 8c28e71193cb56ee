package io.millrace.it.grow;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.millrace.broker.fixture.Failures;
import io.millrace.it.cluster.ClusterBuilder;
import io.millrace.it.cluster.ForkedCluster;
import io.millrace.testing.TestSize;
import java.time.Duration;
import java.util.Map;

/** Small broker processes with one shard each, which begin as three and become {@link #LARGEST}. Used by one thread. */
public final class GrowingCluster implements AutoCloseable {
    public static final int SEEDS = 3;
    public static final int LARGEST = TestSize.of(5, 12);

    /** The longest wait for a step, during which the brokers may share two CPUs. */
    static final Duration PATIENCE = Duration.ofMinutes(2);

    public final ForkedCluster brokers;

    /** Starts no broker. Twelve optimizing compilers would take all the CPU time of a small machine. */
    public GrowingCluster(ClusterBuilder builder) {
        brokers = builder.brokers(0)
                .capacity(LARGEST)
                .settings("storage.shards=1", "cluster.balance-disk-percent=100")
                .environment(Map.of("MILLRACE_JAVA_OPTS", "-XX:TieredStopAtLevel=1 -XX:ActiveProcessorCount=2"))
                .start();
        brokers.useHeap("320m");
        brokers.useSeeds(SEEDS);
    }

    /** Starts further brokers, and waits until the cluster has a complete data shard for each. */
    public void growTo(int count) {
        while (brokers.size() < count) {
            brokers.join();
        }
        brokers.awaitWhole();
        if (count > SEEDS) {
            // Each call adds the shards of all new brokers that respond within a second, without the balancer's delay.
            await().atMost(PATIENCE)
                    .ignoreExceptionsMatching(Failures::isRetriable)
                    .untilAsserted(() -> {
                        brokers.admin().addBroker(count);
                        assertThat(brokers.admin().describeCluster().shards()).hasSize(1 + count);
                    });
            brokers.awaitWhole();
        }
    }

    @Override
    public void close() {
        brokers.close();
    }
}
