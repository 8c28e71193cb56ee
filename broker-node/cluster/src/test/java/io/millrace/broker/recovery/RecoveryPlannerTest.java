package io.millrace.broker.recovery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.broker.cluster.Peer;
import io.millrace.broker.metadata.image.BrokerEntry;
import io.millrace.broker.metadata.image.BrokerTransitions;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.Formats;
import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.broker.metadata.image.Placement;
import io.millrace.broker.metadata.image.ShardEntry;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.image.TopicChanges;
import io.millrace.broker.metadata.layout.Reassignment;
import io.millrace.broker.metadata.replica.ImageParts;
import io.millrace.broker.metadata.scale.ReassignmentChanges;
import io.millrace.broker.name.Namespace;
import io.millrace.error.FaultException;
import io.millrace.internal.v1.RecoveryInput;
import io.millrace.internal.v1.SurvivingReplica;
import io.millrace.internal.v1.SurvivingReplica.Copy;
import io.millrace.internal.v1.SurvivingReplica.Voter;
import io.millrace.internal.v1.SurvivorReport;
import io.millrace.replication.state.EpochStart;
import io.millrace.replication.state.Partition;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.Position;
import io.millrace.replication.state.ShardCommand;
import io.millrace.replication.state.gap.OffsetGap;
import io.millrace.replication.state.mode.WriteMode;
import io.millrace.replication.state.queue.QueueChange;
import io.millrace.replication.state.queue.QueueCommands;
import io.millrace.replication.state.queue.QueueRows;
import io.millrace.replication.state.recovery.ShardContents;
import io.millrace.replication.state.row.EpochRow;
import io.millrace.replication.state.row.FencedRow;
import io.millrace.replication.state.row.PartitionRow;
import io.millrace.replication.state.row.PositionRow;
import io.millrace.replication.state.row.ReassignmentRow;
import io.millrace.replication.state.row.ReassignmentRow.Phase;
import io.millrace.replication.state.row.ShardRow;
import io.millrace.replication.state.row.Slots;
import io.millrace.replication.state.row.TransactionRows;
import io.millrace.replication.state.transaction.ProducerEpoch;
import io.millrace.replication.state.transaction.Transaction;
import io.millrace.storage.PartitionIndex;
import io.millrace.storage.Rows;
import io.millrace.storage.index.IndexConfig;
import io.millrace.storage.index.IndexMemory;
import io.millrace.storage.index.PartitionIndexes;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.assertj.core.groups.Tuple;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Five brokers; the metadata is on 1, 2 and 3, and a partition moves from shard 1 to shard 2. */
final class RecoveryPlannerTest {
    private static final UUID CLUSTER = new UUID(1, 1);
    private static final PartitionId MOVED = new PartitionId(new UUID(2, 2), 0);
    private static final int MOVED_BASE = 40_000;
    private static final long END = 100;

    @TempDir
    static Path directory;

    private static IndexMemory memory;
    private static PartitionIndex sourceIndex;
    private static PartitionIndex targetIndex;

    enum MetadataStage {
        BEFORE,
        OPEN,
        COMMITTED,
        CONFIRMED
    }

    private enum SourceStage {
        SERVING,
        FENCED,
        DELETED
    }

    private enum TargetStage {
        EMPTY,
        COPYING,
        COMPLETE,
        SERVING
    }

    @BeforeAll
    static void open() {
        memory = IndexMemory.small();
        sourceIndex = PartitionIndexes.open(directory.resolve("1"), IndexConfig.DEFAULT, memory, (what, cause) -> {});
        targetIndex = PartitionIndexes.open(directory.resolve("2"), IndexConfig.DEFAULT, memory, (what, cause) -> {});
    }

    @AfterAll
    static void close() {
        sourceIndex.close();
        targetIndex.close();
        memory.close();
    }

    private static ClusterImage changed(ClusterImage.Outcome outcome) {
        return ((ClusterImage.Outcome.Changed) outcome).image();
    }

