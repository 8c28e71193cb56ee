package io.millrace.it.failover;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.fixture.Failures;
import io.millrace.client.MillraceException;
import io.millrace.client.NewTopic;
import io.millrace.it.check.HistoryChecker;
import io.millrace.it.cluster.ForkedCluster;
import io.millrace.it.load.Workload;
import io.millrace.testing.Nightly;
import io.millrace.testing.Prerequisites;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * The members of shards change while the network between brokers is cut. In the first sequence no majority has stored the
 * change yet. In the second, a drain waits for an unreachable member, and the deleted replicas are added again during another
 * cut. No shard may have two leaders that acknowledge records, so every client's history must be correct.
 */
@Nightly
@Timeout(3_600)
class MemberCutsIT {
    private static final Duration LONG = Duration.ofSeconds(60);
    private static final Set<Integer> ALL = Set.of(1, 2, 3, 4);

    /** Longer than an election takes. */
    private static final int CUT_SECONDS = 5;

    @Test
    void noTwoLeadersAcknowledge(@TempDir Path directory) throws Exception {
        try (ForkedCluster cluster = ForkedCluster.in(directory).capacity(4).start()) {
            Prerequisites.require(cluster.network().hasFaults(), "network namespaces need root and the ip command");
            cluster.awaitHealthy();
            cluster.createTopic(NewTopic.of("t", 3).replicatedBy(3));
            cluster.join();
            cluster.awaitHealthy();
            try (Workload load = new Workload(cluster.bootstrap(), "t", new Workload.Size(2, 1, 3, 24, 200, 200))) {
                load.start();
                load.awaitProgress(LONG);
                cutDuringAReplacement(cluster);
                load.awaitProgress(LONG);
                addAReplicaAgainWhileAnotherMemberIsUnreachable(cluster);
                load.awaitProgress(LONG);
                load.finish();
                List<String> violations = HistoryChecker.violations(load.history());
                System.out.println("membership under cuts: " + load.history().summary() + "; " + violations.size()
                        + " violations");
                assertThat(violations).isEmpty();
                assertThat(load.history().acknowledged()).isPositive();
            }
        }
    }

    /** Broker 4 replaces broker 3. During the cuts, the leader reaches only the new member. */
    private static void cutDuringAReplacement(ForkedCluster cluster) throws InterruptedException {
        request(() -> cluster.admin().drainBroker(3));
        int leader = Math.max(1, cluster.leader("t", 0));
        split(cluster, Set.of(leader, 4));
        TimeUnit.SECONDS.sleep(CUT_SECONDS);
        heal(cluster);
        TimeUnit.SECONDS.sleep(1);
        split(cluster, Set.of(leader, 4));
        TimeUnit.SECONDS.sleep(CUT_SECONDS);
        heal(cluster);
        request(() -> cluster.admin().addBroker(3));
        cluster.awaitWhole();
    }

    private static void addAReplicaAgainWhileAnotherMemberIsUnreachable(ForkedCluster cluster) throws Exception {
        split(cluster, Set.of(3));
        Path shards = cluster.data(2).resolve("shards");
        request(() -> cluster.admin().drainBroker(2));
        Awaitility.await("the moves wait for broker 3")
                .atMost(LONG)
                .ignoreExceptionsMatching(Failures::isRetriable)
                .until(() -> cluster.admin().describeCluster().moves().stream()
                        .anyMatch(move -> move.state().contains("replica on broker 3 is online")));
        heal(cluster);
        Awaitility.await("the replicas of broker 2 are deleted").atMost(LONG).until(() -> replicas(shards) == 0);
        split(cluster, Set.of(3));
        request(() -> cluster.admin().addBroker(2));
        Awaitility.await("broker 2 creates a replica again").atMost(LONG).until(() -> replicas(shards) > 0);
        heal(cluster);
        split(cluster, Set.of(2, 3));
        TimeUnit.SECONDS.sleep(CUT_SECONDS);
        heal(cluster);
        cluster.awaitWhole();
    }

    private static int replicas(Path shards) throws Exception {
        try (var files = Files.list(shards)) {
            return (int) files.filter(file -> String.valueOf(file.getFileName()).matches("[0-9]+"))
                    .count();
        }
    }

    /** Repeats the request when it fails or its outcome is unknown. */
    private static void request(Runnable change) {
        Awaitility.await("the request is accepted").atMost(LONG).until(() -> {
            try {
                change.run();
                return true;
            } catch (MillraceException e) {
                return false;
            }
        });
    }

    /** Cuts every connection between the brokers of this side and all others. Clients still reach every broker. */
    private static void split(ForkedCluster cluster, Set<Integer> side) {
        for (int from : ALL) {
            for (int to : ALL) {
                if (side.contains(from) != side.contains(to)) {
                    cluster.network().cut(from, to);
                }
            }
        }
    }

    private static void heal(ForkedCluster cluster) {
        for (int from : ALL) {
            for (int to : ALL) {
                if (from != to) {
                    cluster.network().heal(from, to);
                }
            }
        }
    }
}
