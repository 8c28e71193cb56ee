package io.millrace.replication.reassignment;

import static io.millrace.replication.ShardRig.P0;
import static io.millrace.replication.ShardRig.faultOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.millrace.error.ErrorCode;
import io.millrace.internal.v1.ImportRequest;
import io.millrace.internal.v1.ImportResponse;
import io.millrace.internal.v1.ImportStep;
import io.millrace.replication.Isolation;
import io.millrace.replication.TestBatches;
import io.millrace.replication.apply.ShardMachine;
import io.millrace.replication.read.PositionReads;
import io.millrace.replication.state.EntryHeader;
import io.millrace.replication.state.MessageIds;
import io.millrace.replication.state.NewBatch;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.ShardCommand.CreateGroup;
import io.millrace.replication.state.ShardCommand.CreatePartitions;
import io.millrace.replication.state.ShardCommand.DropPartitions;
import io.millrace.replication.state.ShardCommand.InitPosition;
import io.millrace.replication.state.ShardCommand.NewPartition;
import io.millrace.replication.state.codec.HeaderCodec;
import io.millrace.replication.state.queue.FirstLeases;
import io.millrace.replication.state.queue.OffsetRuns;
import io.millrace.replication.state.reassignment.ReassignmentCommand.EndReassignment;
import io.millrace.replication.state.reassignment.ReassignmentCommand.Import;
import io.millrace.replication.state.reassignment.ReassignmentCommand.SetFence;
import io.millrace.replication.state.reassignment.ReassignmentPayloads;
import io.millrace.replication.state.row.EpochRow;
import io.millrace.replication.state.row.RowBytes;
import io.millrace.replication.state.row.Slots;
import io.millrace.replication.state.row.StateRange;
import io.millrace.replication.write.SteppedShard;
import io.millrace.storage.Family;
import io.millrace.storage.PartitionIndex;
import io.millrace.testing.ManualTime;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The limits, the input checks and the bytes of reassignments. The simulation covers the protocol. */
class ReassignmentStateTest {
    private static final Path GOLDEN = Path.of("src/test/resources/golden/reassignments.txt");
    private static final HexFormat HEX = HexFormat.of();
    private static final long ID = 7;
    private static final int SLOT = Slots.of("g");

    private final ManualTime time = new ManualTime();
    private final SteppedShard source = shard(1);
    private final SteppedShard target = shard(2);
    private final List<ImportRequest> imports = new ArrayList<>();

    private SteppedShard shard(int id) {
        SteppedShard shard = new SteppedShard(id, time, result -> {});
        shard.lead(0);
        return shard;
    }

    @BeforeEach
    void createPartition() {
        source.execute(new CreatePartitions(List.of(new NewPartition(P0, 3, 0))));
    }

    private void append(ByteBuffer batch) {
        source.immediately(() -> source.shard.append(P0, batch, 0)).join();
    }

    private ReassignmentState export(List<PartitionId> partitions) {
        return source.shard.reassignments().export(ID, 2, partitions, List.of(SLOT), ReassignmentState.Limits.BALANCER);
    }

    private CompletableFuture<ImportResponse> accept(ImportRequest request) {
        return target.immediately(() -> target.shard.reassignments().accept(request, 0));
    }

    private ReassignmentState.Action step(ReassignmentState state) {
        ReassignmentState.Action action = state.next(time.getAsLong());
        if (action instanceof ReassignmentState.Send send) {
            imports.add(send.request());
            state.imported(accept(send.request()).join());
        } else if (action instanceof ReassignmentState.Fence fence) {
            source.immediately(() -> source.shard.reassignments().fence(fence, 0))
                    .join();
            state.fenced();
        }
        return action;
    }

    private ReassignmentState.Action run(List<PartitionId> partitions, Consumer<ReassignmentState.Action> afterEach) {
        try (ReassignmentState state = export(partitions)) {
            while (true) {
                ReassignmentState.Action action = step(state);
                if (action instanceof ReassignmentState.Commit || action instanceof ReassignmentState.Cancel) {
                    return action;
                }
                afterEach.accept(action);
            }
        }
    }

    private void move(List<PartitionId> partitions) {
        assertThat(run(partitions, action -> {})).isInstanceOf(ReassignmentState.Commit.class);
        end();
    }

    private void end() {
        for (SteppedShard shard : List.of(source, target)) {
            for (boolean more = true; more; ) {
                more = shard.immediately(
                                () -> shard.shard.reassignments().end(ID, true, 9, DropPartitions.ROWS_AT_ONCE, 0))
                        .join();
            }
        }
    }

