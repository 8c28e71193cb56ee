package io.millrace.it.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.fixture.BrokerChanges;
import io.millrace.broker.fixture.PreferredLeaders;
import io.millrace.broker.fixture.SteadyWriter;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.broker.fixture.TestCluster;
import io.millrace.broker.host.DataDirectory.ShardPaths;
import io.millrace.replication.RaftVoter;
import io.millrace.testing.FullStage;
import io.millrace.v1.Agreement;
import io.millrace.v1.ReplicaVerdict;
import io.millrace.v1.ShardVerdict;
import io.millrace.v1.TopicDescription;
import io.millrace.v1.VerifyReplicasRequest;
import io.millrace.v1.VerifyReplicasResponse;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A replica whose files do not open comes back from the others by itself, while they serve. */
@FullStage
@Timeout(300)
final class RefillTest {
    private static final Duration LONG = Duration.ofSeconds(90);

    @TempDir
    Path directory;

    private static void damageIndex(TestCluster cluster, int broker, int shard) throws IOException {
        Files.writeString(
                ShardPaths.of(cluster.directory(broker), shard).index().resolve("CURRENT"), "no manifest");
    }

    /** In the head of its newest file: that may hold one entry alone, and a damaged last entry counts as torn. */
    private static void damageRaftLog(TestCluster cluster, int broker, int shard) throws IOException {
        try (Stream<Path> files =
                Files.walk(ShardPaths.of(cluster.directory(broker), shard).raft())) {
            Path newest = files.filter(
                            file -> String.valueOf(file.getFileName()).startsWith("log_"))
                    .max(Comparator.comparingLong(RefillTest::firstIndex))
                    .orElseThrow();
            try (FileChannel channel = FileChannel.open(newest, StandardOpenOption.WRITE)) {
                channel.write(ByteBuffer.wrap("rotten".getBytes(StandardCharsets.US_ASCII)), 0);
            }
        }
    }

    private static long firstIndex(Path segment) {
        return Long.parseLong(String.valueOf(segment.getFileName()).replaceAll("log_(inprogress_)?(\\d+).*", "$2"));
    }

    private static void awaitRefilled(TestCluster cluster, int broker, int replicas) {
        Awaitility.await("broker " + broker + " begins " + replicas + " replicas anew")
                .atMost(LONG)
                .until(() -> cluster.broker(broker).metrics().contains("millrace_refills_total " + replicas + ".0"));
        BrokerChanges.awaitInPlace(cluster, 1);
    }

    private static void assertEqual(TestCluster cluster, int shards) {
        Iterable<VerifyReplicasResponse> events = () -> cluster.broker(1)
                .admin()
                .verifyReplicas(VerifyReplicasRequest.newBuilder().setDeep(true).build());
        int compared = 0;
        for (VerifyReplicasResponse event : events) {
            if (event.hasShard()) {
                ShardVerdict verdict = event.getShard();
                assertThat(verdict.getAgreement()).as(verdict.toString()).isEqualTo(Agreement.EQUAL);
                assertThat(verdict.getReplicasList())
                        .extracting(ReplicaVerdict::getBroker)
                        .containsExactlyInAnyOrder(1, 2, 3);
                compared++;
            }
        }
        assertThat(compared).isEqualTo(shards);
    }

    /** Raft peer ids of the members of a shard, as its leader knows them. Waits while the shard is between two leaders. */
    private static Set<String> members(TestCluster cluster, int shard) {
        return Awaitility.await("shard " + shard + " has a leader")
                .atMost(LONG)
                .pollDelay(Duration.ZERO)
                .until(() -> membersAtLeader(cluster, shard), members -> !members.isEmpty());
    }

    private static Set<String> membersAtLeader(TestCluster cluster, int shard) {
        return cluster.running().values().stream()
                .map(one -> one.internals().shards())
                .filter(shards -> shard == 0
                        ? Objects.requireNonNull(shards.metadata()).leadership().leading()
                        : shards.required(shard).leadership().leading())
                .flatMap(shards -> shards.raft().replicas(shard).voters().stream())
                .map(RaftVoter::peerId)
                .collect(Collectors.toSet());
    }