    private static ClusterImage image(MetadataStage stage) {
        List<Integer> replicas = List.of(1, 2, 3);
        ClusterImage image = changed(BrokerTransitions.form(
                ClusterImage.EMPTY,
                CLUSTER,
                List.of(
                        new ShardEntry(0, ShardEntry.Kind.METADATA, replicas),
                        new ShardEntry(1, ShardEntry.Kind.DATA, List.of(1, 4, 5)),
                        new ShardEntry(2, ShardEntry.Kind.DATA, List.of(1, 4, 5)))));
        image = changed(image.raiseFormats(Formats.OLDEST));
        for (int id = 1; id <= 5; id++) {
            image = changed(BrokerTransitions.register(
                    image, BrokerEntry.of(id, id, "", "host", 1, new Peer(id, id, "host", 2, 3, 4))));
        }
        image = changed(TopicChanges.create(
                image,
                new ClusterImage.NewTopic(
                        MOVED.topic(),
                        Namespace.DEFAULT,
                        "orders",
                        1,
                        3,
                        Placement.MODULO,
                        Map.of(),
                        Map.of(),
                        List.of(),
                        null)));
        image = changed(TopicChanges.ready(image, MOVED.topic()));
        if (stage != MetadataStage.BEFORE) {
            image = changed(ReassignmentChanges.begin(
                    image, new Reassignment.Request(1, 2, List.of(MOVED), List.of(), Reassignment.Reason.MANUAL)));
        }
        long id = image.version();
        if (stage.compareTo(MetadataStage.COMMITTED) >= 0) {
            image = changed(ReassignmentChanges.commit(image, id, MOVED_BASE - ReassignmentChanges.EPOCH_GAP));
        }
        if (stage == MetadataStage.CONFIRMED) {
            image = changed(ReassignmentChanges.confirm(changed(ReassignmentChanges.confirm(image, id, 1)), id, 2));
        }
        return image;
    }

    private static SurvivingReplica.Builder replica(
            int shard, int broker, long lastTerm, long lastIndex, int... voters) {
        SurvivingReplica.Builder replica = SurvivingReplica.newBuilder()
                .setShard(shard)
                .setIncarnation(broker)
                .setHasState(true)
                .setTerm(lastTerm)
                .setLastTerm(lastTerm)
                .setLastIndex(lastIndex)
                .setReassignmentEnded(true);
        Arrays.stream(voters)
                .forEach(
                        id -> replica.addVoters(Voter.newBuilder().setBroker(id).setIncarnation(id)));
        return replica;
    }

    private static SurvivorReport.Builder report(int broker, SurvivingReplica.Builder... replicas) {
        SurvivorReport.Builder report =
                SurvivorReport.newBuilder().setClusterId(IdBytes.of(CLUSTER)).setBroker(broker);
        Arrays.stream(replicas).forEach(report::addReplicas);
        return report;
    }

    private static SurvivorReport.Builder first(ClusterImage image, SurvivingReplica.Builder... replicas) {
        return report(1, replicas)
                .addReplicas(replica(0, 1, 1, 50, 1, 2, 3))
                .addAllMetadata(ImageParts.split(image, ClusterImage.EMPTY));
    }

    private static RecoveryInput.Builder input(List<Integer> lost, SurvivorReport.Builder... reports) {
        RecoveryInput.Builder input = RecoveryInput.newBuilder().addAllLostBrokers(lost);
        Arrays.stream(reports).forEach(input::addReports);
        return input;
    }

    private static void assertRefused(RecoveryInput.Builder input, String reason) {
        assertThatThrownBy(() -> RecoveryPlanner.plan(input.build()))
                .isInstanceOf(FaultException.class)
                .hasMessageContaining(reason);
    }

    private static Partition partition(Rows rows, int base, long end) {
        return Partition.fresh(new ShardCommand.NewPartition(MOVED, base, 0), ShardRow.takeHandle(rows))
                .extendedTo(end, 0, 0);
    }

    private static void fill(Rows source, SourceStage sourceStage, Rows target, TargetStage targetStage) {
        long id = image(MetadataStage.OPEN).version();
        ReassignmentRow leaving = ReassignmentRow.get(source).begun(id, false);
        ReassignmentRow arriving = ReassignmentRow.get(target).begun(id, true);
        switch (sourceStage) {
            case SERVING -> PartitionRow.create(source, partition(source, 0, END - 10));
            case FENCED -> {
                FencedRow.create(source, new FencedRow(partition(source, 0, END), true, 0));
                ReassignmentRow.put(source, leaving.in(Phase.CUTOVER));
            }
            case DELETED -> ReassignmentRow.put(source, leaving.in(Phase.DONE));
        }
        switch (targetStage) {
            case EMPTY -> {}
            case COPYING -> {
                FencedRow.create(target, new FencedRow(partition(target, 0, END / 2), false, 0));
                ReassignmentRow.put(target, arriving);
            }
            case COMPLETE -> {
                FencedRow.create(target, new FencedRow(partition(target, MOVED_BASE, END), true, 0));
                ReassignmentRow.put(target, arriving.in(Phase.CUTOVER));
            }
            case SERVING -> {
                PartitionRow.create(target, partition(target, MOVED_BASE, END + 10));
                ReassignmentRow.put(target, arriving.in(Phase.DONE));
            }
        }
    }

