package io.millrace.broker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.millrace.broker.fixture.Failures;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.broker.fixture.TestCluster;
import io.millrace.broker.metadata.image.ShardEntry;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.replication.RaftVoter;
import io.millrace.replication.ratis.RatisHost;
import java.time.Duration;

/** Moves each shard to its preferred leader at once. Brokers do so themselves only a minute after an election. */
public final class PreferredLeaders {
    private static final long TRANSFER_TIMEOUT_MILLIS = 2_000;

    private PreferredLeaders() {}

    /**
     * Returns when all running brokers know the new leaders, and follow the leader of the metadata. The preferred
     * leaders must be running.
     */
    public static void elect(TestCluster cluster) {
        await("the preferred leaders are elected")
                .atMost(Duration.ofSeconds(60))
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(50))
                .ignoreExceptionsMatching(Failures::isRetriable)
                .untilAsserted(() -> cluster.brokers().forEach(broker -> transferOrConfirm(cluster, broker)));
    }

    /** Makes a leader step down, so that its shard has none until the next election. */
    public static void depose(TestBroker leader, int shard) {
        leader.broker.shards().raft().stepDown(shard);
    }

    /** Fails unless a broker sees the preferred leaders. It makes no call, so the cluster may be secured. */
    private static void transferOrConfirm(TestCluster cluster, TestBroker observer) {
        Partitions routes = observer.broker.core().partitions();
        for (ShardEntry shard : routes.image().shards().values()) {
            int preferred = shard.replicas().get(0);
            int leader = routes.leader(shard.id()).broker();
            if (leader != preferred) {
                transfer(cluster.broker(leader).broker.shards().raft(), shard.id(), preferred);
            }
            assertThat(leader).as("the leader of shard %d", shard.id()).isEqualTo(preferred);
        }
        assertThat(routes.isCurrent())
                .as("broker %d follows the metadata", observer.id())
                .isTrue();
    }

    private static void transfer(RatisHost leader, int shard, int broker) {
        RaftVoter target = leader.replicas(shard).voters().stream()
                .filter(voter -> voter.brokerId() == broker)
                .findFirst()
                .orElseThrow(() -> new AssertionError("broker " + broker + " is no voter of shard " + shard + " yet"));
        leader.transfer(shard, target, TRANSFER_TIMEOUT_MILLIS).join();
    }
}
