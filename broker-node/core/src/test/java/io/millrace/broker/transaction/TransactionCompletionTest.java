package io.millrace.broker.transaction;

import static io.millrace.replication.ShardRig.P0;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.millrace.broker.coordinator.CoordinatorThread;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.KeyRange;
import io.millrace.broker.metadata.image.Placement;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.image.TopicSet;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.metadata.routing.Router;
import io.millrace.broker.metadata.routing.Routes;
import io.millrace.broker.metadata.routing.ShardCommands;
import io.millrace.broker.name.Namespace;
import io.millrace.replication.ShardRig;
import io.millrace.replication.TestBatches;
import io.millrace.replication.state.NewBatch;
import io.millrace.replication.state.TransactionTag;
import io.millrace.replication.state.transaction.ProducerEpoch;
import io.millrace.replication.state.transaction.TransactionCommand.AddParticipants;
import io.millrace.replication.state.transaction.TransactionCommand.InitTransactions;
import io.millrace.replication.state.transaction.TransactionCommand.PrepareEnd;
import io.millrace.time.Time;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A committed transaction gets its marker in every partition, even if the coordinator first has outdated metadata. */
class TransactionCompletionTest {
    private static final String ID = "billing";
    private static final ProducerEpoch PRODUCER = new ProducerEpoch(1, (short) 0);
    private static final int HOME_SHARD = 1;
    private static final int PARTICIPANT_SHARD = 2;
    private static final ClusterImage BEFORE_THE_MOVE = withPartitionIn(HOME_SHARD, ClusterImage.EMPTY);
    private static final ClusterImage CURRENT = withPartitionIn(PARTICIPANT_SHARD, BEFORE_THE_MOVE);

    private final ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor();
    private volatile ClusterImage metadata = CURRENT;
    private ShardRig home;
    private ShardRig participant;
    private TransactionCompletion completion;

    @BeforeEach
    @SuppressWarnings("NullAway") // All commands are local.
    void prepareACommit(@TempDir Path homeDirectory, @TempDir Path participantDirectory) {
        home = new ShardRig(homeDirectory);
        participant = new ShardRig(participantDirectory).withPartitions(P0);
        Partitions partitions = new Partitions(
                () -> metadata,
                shard -> shard == HOME_SHARD ? home.shard : participant.shard,
                Routes.alone(1, shard -> home.shard.leadership()));
        completion = new TransactionCompletion(
                partitions,
                new ShardCalls(
                        new ShardCommands(
                                partitions, 1, Router.standalone(partitions::image, home.time::getAsLong), home.time),
                        null,
                        Runnable::run),
                new CoordinatorThread(thread, Time.system(), home.time),
                new TransactionStats());

        home.execute(new InitTransactions(ID, ProducerEpoch.NONE, 60_000, PRODUCER.producerId()));
        home.execute(new AddParticipants(ID, PRODUCER, AddParticipants.Mode.BEGIN, List.of(P0), CURRENT.version()));
        ShardRig.get(participant.shard.append(
                new NewBatch(P0, TestBatches.transactional(PRODUCER.producerId(), 0, 0, "k", "v"), NewBatch.ANY_END)
                        .in(new TransactionTag(ID, 1)),
                participant.soon()));
        home.execute(new PrepareEnd(ID, PRODUCER, true, false, PrepareEnd.ANY_NUMBER, ProducerEpoch.NO_ID));
    }

    @AfterEach
    void close() {
        thread.shutdownNow();
        home.close();
        participant.close();
    }

    @Test
    void reachesAPartitionThatHasMovedToAnotherShard() {
        assertCommitsAfterAnAttemptWith(BEFORE_THE_MOVE);
    }

    @Test
    void reachesAPartitionThatIsNewerThanTheMetadata() {
        assertCommitsAfterAnAttemptWith(ClusterImage.EMPTY);
    }

    private void assertCommitsAfterAnAttemptWith(ClusterImage outdated) {
        metadata = outdated;
        completeActiveTransactions();
        assertThat(lastStableOffset()).isZero();

        metadata = CURRENT;
        await().atMost(Duration.ofSeconds(30)).untilAsserted(() -> {
            completeActiveTransactions();
            assertThat(home.shard.transactions().active()).isEmpty();
        });

        assertThat(lastStableOffset())
                .as("the offset after the record and its marker")
                .isEqualTo(2);
    }

    /** Does what {@link TransactionRecovery} does once a second. */
    private void completeActiveTransactions() {
        home.shard.transactions().active().forEach(prepared -> ShardRig.get(completion.complete(home.shard, prepared)));
    }

    private long lastStableOffset() {
        return Objects.requireNonNull(participant.shard.partition(P0)).lastStableOffset();
    }

    private static ClusterImage withPartitionIn(int shard, ClusterImage previous) {
        Topic.Partition partition =
                new Topic.Partition(KeyRange.divide(1).get(0), List.of(), List.of(new Topic.Link(shard, 0, 0)));
        Topic topic = new Topic(
                P0.topic(),
                Namespace.DEFAULT,
                "invoices",
                Topic.State.LIVE,
                Placement.RANGES,
                1,
                List.of(partition),
                Map.of(),
                Map.of(),
                List.of(),
                Map.of());
        return previous.next().topics(TopicSet.of(List.of(topic))).build();
    }
}
