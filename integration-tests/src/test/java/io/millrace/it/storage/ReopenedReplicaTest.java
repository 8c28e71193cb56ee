package io.millrace.it.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.fixture.ProduceCall;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.broker.fixture.TestCluster;
import io.millrace.broker.fixture.WireRecords;
import io.millrace.broker.host.OpenShards;
import io.millrace.replication.shard.Shard;
import io.millrace.testing.FullStage;
import io.millrace.v1.TopicDescription;
import java.io.Closeable;
import java.lang.reflect.Field;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A replica that stops with intact files is reopened, because a majority may need it. */
@FullStage
final class ReopenedReplicaTest {
    private static final Duration PATIENCE = Duration.ofSeconds(60);

    @TempDir
    Path directory;

    @Test
    void aReplicaThatRaftHasClosedCountsAgain() throws Exception {
        try (TestCluster cluster = TestCluster.start(directory, 3)) {
            TopicDescription topic = cluster.createTopic(1, "t", 3);
            int leader = cluster.leader(1, topic, 0);
            int closed = leader % 3 + 1;
            int stopped = closed % 3 + 1;
            int shard = cluster.describe(1).getShardsList().stream()
                    .filter(each -> each.getId() > 0 && each.getLeader() == leader)
                    .findFirst()
                    .orElseThrow()
                    .getId();
            closeByRaft(cluster.broker(closed), shard);
            cluster.stop(stopped);
            // A leader without a majority steps down, and either of the two replicas may be elected next.
            Awaitility.await("a majority takes records")
                    .atMost(PATIENCE)
                    .until(() -> takes(cluster, leader) || takes(cluster, closed));
            assertThat(cluster.describe(leader).getProblemsList())
                    .noneMatch(problem -> problem.contains("quarantined"));
        }
    }

    @Test
    void aBrokerKeepsServingUntilItReopensAReplicaThatRaftHasClosed() throws Exception {
        try (TestCluster cluster = TestCluster.start(directory, 3)) {
            cluster.awaitNoProblems(1, PATIENCE);
            TestBroker broker = cluster.broker(1);
            OpenShards shards = broker.internals().shards();
            int followed = cluster.describe(1).getShardsList().stream()
                    .filter(each -> each.getId() > 0 && each.getLeader() != 1)
                    .findFirst()
                    .orElseThrow()
                    .getId();
            Awaitility.await("the broker serves").until(() -> broker.serving().startsWith("200"));

            // The replica cannot be reopened while this lock is held.
            synchronized (field(shards, "lock")) {
                closeByRaft(broker, followed);
                Awaitility.await("the replica is closed")
                        .until(() -> shards.quarantined().containsKey(followed));

                assertThat(broker.serving()).startsWith("200");
                assertThat(broker.readiness()).startsWith("503");
            }
        }
    }

    @Test
    void aShardWhoseWriterHasFailedTakesWritesAgain() throws Exception {
        try (TestCluster cluster = TestCluster.start(directory, 3)) {
            TestBroker leader = cluster.broker(cluster.leader(1, cluster.createTopic(1, "t", 1), 0));
            for (Shard shard : leader.internals().shards().shards()) {
                ((Thread) field(field(shard, "writer"), "thread")).interrupt();
                Awaitility.await("the writer has failed").until(shard::hasWriterFailed);
            }

            Awaitility.await("the shard takes records")
                    .until(() -> cluster.ids().stream().anyMatch(broker -> takes(cluster, broker)));
            cluster.awaitNoProblems(1, PATIENCE);
            assertThat(leader.metrics()).contains("millrace_refills_total 0.0");
        }
    }

    @Test
    void theShardsCanBeListedWhileOneIsReopened() {
        try (TestBroker broker = TestBroker.start(directory)) {
            OpenShards shards = broker.internals().shards();
            var reopening =
                    CompletableFuture.runAsync(() -> IntStream.range(0, 5).forEach(round -> shards.reopen(1)));
            boolean hasMetadata = true;
            while (!reopening.isDone()) {
                hasMetadata &= shards.ids().contains(0);
            }

            reopening.join();
            assertThat(hasMetadata).isTrue();
        }
    }

    private static boolean takes(TestCluster cluster, int leader) {
        try (ProduceCall call = new ProduceCall(cluster.broker(leader))) {
            return !call.send(WireRecords.batch("t", 0, "v")).getResults(0).hasError();
        }
    }

    /** As Ratis does by itself; nothing that others may call does it. */
    private static void closeByRaft(TestBroker broker, int shard) throws Exception {
        Object raft = broker.internals().shards().raft();
        Object log = Objects.requireNonNull(((Map<?, ?>) field(raft, "logs")).get(shard));
        ((Closeable) field(log, "division")).close();
    }

    private static Object field(Object of, String name) throws Exception {
        Field field = of.getClass().getDeclaredField(name);
        field.setAccessible(true);
        return field.get(of);
    }
}
