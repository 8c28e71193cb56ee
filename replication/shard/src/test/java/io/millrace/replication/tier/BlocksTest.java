package io.millrace.replication.tier;

import static io.millrace.replication.ShardRig.P0;
import static io.millrace.replication.ShardRig.faultOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.error.ErrorCode;
import io.millrace.replication.Isolation;
import io.millrace.replication.TestBatches;
import io.millrace.replication.shard.ShardBlocks.Downloaded;
import io.millrace.replication.shard.ShardSnapshot;
import io.millrace.replication.state.EntryHeader;
import io.millrace.replication.state.NewBatch;
import io.millrace.replication.state.Partition;
import io.millrace.replication.state.Retention;
import io.millrace.replication.state.ShardCommand.CreatePartitions;
import io.millrace.replication.state.ShardCommand.DropPartitions;
import io.millrace.replication.state.ShardCommand.NewPartition;
import io.millrace.replication.state.ShardCommand.OnQueue;
import io.millrace.replication.state.ShardCommand.PartitionsDropped;
import io.millrace.replication.state.ShardCommand.TrimPartition;
import io.millrace.replication.state.TransactionTag;
import io.millrace.replication.state.UnknownEntryException;
import io.millrace.replication.state.codec.HeaderCodec;
import io.millrace.replication.state.command.CommandTypes;
import io.millrace.replication.state.expiry.Expiry;
import io.millrace.replication.state.queue.QueueChange;
import io.millrace.replication.state.row.BlockRows;
import io.millrace.replication.state.row.PartitionRow;
import io.millrace.replication.state.row.RowBytes;
import io.millrace.replication.state.row.TiersRow;
import io.millrace.replication.state.snapshot.BlockEntries;
import io.millrace.replication.state.tier.BlockPlan;
import io.millrace.replication.state.tier.BlockPlans;
import io.millrace.replication.state.tier.Evictions;
import io.millrace.replication.state.tier.TieringCommand;
import io.millrace.replication.state.tier.TieringCommand.BlocksChanged;
import io.millrace.replication.state.tier.TieringCommand.CommitBlocks;
import io.millrace.replication.state.tier.TieringCommand.DropBlocks;
import io.millrace.replication.state.tier.TieringCommand.EvictBlocks;
import io.millrace.replication.state.tier.TieringCommand.NewBlock;
import io.millrace.replication.state.tier.TieringCommand.TakeSnapshot;
import io.millrace.replication.state.transaction.TransactionCommand.WriteMarkers;
import io.millrace.replication.write.SteppedShard;
import io.millrace.storage.BlockLocation;
import io.millrace.storage.Family;
import io.millrace.storage.PackId;
import io.millrace.storage.PartitionIndex;
import io.millrace.storage.Rows;
import io.millrace.storage.index.AppendTimes;
import io.millrace.storage.index.ExtentRow;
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
import java.util.Objects;
import java.util.UUID;
import java.util.function.BiFunction;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The rows and commands of blocks. {@code BackupModelTest} covers how they interleave. */
class BlocksTest {
    private static final Path GOLDEN = Path.of("src/test/resources/golden/blocks.txt");
    private static final HexFormat HEX = HexFormat.of();
    private static final long ANY_SPAN = Long.MAX_VALUE;

    private final ManualTime time = new ManualTime();
    private final MemoryPacks store = new MemoryPacks();
    private final SteppedShard rig = shard(1);
    private long backup;

    private SteppedShard shard(int id) {
        SteppedShard made = new SteppedShard(id, time, result -> {});
        made.lead(0);
        made.shard.blockLoader().readFrom(() -> store);
        return made;
    }

    @BeforeEach
    void createPartition() {
        rig.execute(new CreatePartitions(List.of(new NewPartition(P0, 0, 0))));
    }

    @AfterEach
    void checkRows() {
        try (PartitionIndex.View view = rig.index.view()) {
            PartitionRow.all(view).forEach(partition -> BlockInvariants.check(view, partition));
        }
    }

    private void append(ByteBuffer batch) {
        rig.immediately(() -> rig.shard.append(P0, batch, 0)).join();
    }

    private void append(String... keys) {
        Stream.of(keys).forEach(key -> append(TestBatches.keyed(key, key)));
    }

    private <T> T read(BiFunction<Rows, Partition, T> query) {
        try (PartitionIndex.View view = rig.index.view()) {
            return query.apply(view, Objects.requireNonNull(PartitionRow.find(view, P0)));
        }
    }