    private static SurvivingReplica.Builder described(int shard, Rows rows) {
        SurvivingReplica.Builder replica = replica(shard, 1, 1, 50, 1, 4, 5);
        ShardContents.describe(rows, replica);
        return replica;
    }

    private static RecoveryPlan recover(RecoveryInput.Builder input, Rows source, Rows target) {
        RecoveryPlan plan = RecoveryPlanner.plan(input.build());
        for (RecoveryPlan.Part part : plan.shards()) {
            if (part.shard() != 0) {
                part.alignment()
                        .apply(part.shard() == 1 ? source : target, part.term(), part.raftIndex(), 1, List.of());
            }
        }
        return plan;
    }

    private static long longest(SurvivingReplica.Builder one, SurvivingReplica.Builder other, Predicate<Copy> which) {
        return Stream.concat(one.getPartitionsList().stream(), other.getPartitionsList().stream())
                .filter(which)
                .mapToLong(Copy::getLogEnd)
                .max()
                .orElse(0);
    }

    @ParameterizedTest
    @CsvSource({
        "BEFORE, true",
        "OPEN, true",
        "COMMITTED, true",
        "CONFIRMED, true",
        "COMMITTED, false",
        "CONFIRMED, false"
    })
    void aMovingPartitionGetsOneOwnerAndNoRecordIsDeleted(MetadataStage stage, boolean isMetadataLost) {
        for (SourceStage sourceStage : SourceStage.values()) {
            for (TargetStage targetStage : TargetStage.values()) {
                try (PartitionIndex.Transaction source = sourceIndex.begin();
                        PartitionIndex.Transaction target = targetIndex.begin()) {
                    fill(source, sourceStage, target, targetStage);
                    SurvivingReplica.Builder one = described(1, source);
                    SurvivingReplica.Builder two = described(2, target);
                    SurvivorReport.Builder report = first(image(stage), one, two);
                    RecoveryPlan plan = recover(
                            isMetadataLost
                                    ? input(List.of(2, 3, 4, 5), report)
                                    : input(List.of(4, 5), report).addShards(1).addShards(2),
                            source,
                            target);

                    String stages = sourceStage + " " + targetStage;
                    Topic.Partition placed = Objects.requireNonNull(plan.after().topic(MOVED.topic()))
                            .partitions()
                            .get(0);
                    Partition served = Objects.requireNonNull(
                            PartitionRow.find(placed.shard() == 1 ? source : target, MOVED), stages);
                    assertThat(served.epochBase()).as(stages).isEqualTo(placed.epochBase());
                    assertThat(PartitionRow.find(placed.shard() == 1 ? target : source, MOVED))
                            .as(stages)
                            .isNull();
                    for (Rows rows : List.of(source, target)) {
                        assertThat(FencedRow.handles(rows)).as(stages).isEmpty();
                        assertThat(ReassignmentRow.get(rows).phase()).as(stages).isEqualTo(Phase.DONE);
                    }
                    assertThat(longest(described(1, source), described(2, target), any -> true))
                            .as(stages)
                            .isEqualTo(longest(one, two, any -> true));
                    if (isMetadataLost) {
                        assertThat(served.logEnd())
                                .as(stages)
                                .isEqualTo(longest(one, two, copy -> copy.getState() != Copy.State.INCOMPLETE));
                        assertThat(plan.after().layout().reassignments()).isEmpty();
                    }
                }
            }
        }
    }