    @Test
    void movesTenThousandPartitionsOfDifferentTopics() {
        List<PartitionId> all = IntStream.range(0, 10_000)
                .mapToObj(i -> new PartitionId(new UUID(5, i), 0))
                .toList();
        for (int from = 0; from < all.size(); from += 1_000) {
            source.execute(new CreatePartitions(all.subList(from, from + 1_000).stream()
                    .map(id -> new NewPartition(id, 0, 0))
                    .toList()));
        }
        move(all);
        assertThat(target.shard.table().size()).isEqualTo(all.size());
        assertThat(source.shard.topics()).hasSize(1);
    }

    @Test
    void importsAreBoundedAndAnExtentMayExceedTheBound() {
        IntStream.of(400_000, 400_000, 400_000, 2_000_000, 400_000)
                .mapToObj(TestBatches::ofBytes)
                .forEach(this::append);
        ByteBuffer stored = source.shard.read(P0, 0, 8 << 20).batches();
        move(List.of(P0));
        assertThat(imports.stream().map(one -> one.getSerializedSize() / 100_000))
                .containsExactly(0, 8, 4, 20, 4, 0);
        assertThat(target.shard.read(P0, 0, 8 << 20).batches()).isEqualTo(stored);
    }

    /** A compaction that is told to stop still stores the batches that it has rewritten so far. */
    @Test
    void anExportWaitsForTheRewriteOfItsPartition() {
        append(TestBatches.plain("a"));
        append(TestBatches.plain("b"));
        Rewrites rewrites = source.shard.reassignments().rewrites();
        Rewrites.Rewrite unrelated = rewrites.begin(partition -> false);
        Rewrites.Rewrite compaction = rewrites.begin(P0::equals);
        FutureTask<ReassignmentState.Action> outcome = new FutureTask<>(() -> run(List.of(P0), action -> {}));
        Thread task = new Thread(outcome);

        task.start();
        await().until(() -> task.getState() == Thread.State.WAITING || outcome.isDone());
        assertThat(imports).isEmpty();
        source.compact(P0);
        compaction.close();

        assertThat(outcome).succeedsWithin(Duration.ofSeconds(15)).isInstanceOf(ReassignmentState.Commit.class);
        unrelated.close();
    }

    @Test
    void movesMoreRowsThanOneImportHolds() {
        MessageIds ids = new MessageIds(1L << 40, LongStream.range(0, 10_000).toArray());
        NewBatch batch = new NewBatch(
                P0,
                TestBatches.plain(Collections.nCopies(ids.count(), "v").toArray(String[]::new)),
                NewBatch.ANY_END,
                ids,
                false);
        source.immediately(() -> source.shard.append(batch, 0)).join();
        move(List.of(P0));
        assertThat(target.shard.reassignments().countStateRows(P0, 1 << 20)).isEqualTo(ids.count() + 1);
        assertThat(target.shard.reassignments().countStateRows(P0, 10)).isEqualTo(10);
        assertThat(rows(source, Family.IDS, "")).isEmpty();
    }

    @Test
    void aRepeatedMessageThatWaitedForTheEndOfTheFenceIsDropped() {
        NewBatch batch = new NewBatch(
                P0, TestBatches.plain("v"), NewBatch.ANY_END, new MessageIds(1L << 40, new long[] {1, 2}), false);
        source.immediately(() -> source.shard.append(batch, 0)).join();
        run(List.of(P0), action -> {});
        var both = CompletableFuture.allOf(
                target.shard.reassignments().end(ID, true, 9, DropPartitions.ROWS_AT_ONCE, 0),
                target.shard.append(batch, 0));
        target.drain();
        assertThat(both).isCompleted();
        assertThat(target.values(P0, Isolation.COMMITTED, 1_000)).containsExactly("v");
    }

    @Test
    void aNewLeaderKeepsTheCopiedExtentsAndThrottlesOnlyHistory() {
        append(TestBatches.ofBytes(5_000));
        try (ReassignmentState state = export(List.of(P0))) {
            step(state);
            step(state);
        }
        append(TestBatches.ofBytes(1_000));
        source.lead(1);
        try (ReassignmentState state = export(List.of(P0))) {
            step(state);
            append(TestBatches.ofBytes(2_000));
            assertThat(((ReassignmentState.Send) step(state)).historyBytes() / 1_000)
                    .isEqualTo(1);
            assertThat(state.progress().copiedBytes() / 1_000).isEqualTo(3);
        }
    }