    /** Takes the next snapshot, and stores the blocks of some plans. */
    private List<NewBlock> upload(BiFunction<Rows, Partition, List<BlockPlan>> planner) {
        try (ShardSnapshot snapshot =
                rig.immediately(() -> rig.shard.snapshots().take(++backup)).join()) {
            List<BlockPlan> plans =
                    planner.apply(snapshot.rows(), snapshot.partitions().get(0));
            return store.put(store.pack(
                    backup,
                    plans.stream().flatMap(plan -> snapshot.read(plan).stream()).toList()));
        }
    }

    private List<NewBlock> upload() {
        return upload((rows, partition) -> MemoryPacks.plans(rows, partition, ANY_SPAN));
    }

    private int commit(List<NewBlock> blocks) {
        return rig.immediately(() -> rig.shard.blockCommands().commit(backup, blocks));
    }

    private void backUp(String... keys) {
        append(keys);
        assertThat(commit(upload())).isPositive();
    }

    private int merge(long maxSpanMillis) {
        return commit(upload((rows, partition) -> BlockPlans.merges(rows, partition, maxSpanMillis, Long.MIN_VALUE)));
    }

    private List<ExtentRow> blocks() {
        return read(BlockRows::all);
    }

    private int evict(List<ExtentRow> blocks) {
        return rig.immediately(() -> rig.shard.blockCommands().evict(blocks));
    }

    private List<String> values() {
        return rig.values(P0, Isolation.COMMITTED, 1 << 20);
    }

    private List<Integer> extentsOfPlans(long maxSpanMillis) {
        return read((rows, partition) -> MemoryPacks.plans(rows, partition, maxSpanMillis)).stream()
                .map(plan -> plan.extents().size())
                .toList();
    }

    @Test
    void anEvictedBlockHasTheSameBytesAndKeepsNoFile() {
        backUp("a", "b", "c");
        ByteBuffer local = rig.shard.read(P0, 0, 1 << 20).batches();
        assertThat(read(BlockRows::firstNotUploaded)).isEqualTo(3);
        assertThat(read(BlockRows::firstLocal)).isZero();
        assertThat(upload()).isEmpty();

        assertThat(evict(blocks())).isOne();
        assertThat(rig.index.liveBytes()).isEmpty();
        assertThat(read(BlockRows::firstLocal)).isEqualTo(3);
        assertThat(rig.shard.read(P0, 0, 1 << 20).batches()).isEqualTo(local);
        assertThat(evict(blocks())).as("a repetition").isZero();
        append("d");
        assertThat(values()).containsExactly("a", "b", "c", "d");
    }

    private void createQueue() {
        rig.execute(new OnQueue(P0, new UUID(7, 7), new QueueChange.Attach(true)));
    }

    private SteppedShard move() {
        SteppedShard target = shard(2);
        ModelReassignment move = new ModelReassignment(7, List.of(P0), rig, target, () -> {});
        while (move.step()) {
            rig.drain();
            target.drain();
        }
        return target;
    }

    private List<Downloaded> download() {
        return read(BlockRows::offloaded).stream()
                .map(block -> new Downloaded(block, store.bytes(block)))
                .toList();
    }

    private int recall(List<Downloaded> blocks) {
        return rig.immediately(() -> rig.shard.blockCommands().recall(blocks));
    }

    private void appendEvery(Duration interval, int count) {
        for (int i = 0; i < count; i++) {
            append("k" + rig.status(P0).logEnd());
            time.advance(interval);
        }
    }

    /** Returns the append time of each offset, as a queue sees it. */
    private static List<Long> appendTimes(SteppedShard on) {
        long end = on.status(P0).logEnd();
        var times = on.shard.queues().appendMillis(P0, 0, end);
        return LongStream.range(0, end)
                .mapToObj(offset ->
                        Objects.requireNonNull(times.floorEntry(offset)).getValue())
                .toList();
    }

    @Test
    void aRecalledBlockIsLocalAndNotUploadedAgain() {
        backUp("a", "b");
        backUp("c");
        List<ExtentRow> uploaded = blocks();
        evict(uploaded);
        rig.execute(new TrimPartition(P0, 1));
        List<Downloaded> downloaded = download();

        assertThat(recall(downloaded)).isEqualTo(2);

        store.packs.clear();
        assertThat(values()).containsExactly("b", "c");
        assertThat(blocks()).isEqualTo(uploaded);
        assertThat(upload()).isEmpty();
        assertThat(recall(downloaded)).as("a repetition").isZero();
        checkRows();
        assertThat(evict(uploaded)).isEqualTo(2);
        assertThat(rig.index.liveBytes()).isEmpty();
    }