    @Test
    void theCopyOfACancelledMoveDoesNotReplaceItsSource() {
        try (PartitionIndex.Transaction source = sourceIndex.begin();
                PartitionIndex.Transaction target = targetIndex.begin()) {
            fill(source, SourceStage.DELETED, target, TargetStage.COMPLETE);
            PartitionRow.create(source, partition(source, 0, END + 5));
            var _ = recover(
                    input(
                            List.of(2, 3, 4, 5),
                            first(image(MetadataStage.OPEN), described(1, source), described(2, target))),
                    source,
                    target);

            assertThat(PartitionRow.all(source))
                    .extracting(Partition::id, Partition::logEnd)
                    .containsExactly(Tuple.tuple(MOVED, END + 5));
            assertThat(PartitionRow.all(target)).isEmpty();
        }
    }

    @Test
    void aSlotGoesToTheShardWithItsRowsAndItsTransactionIsAborted() {
        ClusterImage image = image(MetadataStage.BEFORE);
        String id = IntStream.range(0, 100)
                .mapToObj(n -> "job-" + n)
                .filter(name -> image.slots().get(Slots.of(name)) == 1)
                .findFirst()
                .orElseThrow();
        try (PartitionIndex.Transaction source = sourceIndex.begin();
                PartitionIndex.Transaction target = targetIndex.begin()) {
            TransactionRows.put(
                    target,
                    Transaction.unused(id)
                            .withProducer(new ProducerEpoch(7, (short) 3), ProducerEpoch.NONE, 1_000)
                            .begun(0));
            RecoveryPlan plan = recover(
                    input(List.of(2, 3, 4, 5), first(image, described(1, source), described(2, target))),
                    source,
                    target);

            assertThat(plan.after().slots().get(Slots.of(id))).isEqualTo(2);
            Transaction after = Objects.requireNonNull(TransactionRows.get(target, id));
            assertThat(after.state()).isEqualTo(Transaction.State.PREPARE_ABORT);
            assertThat(after.current().next(8)).isEqualTo(new ProducerEpoch(8, (short) 0));
        }
    }

    @Test
    void recoveredMetadataFencesTheLostBrokersSkipsNumbersAndKeepsAShardThatItLacks() {
        ClusterImage image = image(MetadataStage.BEFORE);
        SurvivingReplica.Builder unknown = replica(4, 1, 1, 9, 1, 2, 3).addUsedSlots(0);
        ClusterImage after = RecoveryPlanner.plan(input(List.of(2, 3, 4, 5), first(image, unknown))
                        .setAllowEmpty(true)
                        .build())
                .after();

        assertThat(after.servingShards()).containsExactly(1, 2, 4);
        assertThat(after.brokers().values())
                .extracting(BrokerEntry::former)
                .containsExactly(List.of(), List.of(2), List.of(3), List.of(4), List.of(5));
        assertThat(after.nextProducerId()).isGreaterThan(image.producerIdFloor() + 1_000_000);
        assertThat(after.version()).isGreaterThan(image.version() + 1_000_000);
    }

    private static SurvivingReplica.Builder with(SurvivingReplica.Builder replica, UUID topic) {
        return replica.addPartitions(
                Copy.newBuilder().setTopicId(IdBytes.of(topic)).setLogEnd(END));
    }

    @Test
    void thePlanAndItsNoticeNameTheTimesFromWhichChangesMustBeRepeated() {
        SurvivorReport.Builder report = first(
                image(MetadataStage.BEFORE),
                with(replica(1, 1, 1, 9, 1, 4, 5), MOVED.topic()).setTimeMicros(30_900_000),
                with(replica(2, 1, 1, 9, 1, 4, 5), new UUID(3, 3)).setTimeMicros(20_900_000));
        report.getReplicasBuilder(2).setTimeMicros(10_900_000);
        RecoveryPlan plan =
                RecoveryPlanner.plan(input(List.of(2, 3, 4, 5), report).build());

        assertThat(List.of(String.join(" ", PlanText.of(plan)), PlanText.notice(plan)))
                .allSatisfy(text -> assertThat(text)
                        .contains(
                                plan.name(),
                                "revocations since 1970-01-01T00:00:10Z",
                                "erasures since 1970-01-01T00:00:20Z"));
    }

