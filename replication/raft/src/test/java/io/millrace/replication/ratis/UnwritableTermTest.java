package io.millrace.replication.ratis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.millrace.replication.ratis.recovery.RaftDirectory;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A replica that cannot store its term or vote stops, because it would forget them at the next start. */
@Timeout(120)
class UnwritableTermTest {
    @Test
    void aReplicaThatCannotStoreItsTermStops(@TempDir Path directory) throws Exception {
        try (TestRaftGroup cluster = new TestRaftGroup(directory, 3)) {
            TestRaftGroup.Node first = cluster.awaitLeader();
            cluster.propose(first, "a", 100).get(20, TimeUnit.SECONDS);
            TestRaftGroup.Node second = cluster.node(first.id % 3 + 1);
            TestRaftGroup.Node third = cluster.node(second.id % 3 + 1);
            // The third replica may lag behind the majority, and still be storing the first term.
            cluster.awaitEqual(List.of("a"));
            // Ratis writes a new term file under this name first. The directory makes that fail, as a full disk does.
            Path current = raftFiles(third);
            assertThat(current.resolve("raft-meta")).exists();
            Files.createDirectory(current.resolve("raft-meta.tmp"));

            first.host.transfer(0, second.voter, 10_000).get(20, TimeUnit.SECONDS);

            await().atMost(Duration.ofSeconds(30))
                    .untilAsserted(() -> assertThat(cluster.failStops)
                            .anySatisfy(stop -> assertThat(stop).startsWith(third.id + ": ")));
            assertThat(cluster.failStops).allSatisfy(stop -> assertThat(stop).startsWith(third.id + ": "));
        }
    }

    @Test
    void aConcurrentWriteOfTheTermClosesOnlyTheReplica(@TempDir Path directory) throws Exception {
        try (TestRaftGroup cluster = new TestRaftGroup(directory, 3)) {
            TestRaftGroup.Node first = cluster.awaitLeader();
            cluster.propose(first, "a", 100).get(20, TimeUnit.SECONDS);
            cluster.awaitEqual(List.of("a"));
            TestRaftGroup.Node second = cluster.node(first.id % 3 + 1);
            TestRaftGroup.Node third = cluster.node(second.id % 3 + 1);

            await().pollInSameThread().until(() -> {
                TestRaftGroup.Node leader = cluster.awaitLeader();
                var election = leader.host.transfer(0, (leader.id == first.id ? second : first).voter, 10_000);
                renameTermFilesUntil(election, raftFiles(third));
                return !third.host.quarantined().isEmpty() || !cluster.failStops.isEmpty();
            });

            assertThat(cluster.failStops).isEmpty();
            assertThat(third.host.quarantined().get(0)).isInstanceOf(ClosedByRaftException.class);
            cluster.stop(third.id);
            cluster.start(third.id);
            cluster.propose(cluster.awaitLeader(), "b", 100).get(20, TimeUnit.SECONDS);
            cluster.awaitEqual(List.of("a", "b"));
        }
    }

    @Test
    void aReplicaThatCannotStoreItsMembersClosesAndCanBeReopened(@TempDir Path directory) throws Exception {
        try (TestRaftGroup cluster = new TestRaftGroup(directory, 3)) {
            TestRaftGroup.Node first = cluster.awaitLeader();
            cluster.propose(first, "a", 100).get(20, TimeUnit.SECONDS);
            cluster.awaitEqual(List.of("a"));
            TestRaftGroup.Node second = cluster.node(first.id % 3 + 1);
            TestRaftGroup.Node third = cluster.node(second.id % 3 + 1);
            Path obstacle = Files.createDirectory(raftFiles(third).resolve("raft-meta.conf.tmp"));

            // Each term begins with a configuration entry.
            first.host.transfer(0, second.voter, 10_000).get(20, TimeUnit.SECONDS);

            await().atMost(Duration.ofSeconds(30))
                    .untilAsserted(() ->
                            assertThat(third.host.quarantined().get(0)).isInstanceOf(ClosedByRaftException.class));
            cluster.stop(third.id);
            Files.delete(obstacle);
            cluster.start(third.id);
            cluster.propose(cluster.awaitLeader(), "b", 100).get(20, TimeUnit.SECONDS);
            cluster.awaitEqual(List.of("a", "b"));
            assertThat(cluster.failStops).isEmpty();
        }
    }

    /** Renames each new term file before its writer does, as a second writer in Ratis would. */
    private static void renameTermFilesUntil(Future<?> end, Path current) {
        File temporary = current.resolve("raft-meta.tmp").toFile();
        File target = current.resolve("raft-meta").toFile();
        while (!end.isDone()) {
            var _ = temporary.renameTo(target);
        }
    }

    private static Path raftFiles(TestRaftGroup.Node node) {
        String group = RaftDirectory.groupId(TestShard.CLUSTER, 0).getUuid().toString();
        return node.path.resolve("raft").resolve(group).resolve("current");
    }
}
