package io.millrace.replication.ratis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.millrace.replication.DiskReplica;
import io.millrace.replication.RaftVoter;
import io.millrace.replication.TestBatches;
import io.millrace.replication.checkpoint.LeasedSource;
import io.millrace.replication.net.Wire;
import io.millrace.replication.payload.PayloadEvents;
import io.millrace.replication.payload.PayloadExchange;
import io.millrace.replication.peer.payload.ShardLeader;
import io.millrace.replication.ratis.RatisConfig.Retained;
import io.millrace.replication.ratis.recovery.RaftDirectory;
import io.millrace.replication.state.EntryResult;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.ShardCommand;
import io.millrace.testing.DiskImage;
import io.millrace.testing.FullStage;
import io.millrace.time.Time;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A replica that needs what no Raft log has any more goes on from a checkpoint of another one, over Ratis. */
@FullStage
@Timeout(240)
class CatchUpTest {
    private static final PartitionId PARTITION = new PartitionId(new UUID(1, 1), 0);
    private static final int SHARD = DiskReplica.SHARD;
    private static final Duration LONG = Duration.ofSeconds(60);

    @TempDir
    Path directory;

    private final LocalStreams.Net net = new LocalStreams.Net();
    private final List<String> failStops = new CopyOnWriteArrayList<>();
    private final List<RaftVoter> voters = new ArrayList<>();
    private final Map<Integer, InetSocketAddress> addresses = new ConcurrentHashMap<>();
    private final Map<Integer, Node> nodes = new TreeMap<>();
    private final List<String> expected = new ArrayList<>();

    /** One broker with a replica whose Raft log keeps next to nothing. */
    private final class Node {
        final RaftVoter voter;
        final DiskReplica replica;
        final AtomicInteger behind = new AtomicInteger();
        private final List<RaftVoter> initial;
        private final PayloadExchange exchange;
        private final LocalStreams streams;
        private final RatisHost host;

        Node(RaftVoter voter, List<RaftVoter> initial) throws IOException {
            this.voter = voter;
            addresses.put(voter.brokerId(), InetSocketAddress.createUnresolved(voter.host(), voter.raftPort()));
            this.initial = initial;
            Path own = place(voter.brokerId());
            Files.createDirectories(own.resolve("raft"));
            replica = new DiskReplica(own, voter.peerId(), Time.system(), System::nanoTime);
            exchange = new PayloadExchange(
                    new Deaf(), PayloadExchange.MAX_ATTACHED_BYTES, Long.MAX_VALUE, System::nanoTime);
            streams = new LocalStreams(net, voter.brokerId());
            exchange.attach(streams);
            host = RatisHost.start(
                    RatisConfig.member(
                                    TestShard.CLUSTER,
                                    voter.brokerId(),
                                    voter.incarnation(),
                                    voter.host(),
                                    voter.raftPort(),
                                    System::nanoTime)
                            .retaining(new Retained(10, 1 << 20))
                            .over(Wire.PLAIN, addresses::get),
                    List.of(spec()),
                    exchange,
                    new RatisEvents() {
                        @Override
                        public void behind(int shard) {
                            behind.incrementAndGet();
                        }
                    },
                    (what, cause) -> failStops.add(voter.brokerId() + ": " + what));
            net.listeners.put(voter.brokerId(), exchange);
            replica.shard.start(host.log(SHARD));
        }

        private RaftGroupSpec<EntryResult> spec() {
            return new RaftGroupSpec<>(SHARD, 0, replica.paths.raft(), replica.log, replica.shard.machine(), initial);
        }

        RaftDirectory raft() {
            return new RaftDirectory(replica.paths.raft(), TestShard.CLUSTER, SHARD);
        }

        /** As a broker does: copy while the old replica still listens, then close it, install, open the new one. */
        boolean catchUpFrom(Node other) throws IOException {
            replica.copyFrom(other.replica);
            host.remove(SHARD);
            replica.closeFiles();
            boolean installed =
                    replica.install(raft()).install(replica.shard.stats().appliedIndex());
            replica.open();
            host.add(spec());
            replica.shard.start(host.log(SHARD));
            return installed;
        }

        long applied() {
            return replica.shard.stats().appliedIndex();
        }

        void stop() {
            net.listeners.remove(voter.brokerId());
            replica.shard.close();
            host.close();
            exchange.close();
            streams.close();
            replica.close();
        }
    }

    private static final class Deaf implements PayloadEvents {
        @Override
        public void announced(ShardLeader leader) {}

        @Override
        public void full(int broker) {}

        @Override
        public void time(int broker, long wallMillis, long steadyMillis) {}

        @Override
        public void connection(int broker, boolean isUp) {}

        @Override
        public void died(int broker) {}
    }

