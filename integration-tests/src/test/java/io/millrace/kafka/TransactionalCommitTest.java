package io.millrace.kafka;

import static io.millrace.broker.access.Caller.BROKER;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.reflect.Reflection;
import io.millrace.broker.cluster.LeaderTable;
import io.millrace.broker.coordinator.CoordinatorThread;
import io.millrace.broker.core.Core;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.broker.group.ClassicGroups;
import io.millrace.broker.leader.PeerTransport;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.metadata.routing.PositionStanding;
import io.millrace.broker.metadata.routing.Router;
import io.millrace.broker.metadata.routing.ShardCommands;
import io.millrace.kafka.fault.KafkaError;
import io.millrace.kafka.group.KafkaGroupCoordinator;
import io.millrace.kafka.group.TransactionalCommit;
import io.millrace.kafka.group.state.ClassicGroup;
import io.millrace.kafka.metrics.Rebalances;
import io.millrace.replication.state.ShardCommand.StoredPosition;
import io.millrace.replication.state.TransactionTag;
import io.millrace.replication.state.transaction.ProducerEpoch;
import io.millrace.replication.state.transaction.TransactionCommand.AddParticipants.Mode;
import io.millrace.testing.FullStage;
import io.millrace.time.Time;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Either the next owner of a partition sees the pending offset of a transaction, or the former owner's commit fails.
 * Each test runs a group coordinator on the shards of a broker. Its writes of offsets wait until the test announces the
 * leader of their shard.
 */
@FullStage
class TransactionalCommitTest {
    private static final int SELF = 1;
    private static final int TIMEOUT_SECONDS = 30;

    private static TestBroker broker;
    private static Core core;

    /** The name of the topic, the group and the transactional ID. */
    private final String name = UUID.randomUUID().toString();

    private final LeaderTable leaders = new LeaderTable();
    private final ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor();
    private final ExecutorService pool = Executors.newCachedThreadPool();
    private Partitions.Place input;
    private GroupConnection.Member member;
    private KafkaGroupCoordinator coordinator;

    @BeforeAll
    static void startBroker(@TempDir Path directory) {
        broker = TestBroker.startWithKafka(directory, "kafka.group-initial-delay=0ms");
        core = broker.broker.core();
    }

    @BeforeEach
    void loadAGroupWithOneMember() throws IOException {
        broker.createTopic(name, 1);
        input = core.partitions().place(BROKER, null, name, 0);
        try (GroupConnection kafka = new GroupConnection(broker)) {
            member = kafka.join(name, GroupConnection.assignment(name, 0));
        }
        coordinator = new KafkaGroupCoordinator(
                withOwnLeaders(core.groups().classic()),
                new CoordinatorThread(thread, Time.system(), System::nanoTime),
                core.localShards(),
                pool,
                Runnable::run,
                new ClassicGroup.Limits(10, 0),
                new Rebalances());
        coordinator.start();
        assertThat(coordinator.view(BROKER, name))
                .succeedsWithin(TIMEOUT_SECONDS, TimeUnit.SECONDS)
                .isNotNull();
    }

    @AfterEach
    void stopCoordinator() {
        thread.shutdownNow();
        pool.shutdownNow();
    }

    @AfterAll
    static void stopBroker() {
        broker.close();
    }

    @Test
    void aDelayedCommitSucceedsWhileItsMemberOwnsThePartition() {
        CompletableFuture<Short> commit = beginCommit();
        assertThat(stablePositions()).isEmpty();

        announceLeader();

        assertThat(get(commit)).isEqualTo(KafkaError.NONE);
        assertThat(stablePositions())
                .singleElement()
                .matches(position -> position.commit().isPending());
    }

    @Test
    void aDelayedCommitFailsIfTheNextOwnerMayHaveReadTheOldOffset() {
        CompletableFuture<Short> commit = beginCommit();
        assertThat(get(coordinator.leave(BROKER, name, List.of(new KafkaGroupCoordinator.Leaving(member.id(), "")))))
                .containsExactly(KafkaError.NONE);
        assertThat(stablePositions()).as("what the next owner reads").isEmpty();

        announceLeader();

        assertThat(get(commit))
                .as("the error that makes the former owner abort")
                .isEqualTo(KafkaError.UNKNOWN_MEMBER_ID);
        assertThat(stablePositions())
                .as("the late write, which shows that the member passed the first check")
                .singleElement()
                .matches(position -> position.commit().isPending());
    }

    private CompletableFuture<Short> beginCommit() {
        ProducerEpoch producer = get(core.transactions().init(BROKER, name, ProducerEpoch.NONE, 60_000));
        TransactionTag transaction =
                get(core.transactions().add(BROKER, name, producer, Mode.BEGIN, List.of(input.id())));
        var offsets = Map.of(input.shard().id(), List.of(new StoredPosition(input.id(), 5, -1, "")));
        return coordinator.commit(
                BROKER,
                name,
                new TransactionalCommit(transaction, producer, member.id(), "", member.generation(), offsets));
    }

    private void announceLeader() {
        leaders.announced(input.shard().id(), 1, SELF);
    }

    /**
     * Reads the positions as OffsetFetch does with {@code require_stable}. It does not show those without a commit, which the
     * broker creates in the background.
     */
    private List<PositionStanding> stablePositions() {
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(TIMEOUT_SECONDS);
        return core.groups().classic().positions(BROKER, name, ClusterImage::servingShards, true, deadline).stream()
                .filter(position ->
                        position.commit().isCommitted() || position.commit().isPending())
                .toList();
    }

    private ClassicGroups withOwnLeaders(ClassicGroups real) {
        PeerTransport noPeers = Reflection.newProxy(PeerTransport.class, (proxy, method, arguments) -> {
            throw new AssertionError("There is no other broker");
        });
        Router client = Router.inCluster(
                SELF, leaders, noPeers, broker -> true, real.partitions()::image, real.nanos()::getAsLong);
        return new ClassicGroups(
                real.partitions(),
                real.groups(),
                new ShardCommands(real.partitions(), 100, client, real.nanos()),
                real.positions(),
                real.completion(),
                real.coordinator(),
                real.link(),
                real.shares(),
                real.memory(),
                real.versions(),
                real.random(),
                real.nanos());
    }

    private static <T> T get(CompletableFuture<T> future) {
        return future.orTimeout(TIMEOUT_SECONDS, TimeUnit.SECONDS).join();
    }
}