    @Test
    void aGapBeginsTheNewEpochAtTheSurvivorsEndAndIsNoBacklog() {
        int size = 1_000_000_000;
        UUID queue = new UUID(4, 4);
        PartitionId mirror = new PartitionId(new UUID(3, 3), 0);
        try (PartitionIndex.Transaction rows = sourceIndex.begin()) {
            Partition before = partition(rows, MOVED_BASE, END);
            PartitionRow.create(rows, before);
            PartitionRow.create(
                    rows,
                    Partition.fresh(
                            new ShardCommand.NewPartition(mirror, 0, 0, WriteMode.MIRROR, 1),
                            ShardRow.takeHandle(rows)));
            var _ = QueueCommands.apply(before.handle(), queue, new QueueChange.Attach(true), 0, END, 0, rows);
            UUID caughtUp = new UUID(5, 5);
            UUID behind = new UUID(6, 6);
            PositionRow.create(rows, before.handle(), caughtUp, committed(END, MOVED_BASE));
            PositionRow.create(rows, before.handle(), behind, committed(END - 1, MOVED_BASE));

            PartitionRow.all(rows).forEach(partition -> new OffsetGap(size).apply(rows, partition, 7, 0));

            assertThat(PartitionRow.all(rows)).extracting(Partition::logEnd).containsExactly(END + size, 0L);
            assertThat(EpochRow.all(rows, before.handle())).containsExactly(new EpochStart(MOVED_BASE + 7, END));
            assertThat(QueueRows.countSettled(rows, before.handle(), queue, 0, END + size))
                    .isEqualTo(size);
            assertThat(PositionRow.get(rows, before.handle(), caughtUp))
                    .isEqualTo(committed(END + size, MOVED_BASE + 7));
            assertThat(PositionRow.get(rows, before.handle(), behind)).isEqualTo(committed(END - 1, MOVED_BASE));
        }
    }

    @Test
    void aDamagedReplicaReplacesOthersOnlyByChoice() {
        assertThat(RecoveryPlanner.plan(withDamage(9).build()).shards().get(1).broker())
                .as("an intact replica with the same entries")
                .isEqualTo(4);
        assertRefused(withDamage(8), "shard 1 has DAMAGED records");
        assertRefused(withDamage(8).addPreferredBrokers(5), "--prefer must name");
        for (int broker : List.of(1, 4)) {
            RecoveryPlan plan = RecoveryPlanner.plan(
                    withDamage(8).addPreferredBrokers(broker).build());
            assertThat(plan.shards().get(1).broker()).isEqualTo(broker);
            assertThat(plan.shards().get(1).raftIndex()).isEqualTo(9 + RecoveryPlanner.INDEX_GAP);
        }
    }

    /** Shard 1 has no majority. Broker 1 has its entries up to 9, with damaged records. */
    private static RecoveryInput.Builder withDamage(long intactIndex) {
        return input(
                List.of(2, 3, 5),
                first(
                        image(MetadataStage.BEFORE),
                        replica(1, 1, 1, 9, 1, 2, 3, 4, 5).setDamagedRanges(1),
                        replica(2, 1, 1, 8, 1, 4, 5)),
                report(4, replica(1, 4, 1, intactIndex, 1, 2, 3, 4, 5), replica(2, 4, 1, 8, 1, 4, 5)));
    }

    private static Position committed(long offset, int leaderEpoch) {
        return new Position(offset, 3, null, leaderEpoch, "metadata", 1, Position.Origin.COMMITTED);
    }

    @Test
    void thePlanListsUnplacedRecordsOfAShardThatKeepsItsMajority() {
        UUID unknown = new UUID(3, 3);
        RecoveryPlan plan = RecoveryPlanner.plan(input(
                        List.of(2, 3, 5),
                        first(image(MetadataStage.BEFORE), replica(1, 1, 1, 9, 1, 4, 5), replica(2, 1, 1, 8, 1, 4, 5)),
                        report(4, with(replica(2, 4, 1, 9, 1, 4, 5), unknown)))
                .build());

        assertThat(plan.shards()).extracting(RecoveryPlan.Part::shard).containsExactly(0, 1);
        assertThat(String.join(" ", PlanText.of(plan)))
                .contains("Shard 2 needs no recovery", "Broker 4 has its newest log", "Export it as topic " + unknown);
    }