    @BeforeEach
    void start() throws IOException {
        for (int id = 1; id <= 3; id++) {
            voters.add(TestRaftGroup.newVoter(id));
        }
        for (RaftVoter voter : voters) {
            nodes.put(voter.brokerId(), new Node(voter, voters));
        }
        Node leader = leader();
        leader.replica
                .shard
                .execute(
                        new ShardCommand.CreatePartitions(List.of(new ShardCommand.NewPartition(PARTITION, 0, 0))),
                        soon())
                .orTimeout(30, TimeUnit.SECONDS)
                .join();
    }

    @AfterEach
    void stop() {
        nodes.values().forEach(Node::stop);
        assertThat(failStops).isEmpty();
    }

    private static long soon() {
        return System.nanoTime() + TimeUnit.SECONDS.toNanos(30);
    }

    private Node node(int id) {
        Node found = nodes.get(id);
        if (found == null) {
            throw new IllegalArgumentException("no broker " + id);
        }
        return found;
    }

    private Node leader() {
        return await().atMost(LONG)
                .until(
                        () -> nodes.values().stream()
                                .filter(node -> node.replica.shard.leadership().leading())
                                .findFirst()
                                .orElse(null),
                        leading -> leading != null);
    }

    /** Each an entry of its own. */
    private void append(int count) {
        Node leader = leader();
        for (int i = 0; i < count; i++) {
            String value = "v" + expected.size() + "x".repeat(3_000);
            expected.add(value);
            leader.replica
                    .shard
                    .append(PARTITION, TestBatches.plain(value), soon())
                    .orTimeout(30, TimeUnit.SECONDS)
                    .join();
        }
    }

    /** Ratis begins a segment of the log with each term, and purges whole ones. */
    private void changeLeader(int to) throws Exception {
        leader().host.transfer(SHARD, node(to).voter, 20_000).get(40, TimeUnit.SECONDS);
        await().atMost(LONG).until(() -> node(to).replica.shard.leadership().leading());
    }

    private void awaitEqual(Node node) {
        await().atMost(LONG)
                .until(() -> node.replica.shard.partition(PARTITION) != null
                        && node.replica.values(PARTITION).size() >= expected.size());
        assertThat(node.replica.values(PARTITION)).isEqualTo(expected);
    }

    private boolean isReconfigured(List<RaftVoter> next) {
        Node leader = leader();
        return leader.host
                .reconfigure(SHARD, leader.host.replicas(SHARD).voters(), next, 20_000)
                .handle((done, failure) -> failure == null)
                .orTimeout(40, TimeUnit.SECONDS)
                .join();
    }

    private void stopNode(int id) {
        node(id).stop();
        nodes.remove(id);
    }

    /** Stops one replica, and goes on without it until nobody has what it needs. Returns the one that leads then. */
    private Node leaveBehind(int id) throws Exception {
        long last = node(id).applied();
        stopNode(id);
        List<Integer> left = List.copyOf(nodes.keySet());
        for (int round = 0; round < 2; round++) {
            for (int next : left) {
                append(20);
                if (!leader().equals(node(next))) {
                    changeLeader(next);
                }
            }
        }
        append(10);
        await().atMost(LONG).until(() -> {
            nodes.values().forEach(node -> node.replica.shard.files().checkpoint());
            return nodes.values().stream().allMatch(node -> node.host.log(SHARD).firstIndex() > last + 1);
        });
        return leader();
    }

    /** One that led is killed, and nobody keeps an entry of its term, but all that came after. Returns its broker. */
    private int endOfATerm() throws IOException {
        append(30);
        Node first = leader();
        int id = first.voter.brokerId();
        long last = first.applied();
        await().atMost(LONG).until(() -> nodes.values().stream().allMatch(node -> node.applied() == last));
        DiskImage.copy(place(id), directory.resolve("killed"));
        stopNode(id);
        append(30);
        await().atMost(LONG).until(() -> {
            nodes.values().forEach(node -> node.replica.shard.files().checkpoint());
            return nodes.values().stream().allMatch(node -> node.host.log(SHARD).firstIndex() > 0);
        });
        assertThat(nodes.values())
                .allSatisfy(
                        node -> assertThat(node.host.log(SHARD).firstIndex()).isEqualTo(last + 1));
        return id;
    }

    private Path place(int id) {
        return directory.resolve("b" + id);
    }

    /** As it was when it was killed. */
    private void returnKilled(int id) throws IOException {
        Files.move(place(id), directory.resolve("stopped"));
        Files.move(directory.resolve("killed"), place(id));
        nodes.put(id, new Node(voters.get(id - 1), voters));
    }

    private void restart(int id) throws IOException {
        stopNode(id);
        nodes.put(id, new Node(voters.get(id - 1), voters));
    }

