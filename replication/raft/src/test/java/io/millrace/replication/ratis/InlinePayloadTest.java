package io.millrace.replication.ratis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.millrace.replication.payload.InlineCopies;
import io.millrace.replication.payload.InlineCopies.Segment;
import io.millrace.replication.ratis.TestRaftGroup.Node;
import io.millrace.replication.ratis.recovery.EntryEnvelope;
import io.millrace.replication.ratis.recovery.RaftDirectory;
import io.millrace.replication.ratis.recovery.RaftLogReplay;
import io.millrace.replication.ratis.recovery.SegmentBytes;
import io.millrace.testing.Nightly;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Three replicas whose leader puts small payloads inside the entries. */
class InlinePayloadTest {
    private static final long MIB = 1 << 20;

    private final List<String> names = new ArrayList<>();

    @TempDir
    Path directory;

    private CompletableFuture<Long> propose(TestRaftGroup group, Node leader, int payloadBytes) {
        names.add("e" + names.size());
        leader.log().inlineWhile(() -> true);
        return group.propose(leader, names.get(names.size() - 1), payloadBytes).orTimeout(30, TimeUnit.SECONDS);
    }

    private static int follower(Node leader) {
        return leader.id % 3 + 1;
    }

    @Test
    void aSmallPayloadNeedsNoFlushOfTheShardLogAndItsLostFrameIsWrittenAgain() throws IOException {
        try (TestRaftGroup group = new TestRaftGroup(directory, 3)) {
            Node leader = group.awaitLeader();
            for (int i = 0; i < 20; i++) {
                propose(group, leader, 1 << 10).join();
            }
            group.awaitEqual(names);
            assertThat(group.nodes()).allMatch(node -> node.shardLog.flushes() == 0);

            Path frames = group.node(follower(leader)).path.resolve("frames");
            group.stop(follower(leader));
            Files.delete(frames);
            // The follower catches up with both kinds of entry in turn.
            for (int i = 0; i < 60; i++) {
                propose(group, leader, i % 20 == 0 ? InlineCopies.MAX_BYTES + 1 : InlineCopies.MAX_BYTES)
                        .join();
            }
            assertThat(leader.shardLog.maxUnflushedBytes()).isLessThan(512 << 10);
            Node returned = group.start(follower(leader));

            group.awaitEqual(names);
            assertThat(returned.shardLog.flushes()).isPositive();
            assertThat(group.failStops).isEmpty();
        }
    }

    @Test
    void aFollowerRefusesADamagedPayloadAndKeepsOnlyHeadersForItsApplyThread() throws IOException {
        try (TestRaftGroup group = new TestRaftGroup(directory, 1)) {
            var machine = ((RatisLog<Long>) group.awaitLeader().log()).stateMachine();
            LogEntryProto intact = SegmentBytes.proposal(1, 7, new byte[InlineCopies.MAX_BYTES], true);
            byte[] bytes = intact.toByteArray();
            bytes[bytes.length / 2] ^= 1;
            var request = AppendEntriesRequestProto.newBuilder().addEntries(LogEntryProto.parseFrom(bytes));

            assertThatThrownBy(() -> machine.data().withoutPayloads(request.build()))
                    .hasMessageContaining("does not match its checksum");
            LogEntryProto kept =
                    machine.startTransaction(intact, RaftPeerRole.FOLLOWER).getLogEntry();
            assertThat(kept.getSerializedSize()).isLessThan(100);
            assertThat(EntryEnvelope.of(kept)).usingRecursiveComparison().isEqualTo(EntryEnvelope.of(intact));
        }
    }

    @Test
    void theReplayOfAStoppedReplicaFindsPayloadsWhoseFramesAreLost() throws IOException {
        try (TestShard shard = TestShard.open(directory)) {
            shard.log().inlineWhile(() -> true);
            shard.propose("small", 100).join();
            shard.propose("large", InlineCopies.MAX_BYTES + 1).join();
            shard.propose("after", 100).join();
        }
        try (FileShardLog empty = FileShardLog.open(directory.resolve("no frames"))) {
            ListMachine machine = new ListMachine(directory.resolve("checkpoint"), empty);

            var replayed = new RaftLogReplay(new RaftDirectory(TestShard.segments(directory)), empty, machine).run();

            assertThat(machine.bodies).singleElement().asString().startsWith("small:100:");
            assertThat(replayed.damage()).isEmpty();
        }
    }

    @Test
    void anOldCopyLeavesTheLogsOfAllReplicasOfAnIdleShard() throws IOException {
        try (TestRaftGroup group = new TestRaftGroup(directory, 3)) {
            Node leader = group.awaitLeader();
            propose(group, leader, 1 << 10).join();
            group.awaitEqual(names);
            long copy = leader.host.end(0).index();
            group.nodes().forEach(InlinePayloadTest::checkpoint);
            assertThat(leader.log().missingPaddingBytes()).isZero();

            group.skippedNanos.set(InlineCopies.MAX_AGE.toNanos());

            assertThat(leader.log().missingPaddingBytes()).isPositive();
            while (leader.log().missingPaddingBytes() > 0) {
                group.propose(leader, "p".repeat(64 << 10), 0).join();
            }
            await().atMost(Duration.ofSeconds(30)).untilAsserted(() -> {
                for (Node node : group.nodes()) {
                    checkpoint(node);
                    assertThat(new RaftDirectory(TestShard.segments(node.path)).beginsAtOrAfter(copy + 1))
                            .as("the log of broker %d begins after the copy", node.id)
                            .isTrue();
                }
            });
        }
    }