    @Test
    void aReplicaWhoseDirectoryIsGoneIsMadeAgainFromTheOthersAsAnotherMember() throws IOException {
        try (TestCluster cluster = TestCluster.start(directory, 3)) {
            TopicDescription topic = cluster.broker(1).createTopic("flights", 3);
            try (SteadyWriter writer = new SteadyWriter(cluster, topic)) {
                writer.awaitMore();
                Set<String> before = members(cluster, 1);
                cluster.stop(3);
                Path shards = cluster.directory(3).resolve("shards");
                Files.move(shards.resolve("0"), directory.resolve("lost-0"));
                Files.move(shards.resolve("1"), directory.resolve("lost-1"));
                cluster.start(3);
                awaitRefilled(cluster, 3, 2);
                cluster.awaitReady();
                assertThat(members(cluster, 1))
                        .hasSize(3)
                        .filteredOn(before::contains)
                        .as("members that are as before")
                        .hasSize(2);

                // It counts, and keeps its place over a start.
                cluster.stop(2);
                writer.awaitMore();
                cluster.start(2);
                Set<String> since = members(cluster, 1);
                cluster.stop(3);
                cluster.start(3);
                BrokerChanges.awaitInPlace(cluster, 1);
                assertThat(members(cluster, 1)).isEqualTo(since);

                List<String> acknowledged = writer.stop();
                assertThat(SteadyWriter.read(cluster, topic, 0))
                        .doesNotHaveDuplicates()
                        .containsSubsequence(acknowledged);
            }
        }
    }

    /** It would else begin an empty shard, as if the records had never been. */
    @Test
    void aStandaloneBrokerReportsAReplicaWhoseDirectoryIsGone() throws IOException {
        Path root = directory.resolve("standalone");
        TestBroker.start(root).close();
        Files.move(root.resolve("shards/1"), directory.resolve("lost"));
        try (TestBroker broker = TestBroker.start(root)) {
            assertThat(broker.internals().shards().quarantined())
                    .hasEntrySatisfying(1, why -> assertThat(why).contains("directory of the replica is missing"));
        }
    }

    @Test
    void damagedReplicasComeBackWhileTheOthersServe() throws IOException {
        try (TestCluster cluster = TestCluster.start(directory, 3)) {
            int shards = cluster.describe(1).getShardsCount();
            TopicDescription topic = cluster.broker(1).createTopic("flights", 3);
            try (SteadyWriter writer = new SteadyWriter(cluster, topic)) {
                writer.awaitMore();
                cluster.stop(3);
                damageIndex(cluster, 3, 1);
                cluster.start(3);
                writer.awaitMore();
                awaitRefilled(cluster, 3, 1);

                // The metadata too.
                cluster.stop(2);
                damageRaftLog(cluster, 2, 1);
                damageIndex(cluster, 2, 0);
                cluster.start(2);
                writer.awaitMore();
                awaitRefilled(cluster, 2, 2);
                cluster.awaitReady();
                // Otherwise leadership could return to the restarted brokers during the comparison.
                PreferredLeaders.elect(cluster);
                assertEqual(cluster, shards - 1);

                // They count: each of them is needed for a majority.
                cluster.stop(3);
                writer.awaitMore();

                // Its disk is bad: others do not fill it again and again.
                damageIndex(cluster, 3, 1);
                cluster.start(3);
                Awaitility.await("it is left alone")
                        .atMost(LONG)
                        .untilAsserted(() -> assertThat(cluster.describe(1).getProblemsList())
                                .anyMatch(problem -> problem.startsWith("Shard 1 is quarantined on broker 3")
                                        && problem.contains("at most once every 10 minutes")));
                writer.awaitMore();
                assertThat(cluster.describe(1).getMovesList()).isEmpty();

                List<String> acknowledged = writer.stop();
                assertThat(SteadyWriter.read(cluster, topic, 0))
                        .doesNotHaveDuplicates()
                        .containsSubsequence(acknowledged);
            }
        }
    }
}