    @Test
    void aRecallWritesNoRecordThatWasErasedSinceTheDownload() {
        backUp("a", "b");
        backUp("c");
        evict(blocks());
        List<Downloaded> downloaded = download();
        rig.erase(P0, "a");

        assertThat(recall(downloaded)).isOne();

        var entry = rig.index.applied();
        assertThat(rig.bytes(Objects.requireNonNull(rig.shard.machine().payload(entry.term(), entry.raftIndex()))))
                .isEqualTo(downloaded.get(1).bytes());
        assertThat(values()).containsExactly("b", "c");
    }

    @Test
    void aRecallThatATrimOvertakesSkipsTheTrimmedBlock() {
        backUp("a");
        backUp("b");
        evict(blocks());
        var _ = rig.shard.execute(new TrimPartition(P0, 1), 0);
        var result = rig.shard.blockCommands().proposeRecall(download());
        rig.drain();

        assertThat(result.join().changed()).isOne();
        assertThat(values()).containsExactly("b");
    }

    @Test
    void appendTimesSurviveEveryChangeOfABlock() {
        createQueue();
        for (int i = 0; i < 16; i++) {
            appendEvery(Duration.ofMillis(7), 3);
            commit(upload());
        }
        List<Long> times = appendTimes(rig);
        assertThat(times).doesNotHaveDuplicates();

        evict(blocks());
        assertThat(merge(ANY_SPAN)).isOne();
        assertThat(appendTimes(rig)).isEqualTo(times);
        assertThat(recall(download())).isOne();
        rig.erase(P0, "k5");
        assertThat(appendTimes(rig)).isEqualTo(times);
        commit(upload());
        assertThat(evict(blocks())).isOne();
        assertThat(BlockEntries.row(1, BlockEntries.entry(blocks().get(0)))).isEqualTo(blocks().get(0));
        rig.erase(P0, "k47");
        assertThat(appendTimes(move()).subList(0, 47)).isEqualTo(times.subList(0, 47));
    }

    @Test
    void theTimesOfAQueueAreAtMostASecondLateAndThoseOfOtherTopicsAreFew() {
        appendEvery(Duration.ofMillis(700), 2_000);
        List<Long> exact = appendTimes(rig);
        ExtentRow coarse = upload().get(0).block();
        assertThat(coarse.appends()).hasSizeBetween(4, 8);
        createQueue();

        assertThat(commit(upload())).isEqualTo(2);
        evict(blocks());

        List<Long> kept = appendTimes(rig);
        for (int i = 0; i < exact.size(); i++) {
            assertThat(kept.get(i) - exact.get(i)).isBetween(0L, 1_023L);
            assertThat(coarse.appendedMillisAt(i)).isGreaterThanOrEqualTo(exact.get(i));
        }
        assertThat(evict(Collections.nCopies(TieringCommand.MAX_BLOCKS, blocks().get(0))))
                .as("more times than one entry holds")
                .isZero();
    }

    @Test
    void aBlockOfFormats3GetsNoEarlierTimes() {
        appendEvery(Duration.ofSeconds(1), 3);
        commit(upload((rows, partition) -> {
            BlockPlan plan = MemoryPacks.plans(rows, partition, ANY_SPAN).get(0);
            return List.of(new BlockPlan(
                    plan.id(),
                    plan.extents(),
                    plan.leaderEpoch(),
                    plan.level(),
                    plan.replaces(),
                    AppendTimes.Precision.LAST));
        }));
        assertThat(blocks().get(0).value()[0]).isEqualTo((byte) 3);

        append("k1");
        rig.compact(P0);
        assertThat(rows(Family.EXTENTS, "")).singleElement().asString().contains(" 02");
    }