    @Test
    void theLogWithTheHighestTermContinuesBeyondAllOthers() {
        RecoveryPlan plan = RecoveryPlanner.plan(input(
                        List.of(4, 5),
                        first(
                                image(MetadataStage.BEFORE),
                                replica(1, 1, 3, 900, 1, 2, 4, 5).setTerm(9)),
                        report(2, replica(1, 2, 4, 800, 1, 2, 4, 5)))
                .addShards(1)
                .build());

        assertThat(plan.shards()).singleElement().satisfies(part -> {
            assertThat(part.broker()).isEqualTo(2);
            assertThat(part.holders()).containsExactlyInAnyOrder(1, 2);
            assertThat(part.term()).isEqualTo(9 + RecoveryPlanner.TERM_GAP);
            assertThat(part.raftIndex()).isEqualTo(900 + RecoveryPlanner.INDEX_GAP);
        });
    }

    @Test
    void thePlanHasTheSameIdWheneverItsDirectoriesAreRead() {
        long id = planId(List.of("a", "b"), "/var/lib/millrace/shards/1 is corrupt", 900);

        assertThat(planId(List.of("b", "a"), "/var/lib/millrace/shards/1 is corrupt", 900))
                .isEqualTo(id);
        assertThat(planId(List.of("a", "b"), "./shards/1 is corrupt", 900)).isEqualTo(id);
        assertThat(planId(List.of("a", "b"), "", 900)).isNotEqualTo(id);
        assertThat(planId(List.of("a", "b"), "/var/lib/millrace/shards/1 is corrupt", 901))
                .isNotEqualTo(id);
    }

    /** @param settings of the topic, in the order in which a process has encoded them */
    private static long planId(List<String> settings, String damage, long lastIndex) {
        SurvivorReport.Builder report = first(
                image(MetadataStage.BEFORE),
                replica(1, 1, 3, lastIndex, 1, 4, 5).setDamage(damage));
        settings.forEach(key -> report.getMetadataBuilder(0).getTopicsBuilder(0).putForeignConfig(key, ""));
        return RecoveryPlanner.plan(input(List.of(4, 5), report).addShards(1).build())
                .id();
    }

    @Test
    void aShardIsLeftAloneOnlyIfItsSurvivorsWouldVoteForEachOther() {
        SurvivorReport.Builder first = first(image(MetadataStage.BEFORE), replica(1, 1, 3, 900, 1, 4, 5));
        assertThat(RecoveryPlanner.plan(input(List.of(5), first, report(4, replica(1, 4, 3, 800, 1, 4, 5)))
                                .addShards(1)
                                .build())
                        .shards())
                .isEmpty();
        assertThat(RecoveryPlanner.plan(input(List.of(2, 5), first, report(4, replica(1, 4, 3, 800, 2, 4, 5)))
                                .addShards(1)
                                .build())
                        .shards())
                .hasSize(1);
    }

    @Test
    void anIncompleteOrContradictoryRequestIsRefused() {
        SurvivorReport.Builder first = first(image(MetadataStage.BEFORE), replica(1, 1, 1, 9, 1, 4, 5));
        assertRefused(input(List.of(2, 3), first), "neither lost nor reported: 4, 5");
        assertRefused(input(List.of(4), first).addShards(1), "neither lost nor reported: 5");
        assertRefused(input(List.of(1), first), "Broker 1 is listed in --lost");
        assertRefused(input(List.of(9), first), "no broker 9");
        assertRefused(input(List.of(4, 5), first).addShards(1).setOffsetGap(-1), "--offset-gap must be");
        assertRefused(input(List.of(4, 5), first).addShards(1).setOffsetGap(1_000_000_001), "--offset-gap must be");
        assertRefused(input(List.of(4, 5), first).addShards(7), "no data shard 7");
        assertRefused(input(List.of(2, 3, 4, 5), first).addShards(1), "Omit --shard");
        assertRefused(input(List.of(2, 3, 4, 5), first), "no readable replica left: 2");
        assertRefused(input(List.of(1), report(4)), "replica of the metadata");
        assertRefused(input(List.of(5), first, first), "two reports of broker 1");
        assertRefused(
                input(List.of(5), first, report(4).setClusterId(IdBytes.of(new UUID(9, 9)))), "different clusters");
        SurvivingReplica.Builder ahead = replica(1, 1, 1, 9, 1, 4, 5).setReassignment(1_000);
        assertRefused(
                input(List.of(4, 5), first(image(MetadataStage.BEFORE), ahead)).addShards(1), "older than shard 1");
    }
}