    /** The next term begins a segment, so a former leader's last entry is the last one of a closed segment. */
    @Test
    void aPurgeKeepsTheLastEntryOfAReplicaThatIsDown() throws IOException {
        try (TestRaftGroup group = new TestRaftGroup(directory, 3)) {
            Node former = group.awaitLeader();
            propose(group, former, 1).join();
            group.awaitEqual(names);
            long last = former.host.end(0).index();
            group.stop(former.id);
            Node leader = group.awaitLeader();
            for (int i = 0; i < 3; i++) {
                propose(group, leader, 1).join();
            }

            var _ = leader.log().purgeInline(last);
            checkpoint(leader);
            assertThat(leader.log().firstIndex()).isLessThanOrEqualTo(last);

            group.start(former.id);
            group.awaitEqual(names);
            await().atMost(Duration.ofSeconds(30)).until(() -> {
                checkpoint(leader);
                return leader.log().firstIndex() > last;
            });
        }
    }

    /** The first purge ends before the damage, so Ratis restarts the appender for a follower that needs no copy yet. */
    @Test
    void aLeaderPurgesEntriesThatItCannotReadSoThatTheFollowerCopiesACheckpoint() throws IOException {
        try (TestRaftGroup group = new TestRaftGroup(directory, 3)) {
            Node leader = group.awaitLeader();
            int down = follower(leader);
            propose(group, leader, 1).join();
            group.awaitEqual(names);
            group.stop(down);
            // Ratis caches only a few segments, among them the one that the follower needs next.
            for (int i = 0; i < 16 * MIB / InlineCopies.MAX_BYTES; i++) {
                propose(group, leader, InlineCopies.MAX_BYTES).join();
                if (i == 3 * MIB / InlineCopies.MAX_BYTES) {
                    checkpoint(leader);
                }
            }
            Path files = TestShard.segments(leader.path);
            Segment damaged = new RaftDirectory(files).segments().get(4);
            Path file = files.resolve("log_" + damaged.first() + "-" + damaged.last());
            byte[] bytes = Files.readAllBytes(file);
            bytes[bytes.length / 2] ^= 1;
            Files.write(file, bytes);

            group.start(down);
            await().atMost(Duration.ofSeconds(20)).until(() -> leader.log().firstIndex() > 0);
            checkpoint(leader);

            await().atMost(Duration.ofSeconds(20)).until(() -> group.behind.containsKey(down));
            assertThat(leader.log().firstIndex()).isGreaterThan(damaged.last());
            propose(group, leader, 1).join();
            assertThat(group.failStops).isEmpty();
        }
    }

    @Test
    @Nightly
    void theLogStaysBoundedWhileAReplicaIsDownAndShrinksWhenItIsBack() throws IOException {
        try (TestRaftGroup group = new TestRaftGroup(directory, 3)) {
            Node leader = group.awaitLeader();
            int down = follower(leader);
            int other = 6 - leader.id - down;
            propose(group, leader, 1).join();
            group.awaitEqual(names);
            group.stop(down);
            for (int i = 1; i <= 300 * MIB / InlineCopies.MAX_BYTES; i++) {
                CompletableFuture<Long> written = propose(group, leader, InlineCopies.MAX_BYTES);
                if (i % 32 == 0) {
                    written.join();
                }
                if (i % 1024 == 0) {
                    checkpoint(leader);
                    checkpoint(group.node(other));
                }
            }
            assertThat(logBytes(leader)).isBetween(250 * MIB, 260 * MIB);
            assertThat(logBytes(group.node(other))).isBetween(250 * MIB, 260 * MIB);

            group.stop(other);
            long begin = System.nanoTime();
            group.start(other);
            Duration start = Duration.ofNanos(System.nanoTime() - begin);
            System.out.printf("inline: a replica with the longest Raft log starts in %d ms%n", start.toMillis());
            assertThat(start).isLessThan(Duration.ofSeconds(30));
            group.start(down);
            group.awaitEqual(names);

            await().atMost(Duration.ofSeconds(30)).until(() -> {
                group.nodes().forEach(InlinePayloadTest::checkpoint);
                return group.nodes().stream().allMatch(node -> logBytes(node) < 70 * MIB);
            });
            assertThat(group.behind.get(down)).as("copies of a checkpoint").isNull();
        }
    }

    private static void checkpoint(Node node) {
        node.log().checkpointed(node.machine.checkpoint());
    }

    private static long logBytes(Node node) {
        try {
            return new RaftDirectory(TestShard.segments(node.path))
                    .segments().stream().mapToLong(Segment::bytes).sum();
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }
}