    @Test
    void bytesOfFormats4AreThoseOfTheGoldenFile() throws IOException {
        appendEvery(Duration.ofMillis(300), 3);
        commit(upload());
        evict(blocks());
        recall(download());
        EntryHeader header = new EntryHeader(9, List.of(), List.of(new TieringCommand.RecallBlocks(blocks())));
        assertThat(HeaderCodec.decode(HeaderCodec.encode(header))).isEqualTo(header);
        List<String> lines = new ArrayList<>(List.of(
                "entry " + HEX.formatHex(HeaderCodec.encode(header)),
                "snapshot " + HEX.formatHex(BlockEntries.entry(blocks().get(0)).toByteArray())));
        lines.addAll(rows(Family.EXTENTS, ""));
        lines.addAll(rows(Family.PARTITIONS, "B"));
        assertGolden(GOLDEN.resolveSibling("blocks-4.txt"), lines);
    }

    @Test
    void aBlockIsBoundedInBytesTimeAndLeaderEpoch() {
        IntStream.of(1_500_000, 1_500_000, 1_500_000, 5_000_000, 10)
                .mapToObj(TestBatches::ofBytes)
                .forEach(this::append);
        time.advance(Duration.ofSeconds(2));
        append("late");
        rig.lead(1);
        append("next leader");
        assertThat(extentsOfPlans(ANY_SPAN)).containsExactly(2, 1, 1, 2, 1);
        assertThat(extentsOfPlans(1_000)).containsExactly(2, 1, 1, 1, 1, 1);
    }

    @Test
    void oneApplyTouchesABoundedNumberOfExtents() {
        IntStream.range(0, BlockPlan.MAX_EXTENTS + 1).forEach(i -> append("k"));
        assertThat(extentsOfPlans(ANY_SPAN)).containsExactly(BlockPlan.MAX_EXTENTS, 1);
        List<NewBlock> blocks = upload();
        assertThat(rig.execute(new CommitBlocks(backup, blocks))).isEqualTo(new BlocksChanged(1, 1, false));
        assertThat(commit(blocks)).isEqualTo(2);
        assertThat(evict(blocks())).isEqualTo(2);
    }

    @Test
    void moreBlocksThanOneEntryHoldsAreCommittedAndEvicted() {
        for (int i = 0; i < 1_200; i++) {
            append("k");
            time.advance(Duration.ofMillis(1));
        }
        assertThat(commit(upload((rows, partition) -> MemoryPacks.plans(rows, partition, 0))))
                .isEqualTo(1_200);
        assertThat(evict(blocks())).isEqualTo(1_200);
        TiersRow tiers = read((rows, partition) -> TiersRow.get(rows, 1));
        assertThat(tiers).isEqualTo(new TiersRow(1_200, 1_200, rig.status(P0).bytes()));
    }

    @Test
    void theLargestCommandFitsItsEstimate() {
        BlockLocation location =
                new BlockLocation(new PackId(Integer.MAX_VALUE, Long.MAX_VALUE, -1), Integer.MAX_VALUE, 9);
        ExtentRow block = ExtentRow.ofBlock(
                -1,
                Long.MAX_VALUE,
                Long.MAX_VALUE,
                location,
                Integer.MAX_VALUE,
                Integer.MAX_VALUE,
                Integer.MAX_VALUE,
                Long.MAX_VALUE,
                Long.MAX_VALUE);
        CommitBlocks command = new CommitBlocks(
                Long.MAX_VALUE, Collections.nCopies(TieringCommand.MAX_BLOCKS, new NewBlock(block, -1)));
        assertThat(CommandTypes.encode(command).getSerializedSize()).isLessThan(command.extraHeaderBytes());
    }

    @Test
    void gapsAndTrimmedRecordsOfABlockCountOnceItIsEvicted() {
        append("a", "b", "c", "d");
        rig.erase(P0, "d");
        append("e");
        assertThat(commit(upload())).isOne();
        assertThat(blocks().get(0).batches()).isEqualTo(5);
        backUp("f", "g");
        rig.execute(new TrimPartition(P0, 6));
        assertThat(blocks()).hasSize(1);
        assertThat(evict(blocks())).isOne();
        assertThat(rig.status(P0).bytes()).isEqualTo(blocks().get(0).length());
        assertThat(rig.status(P0).records()).isOne();
    }

    @Test
    void anEvictionDoesNotMakeExpiredRecordsReadableAgain() {
        Retention limits = new Retention(10_000, Retention.UNLIMITED, 0, 0);
        append("expired");
        time.advance(Duration.ofSeconds(5));
        backUp("b");
        backUp("c");
        time.advance(Duration.ofSeconds(6));
        long now = rig.shard.starts().nowMillis();
        BiFunction<Rows, Partition, List<ExtentRow>> evictable = (rows, partition) -> Evictions.oldest(
                rows, List.of(Evictions.withoutExpired(rows, partition, limits, List.of(), now)), Long.MAX_VALUE, 10);
        int evicted = evict(read(evictable));
        Partition readable = read((rows, partition) -> Expiry.readable(rows, partition, limits, List.of(), now));
        assertThat(readable.logStart()).isOne();
        assertThat(evicted).isOne();

        rig.execute(new TrimPartition(P0, 1));
        assertThat(evict(read(evictable))).isOne();
        assertThat(rig.index.liveBytes()).isEmpty();
    }