    @Test
    @FullStage
    void goesOnWhereTheLogOfTheOthersBeginsRightBehindItsOwn() throws Exception {
        int late = endOfATerm();

        returnKilled(late);

        awaitEqual(node(late));
        assertThat(node(late).behind).hasValue(0);
    }

    @Test
    @FullStage
    void copiesWhereNobodyKnowsAnyMoreWhetherTheLogsFit() throws Exception {
        int late = endOfATerm();
        for (int id : List.copyOf(nodes.keySet())) {
            restart(id);
        }
        Node leader = leader();

        returnKilled(late);
        await().atMost(LONG).until(() -> node(late).behind.get() > 0);
        assertThat(node(late).catchUpFrom(leader)).isTrue();

        awaitEqual(node(late));
    }

    @Test
    @FullStage
    void needsNoCopyWhereItsCheckpointSaysThatTheLogsFit() throws Exception {
        int late = endOfATerm();
        for (int id : List.copyOf(nodes.keySet())) {
            restart(id);
        }

        // It was stopped in good order: its checkpoint holds all that it had.
        nodes.put(late, new Node(voters.get(late - 1), voters));

        awaitEqual(node(late));
        assertThat(node(late).behind).hasValue(0);
    }

    @Test
    void goesOnFromACheckpoint() throws Exception {
        append(30);
        int late = leader().voter.brokerId() % 3 + 1;
        awaitEqual(node(late));
        Node leader = leaveBehind(late);

        Node returned = new Node(voters.get(late - 1), voters);
        nodes.put(late, returned);
        await().atMost(LONG).until(() -> returned.behind.get() > 0);
        assertThat(returned.replica.values(PARTITION)).hasSizeLessThan(expected.size());

        assertThat(returned.catchUpFrom(leader)).isTrue();

        awaitEqual(returned);
        append(20);
        awaitEqual(returned);
        // It votes and leads as others do, and starts as others do.
        changeLeader(late);
        append(20);
        stopNode(late);
        append(5);
        Node again = new Node(voters.get(late - 1), voters);
        nodes.put(late, again);
        awaitEqual(again);
        assertThat(again.replica.install(again.raft()).deleteReplaced(bytes -> true))
                .isTrue();
    }

    @Test
    void aNewReplicaBeginsWithACheckpoint() throws Exception {
        append(30);
        int leaving = leader().voter.brokerId() % 3 + 1;
        Node leader = leaveBehind(leaving);
        RaftVoter voter = TestRaftGroup.newVoter(4);
        Node fresh = new Node(voter, List.of());
        nodes.put(4, fresh);
        List<RaftVoter> next = new ArrayList<>(voters);
        next.removeIf(each -> each.brokerId() == leaving);
        next.add(voter);
        // Ratis feeds a newcomer before it counts, and gives up where that one is closed meanwhile.
        CompletableFuture<Void> first = leader.host.reconfigure(SHARD, voters, next, 20_000);
        await().atMost(LONG).until(() -> fresh.behind.get() > 0);
        assertThat(first).isNotDone();

        assertThat(fresh.catchUpFrom(leader)).isTrue();

        await().atMost(LONG).until(() -> first.isDone() && (!first.isCompletedExceptionally() || isReconfigured(next)));
        append(10);
        awaitEqual(fresh);
    }

    /** The log of the source does not go on without the one that copies. */
    @Test
    @FullStage
    void theSourceKeepsWhatComesAfterACheckpointThatIsCopied() throws Exception {
        append(10);
        int late = leader().voter.brokerId() % 3 + 1;
        Node leader = leaveBehind(late);
        long mark;
        try (LeasedSource leased = new LeasedSource(leader.replica.checkpoints)) {
            mark = leased.manifest().mark().raftIndex();
            int other = nodes.keySet().stream()
                    .filter(id -> id != leader.voter.brokerId())
                    .findFirst()
                    .orElseThrow();
            append(6);
            changeLeader(other);
            changeLeader(leader.voter.brokerId());
            append(12); // in all more than the log keeps for those who are behind, less than for those who copy
            for (int i = 0; i < 5; i++) {
                leader.replica.shard.files().checkpoint();
            }
            assertThat(leader.host.log(SHARD).firstIndex()).isLessThanOrEqualTo(mark + 1);
        }
        await().atMost(LONG).until(() -> {
            leader.replica.shard.files().checkpoint();
            return leader.host.log(SHARD).firstIndex() > mark + 1;
        });
    }

    @Test
    @FullStage
    void aReplicaThatHasItAllIsLeftAlone() throws Exception {
        append(30);
        Node follower = node(leader().voter.brokerId() % 3 + 1);
        awaitEqual(follower);
        await().atMost(LONG).until(() -> follower.applied() >= leader().applied());

        assertThat(follower.catchUpFrom(leader())).isFalse();

        append(10);
        awaitEqual(follower);
    }
}