    @Test
    void aSourceThatAwaitsTheOutcomeDoesNotDenyAPositionOfTheTarget() {
        UUID group = new UUID(3, 4);
        run(List.of(P0), action -> {});
        target.execute(new EndReassignment(ID, true, 9, 100));
        target.execute(new InitPosition(1, group, 0));
        assertThat(new PositionReads(target.shard.groups(), target.shard.stored()).standings(group))
                .hasSize(1);
        assertThatThrownBy(() -> new PositionReads(source.shard.groups(), source.shard.stored()).standings(group))
                .hasMessageContaining("moving to another shard");
    }

    @Test
    void fencesWhenPassesGetNoShorter() {
        assertThat(run(List.of(P0), action -> time.advance(Duration.ofSeconds(1))))
                .isEqualTo(new ReassignmentState.Commit(1));
    }

    @Test
    void cancelsWithoutAFenceIfPassesStayLong() {
        assertThat(run(List.of(P0), action -> time.advance(Duration.ofSeconds(5))))
                .asString()
                .contains("does not catch up");
        assertThat(source.shard.reassignments().isInCutover()).isFalse();
    }

    @Test
    void cancelsALongCutover() {
        assertThat(run(
                        List.of(P0),
                        action -> time.advance(Duration.ofSeconds(action instanceof ReassignmentState.Fence ? 6 : 0))))
                .asString()
                .contains("longer than 5 s");
    }

    @Test
    void cancelsIfTheSourceCannotBeVerified() {
        append(TestBatches.plain("v"));
        ((ShardMachine) source.shard.machine()).amend(rows -> EpochRow.deleteAll(rows, 1));
        assertThat(run(List.of(P0), action -> {})).asString().contains("offsets 0 to 0 cannot be read");
    }

    @Test
    void theTargetRefusesInvalidImports() {
        try (ReassignmentState state = export(List.of(P0))) {
            ImportRequest sound = ((ReassignmentState.Send) state.next(0)).request();
            ByteString newer = sound.getPayload().concat(ByteString.copyFrom(new byte[] {15 << 3, 1}));
            assertThat(List.of(
                            sound.toBuilder().setChecksum(1),
                            sound.toBuilder()
                                    .setCommand(sound.getCommand().toBuilder().setStepLength(-1)),
                            sound.toBuilder()
                                    .setPayload(newer)
                                    .setChecksum(ReassignmentPayloads.checksum(newer.toByteArray()))
                                    .setCommand(sound.getCommand().toBuilder().setStepLength(newer.size()))))
                    .allMatch(invalid -> faultOf(accept(invalid.build())).code() == ErrorCode.INVALID_REQUEST);
            assertThat(target.index.commits()).isZero();
            assertThat(accept(sound)).isCompleted();
        }
    }

    /** A released line of the golden file never changes. */
    @Test
    void bytesAreThoseOfTheGoldenFile() throws IOException {
        UUID group = new UUID(3, 4);
        append(TestBatches.by(5, 0, 0, "v"));
        source.execute(new CreateGroup("g", group));
        source.execute(new InitPosition(1, group, 1));
        EntryHeader header = new EntryHeader(
                9,
                List.of(),
                List.of(new Import(1, 2, 3, 4, 5), new SetFence(1, 2, 3), new EndReassignment(1, true, 2, 3)));
        assertThat(HeaderCodec.decode(HeaderCodec.encode(header))).isEqualTo(header);
        List<String> lines = new ArrayList<>(List.of("entry " + HEX.formatHex(HeaderCodec.encode(header))));
        Stream.of(StateRange.values()).forEach(range -> lines.add("range " + range.number() + " " + range));
        lines.add("leases "
                + HEX.formatHex(ImportStep.Log.newBuilder()
                        .addLeases(ReassignmentPayloads.leases(group, new FirstLeases(2, OffsetRuns.of(3, 4, 9))))
                        .build()
                        .toByteArray()));
        run(List.of(P0), action -> {});
        imports.forEach(one -> lines.add("import " + HEX.formatHex(one.toByteArray())));
        lines.addAll(rows(target, Family.PARTITIONS, ""));
        lines.addAll(rows(target, Family.META, "state.reassignment"));
        end();
        lines.addAll(rows(source, Family.META, "state.reassignment"));
        if (Boolean.getBoolean("millrace.rewrite")) {
            Files.write(GOLDEN, lines);
        }
        assertThat(lines).isEqualTo(Files.readAllLines(GOLDEN));
    }

    private static List<String> rows(SteppedShard shard, Family family, String prefix) {
        List<String> lines = new ArrayList<>();
        try (PartitionIndex.View view = shard.index.view()) {
            view.scan(
                    family,
                    RowBytes.utf8(prefix),
                    RowBytes.utf8(prefix + "~"),
                    (key, value) ->
                            lines.add(family.columnFamily() + " " + HEX.formatHex(key) + " " + HEX.formatHex(value)));
        }
        return lines;
    }
}