    @Test
    void aBlockIsSkippedIfItsExtentsHaveChanged() {
        append("a", "b", "c");
        List<NewBlock> stale = upload();
        rig.erase(P0, "b");
        assertThat(commit(stale)).isZero();
        assertThat(blocks()).isEmpty();
    }

    @Test
    void aBlockDoesNotReplaceALargerOne() {
        append("a");
        List<NewBlock> smaller = upload();
        backup--;
        backUp("b");
        assertThat(commit(smaller)).isZero();
        assertThat(read(BlockRows::firstNotUploaded)).isEqualTo(2);
    }

    @Test
    void aLaterSnapshotEndsTheUploadsOfAnEarlierBackup() {
        append("a");
        List<NewBlock> late = upload();
        rig.execute(new TakeSnapshot(2, 99));
        assertThatThrownBy(() -> commit(late)).hasMessageContaining("backup 1 is not current");
        assertThat(faultOf(rig.immediately(() -> rig.shard.snapshots().take(1))).code())
                .isEqualTo(ErrorCode.FENCED);
        assertThat(rig.shard.snapshots().oldestOpen()).isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void anOpenTransactionIsUploadedButNotEvicted() {
        NewBatch open = new NewBatch(P0, TestBatches.transactional(5, 0, 0, "k", "aborted"), NewBatch.ANY_END);
        rig.immediately(() -> rig.shard.append(open.in(new TransactionTag("t", 1)), 0))
                .join();
        backUp("plain");
        assertThat(evict(blocks())).isZero();
        rig.execute(new WriteMarkers(5, 1, false, List.of(P0)));
        assertThat(evict(blocks())).isOne();
        assertThat(values()).containsExactly("plain");
    }

    @Test
    void aDroppedBlockIsUploadedAgainAndNotEvicted() {
        backUp("a");
        backUp("b");
        backUp("c");
        List<ExtentRow> dropped = blocks().subList(1, 2);
        assertThat(rig.immediately(() -> rig.shard.blockCommands().drop(dropped)))
                .isOne();
        assertThat(read(BlockRows::firstNotUploaded)).isOne();
        assertThat(commit(upload())).isOne();
        assertThat(read(BlockRows::firstNotUploaded)).isEqualTo(3);
        assertThat(evict(dropped)).isZero();
    }

    @Test
    void compactionMakesBlocksLocalUntilTheNextBackup() {
        backUp("a", "b");
        evict(blocks());
        backUp("a", "c");
        append("c");
        rig.compact(P0);
        checkRows();
        assertThat(blocks()).isEmpty();
        commit(upload());
        evict(blocks());
        assertThat(rig.index.liveBytes()).isEmpty();
        assertThat(values()).containsExactly("b", "a", "c");
    }

    @Test
    void smallBlocksAreMergedWhereverTheirExtentsAre() {
        List<String> keys = IntStream.range(0, 33).mapToObj(i -> "k" + i).toList();
        for (String key : keys) {
            backUp(key);
            time.advance(Duration.ofSeconds(1));
        }
        evict(blocks().subList(0, 17));
        assertThat(merge(29_000)).as("the appends are too far apart").isZero();
        long changed = rig.shard.snapshots().changedIndex();
        assertThat(merge(ANY_SPAN)).isEqualTo(2);
        assertThat(rig.shard.snapshots().changedIndex()).isGreaterThan(changed);
        assertThat(blocks()).extracting(block -> block.location().level()).containsExactly(1, 0, 1);
        assertThat(read(BlockRows::firstLocal)).isEqualTo(17);
        assertThat(evict(blocks())).isOne();
        assertThat(values()).isEqualTo(keys);
    }

    @Test
    void aMergeMakesNoExpiredRecordReadableAgain() {
        for (int i = 0; i < 17; i++) {
            backUp("k" + i);
            time.advance(Duration.ofSeconds(1));
        }
        evict(blocks());
        long expired = blocks().get(0).appendedMillis();

        assertThat(commit(upload((rows, partition) -> BlockPlans.merges(rows, partition, ANY_SPAN, expired))))
                .isOne();

        assertThat(blocks()).extracting(ExtentRow::baseOffset).containsExactly(0L, 1L);
        assertThat(blocks().get(0).appendedMillis()).isEqualTo(expired);
    }

    @Test
    void blocksAreNotMergedAcrossAnExtentWithoutABlock() {
        IntStream.range(0, 17).forEach(i -> backUp("k"));
        rig.execute(new DropBlocks(blocks().subList(8, 9)));
        assertThat(merge(ANY_SPAN)).isZero();
    }

    @Test
    void aCopyReplacesItsBlockUnlessThatIsLost() {
        backUp("a");
        backUp("b");
        backUp("c");
        List<ExtentRow> old = blocks();
        evict(old.subList(0, 2));
        old.subList(1, 3).forEach(block -> store.packs.remove(block.location().pack()));
        assertThat(commit(upload((rows, partition) -> old.stream()
                        .map(block -> BlockPlans.copy(rows, partition, block))
                        .toList())))
                .isEqualTo(2);
        assertThat(blocks())
                .extracting(block -> block.location().pack().backup())
                .containsExactly(4L, 2L, 4L);
    }

    @Test
    void aDeletedTopicLeavesNoRow() {
        IntStream.range(0, 4).forEach(i -> backUp("k", "k"));
        evict(blocks().subList(0, 2));
        while (((PartitionsDropped) rig.execute(new DropPartitions(P0.topic(), 1))).more()) {
            checkRows();
        }
        assertThat(rows(Family.PARTITIONS, "")).isEmpty();
    }

    @Test
    void aReassignmentMovesBlocksWithoutReadingThem() {
        backUp("a");
        backUp("b");
        evict(blocks().subList(0, 1));
        append("c");
        SteppedShard target = move();

        assertThat(store.reads).isZero();
        assertThat(rows(Family.PARTITIONS, "B")).isEmpty();
        assertThat(rows(Family.PARTITIONS, "T")).isEmpty();
        try (PartitionIndex.View view = target.index.view()) {
            Partition moved = PartitionRow.all(view).get(0);
            BlockInvariants.check(view, moved);
            assertThat(BlockRows.firstLocal(view, moved)).isOne();
            assertThat(BlockRows.firstNotUploaded(view, moved)).isEqualTo(2);
        }
        assertThat(target.values(P0, Isolation.COMMITTED, 1 << 20)).containsExactly("a", "b", "c");
    }

    @Test
    void anInvalidBlockIsAnUnknownEntry() {
        var empty = io.millrace.internal.v1.ShardCommand.newBuilder();
        empty.getEvictBlocksBuilder().addBlocksBuilder();
        assertThatThrownBy(() -> CommandTypes.decode(empty.build())).isInstanceOf(UnknownEntryException.class);
    }

    /** A released line of the golden file never changes. */
    @Test
    void bytesAreThoseOfTheGoldenFile() throws IOException {
        backUp("a", "b");
        append("c");
        List<NewBlock> second = upload();
        commit(second);
        List<ExtentRow> first = blocks().subList(0, 1);
        evict(first);
        EntryHeader header = new EntryHeader(
                9,
                List.of(),
                List.of(
                        new CommitBlocks(2, second),
                        new EvictBlocks(first),
                        new DropBlocks(first),
                        new TakeSnapshot(3, 4)));
        assertThat(HeaderCodec.decode(HeaderCodec.encode(header))).isEqualTo(header);

        List<String> lines = new ArrayList<>(List.of("entry " + HEX.formatHex(HeaderCodec.encode(header))));
        lines.addAll(rows(Family.EXTENTS, ""));
        lines.addAll(rows(Family.PARTITIONS, "B"));
        lines.addAll(rows(Family.PARTITIONS, "T"));
        lines.addAll(rows(Family.META, "state.backup"));
        assertGolden(GOLDEN, lines);
    }

    private static void assertGolden(Path file, List<String> lines) throws IOException {
        if (Boolean.getBoolean("millrace.rewrite")) {
            Files.write(file, lines);
        }
        assertThat(lines).isEqualTo(Files.readAllLines(file));
    }

    private List<String> rows(Family family, String prefix) {
        List<String> lines = new ArrayList<>();
        try (PartitionIndex.View view = rig.index.view()) {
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
