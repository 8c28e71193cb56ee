package io.millrace.replication.transaction;

import static io.millrace.replication.ShardRig.P0;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.error.ErrorCode;
import io.millrace.record.BatchHeader;
import io.millrace.replication.Appended;
import io.millrace.replication.GroupStanding;
import io.millrace.replication.Isolation;
import io.millrace.replication.ReadBatches;
import io.millrace.replication.ShardRig;
import io.millrace.replication.TestBatches;
import io.millrace.replication.apply.ShardMachine;
import io.millrace.replication.read.PositionReads;
import io.millrace.replication.state.CommandResult.Refused;
import io.millrace.replication.state.NewBatch;
import io.millrace.replication.state.Position;
import io.millrace.replication.state.PositionMove;
import io.millrace.replication.state.ShardCommand;
import io.millrace.replication.state.TransactionTag;
import io.millrace.replication.state.row.OpenRows;
import io.millrace.replication.state.transaction.AbortedRanges;
import io.millrace.replication.state.transaction.ProducerEpoch;
import io.millrace.replication.state.transaction.TransactionCommand.MarkersWritten;
import io.millrace.replication.state.transaction.TransactionCommand.PutPendingOffsets;
import io.millrace.replication.state.transaction.TransactionCommand.WriteMarkers;
import io.millrace.replication.write.SteppedShard;
import io.millrace.storage.Family;
import io.millrace.storage.PartitionIndex;
import io.millrace.testing.ManualTime;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** How transactions interact with the readers, the cleaning and the positions of one partition. */
class PartitionTransactionsTest {
    private static final UUID GROUP = new UUID(2, 2);
    private static final String ABORT_KEY = "\0\0\0\0";
    private static final String COMMIT_KEY = "\0\0\0\1";

    private final SteppedShard rig = new SteppedShard(1, new ManualTime(), result -> {});
    private int handle;

    @BeforeEach
    void create() {
        rig.execute(new ShardCommand.CreatePartitions(List.of(new ShardCommand.NewPartition(P0, 0, 0))));
        handle = rig.status(P0).handle();
    }

    /** Queues the first batch of a transaction, whose epoch is its number. */
    private CompletableFuture<Appended> send(long producer, int number, String key, String value) {
        return send(TestBatches.transactional(producer, number, 0, key, value), number);
    }

    private CompletableFuture<Appended> send(ByteBuffer batch, int number) {
        return rig.shard.append(new NewBatch(P0, batch, NewBatch.ANY_END).in(new TransactionTag("t", number)), 0);
    }

    private void write(long producer, int number, String key, String value) {
        rig.immediately(() -> send(producer, number, key, value)).join();
    }

    private void end(long producer, int number, boolean commits) {
        assertThat(rig.execute(new WriteMarkers(producer, number, commits, List.of(P0))))
                .isEqualTo(new MarkersWritten(true));
    }

    private List<String> committed() {
        return rig.values(P0, Isolation.COMMITTED, 1 << 20);
    }

    private int rows(Family family) {
        List<byte[]> keys = new ArrayList<>();
        try (PartitionIndex.View view = rig.index.view()) {
            view.scan(family, new byte[0], new byte[] {-1}, (key, value) -> keys.add(key));
        }
        return keys.size();
    }

    private static PutPendingOffsets pending(long producer, long offset) {
        return new PutPendingOffsets(new TransactionTag("t", 1), new ProducerEpoch(producer, (short) 1), store(offset));
    }

    private static ShardCommand.StorePositions store(long offset) {
        return new ShardCommand.StorePositions(GROUP, 0, List.of(new ShardCommand.StoredPosition(P0, offset, -1, "")));
    }

    @Test
    void eachIsolationSeesItsRecords() {
        write(1, 1, "k", "aborted");
        write(2, 1, "k", "committed");
        end(1, 1, false);
        end(2, 1, true);
        write(1, 2, "k", "open");
        rig.immediately(() -> rig.shard.append(P0, TestBatches.plain("plain"), 0))
                .join();
        assertThat(committed()).containsExactly("committed");
        assertThat(rig.values(P0, Isolation.UNCOMMITTED, 1)).containsExactly("aborted", "committed", "open", "plain");
        ReadBatches stored = rig.shard.read(P0, 0, 1 << 20, Isolation.STORED_STABLE);
        assertThat(stored.nextOffset()).isEqualTo(4);
        assertThat(stored.aborted()).containsExactly(new AbortedRanges.Range(1, 0, 2));
        assertThat(rig.shard.read(P0, 5, 1 << 20, Isolation.COMMITTED).nextOffset())
                .isEqualTo(5);
    }

    @Test
    void theKeyOfAMarkerIsNoKeyOfARecord() {
        write(1, 1, ABORT_KEY, "zero");
        end(1, 1, true);
        write(1, 2, COMMIT_KEY, "one");
        end(1, 2, true);
        write(1, 3, COMMIT_KEY, "aborted");
        end(1, 3, false);
        rig.compact(P0);
        assertThat(committed()).containsExactly("zero", "one");
        assertThat(rows(Family.ABORTED)).isZero();
        assertThat(rig.erase(P0, COMMIT_KEY)).isEqualTo(1);
        assertThat(rig.status(P0).records()).as("a record and three markers").isEqualTo(4);
        rig.compact(P0);
        assertThat(rig.status(P0).records()).as("the last marker stays").isEqualTo(2);
        assertThat(committed()).containsExactly("zero");

        write(1, 4, "k", "next");
        end(1, 4, true);
        rig.compact(P0);
        rig.compact(P0);
        assertThat(rig.status(P0).records())
                .as("two records and the new marker")
                .isEqualTo(3);
    }

    @Test
    void compactionSkipsAnExtentThatReachesBeyondTheStableOffset() {
        var _ = send(1, 1, "k", "committed");
        write(2, 1, "k", "open");
        end(1, 1, true);
        rig.compact(P0);
        end(2, 1, false);
        assertThat(committed()).containsExactly("committed");
    }

    @Test
    void compactionDropsAnAbortedBatchThatCannotBeDecoded() {
        ByteBuffer batch = TestBatches.transactional(1, 1, 0, "k", "v").put(BatchHeader.SIZE, (byte) 0x7e);
        BatchHeader.writeMaxTimestamp(batch, 0, 1000);
        var _ = send(batch, 1);
        end(1, 1, false);
        rig.compact(P0);
        assertThat(rig.values(P0, Isolation.UNCOMMITTED, 1)).isEmpty();
    }

    @Test
    void erasureCoversOpenAndAbortedRecords() {
        write(1, 1, "k", "aborted");
        end(1, 1, false);
        write(1, 2, "k", "open");
        assertThat(rig.erase(P0, "k")).isEqualTo(2);
        end(1, 2, true);
        assertThat(rig.values(P0, Isolation.UNCOMMITTED, 1)).isEmpty();
    }

    @Test
    void theFenceNeedsNoProducerState() {
        end(1, 1, false);
        rig.execute(new ShardCommand.ExpireProducers(Long.MAX_VALUE, List.of(new ShardCommand.ProducerKey(handle, 1))));
        assertThat(ShardRig.faultOf(rig.immediately(() -> send(1, 1, "k", "late")))
                        .code())
                .isEqualTo(ErrorCode.TRANSACTION_NOT_READY);
        assertThat(rig.execute(pending(1, 0))).isInstanceOf(Refused.class);
    }

    @Test
    void oneEntryEndsATransactionAndBeginsTheNext() {
        var first = send(1, 1, "k", "aborted");
        var _ = rig.shard.execute(new WriteMarkers(1, 1, false, List.of(P0)), 0);
        var late = send(TestBatches.transactional(1, 1, 1, "k", "late"), 1);
        write(1, 2, "k", "next");
        assertThat(first).isCompleted();
        assertThat(late).isCompletedExceptionally();
        assertThat(rig.status(P0).lastStableOffset()).isEqualTo(2);
        end(1, 2, true);
        assertThat(committed()).containsExactly("next");
    }

    @Test
    void aProducerWithOpenRecordsCannotWriteOutsideItsTransaction() {
        write(1, 1, "k", "open");
        assertThat(ShardRig.faultOf(rig.immediately(() -> rig.shard.append(P0, TestBatches.by(1, 2, 0, "plain"), 0)))
                        .code())
                .isEqualTo(ErrorCode.INVALID_TRANSACTION_STATE);
    }

    @Test
    void aPendingOffsetRefusesAnAtomicWriteAndAClaim() {
        rig.execute(store(0));
        var _ = rig.shard.execute(pending(1, 5), 0);
        var joint = rig.immediately(
                () -> rig.shard.writeJointly(List.of(), List.of(new PositionMove(P0, GROUP, 0, 0, 0, -1, "")), 0));
        assertThat(ShardRig.faultOf(joint).code()).isEqualTo(ErrorCode.POSITION_NOT_READY);
        var claim = new ShardCommand.ClaimPosition(handle, GROUP, GROUP, 0);
        assertThat(rig.execute(claim)).isInstanceOf(Refused.class);
        end(1, 1, true);
        assertThat(((ShardCommand.PositionClaimed) rig.execute(claim)).position())
                .isEqualTo(5);
        assertThat(rig.status(P0).logEnd()).as("offsets need no marker").isZero();
    }

    @Test
    void aDelayedPendingOffsetDoesNotReplaceALaterOneOfItsTransaction() {
        List<Long> none = List.of(ShardCommand.StorePositions.NO_VERSION);
        assertThat(putPending(0, none).isOvertaken()).isFalse();
        ShardCommand.PositionsStored second = putPending(7, none);
        assertThat(second.isOvertaken()).isTrue();
        assertThat(putPending(7, second.versions()).isOvertaken()).isFalse();

        assertThat(putPending(0, none).isOvertaken()).isTrue();
        end(1, 1, true);

        assertThat(rig.shard.groups().position(P0, GROUP))
                .extracting(Position::offset)
                .isEqualTo(7L);
    }

    @Test
    void aDelayedCommitDoesNotDiscardALaterPendingOffset() {
        List<Long> none = List.of(ShardCommand.StorePositions.NO_VERSION);
        var first = (ShardCommand.PositionsStored) rig.execute(store(3).replacing(none));
        rig.execute(pending(1, 7));

        rig.execute(store(4).replacing(first.versions()));
        end(1, 1, true);

        assertThat(rig.shard.groups().position(P0, GROUP))
                .extracting(Position::offset)
                .isEqualTo(7L);
    }

    private ShardCommand.PositionsStored putPending(long offset, List<Long> versions) {
        PutPendingOffsets any = pending(1, offset);
        return (ShardCommand.PositionsStored) rig.execute(new PutPendingOffsets(
                any.transaction(), any.producer(), any.offsets().replacing(versions)));
    }

    @Test
    void pendingOffsetsAreBoundedAndALaterCommitReplacesThem() {
        for (int producer = 0; producer < Position.MAX_PENDING; producer++) {
            assertThat(rig.execute(pending(producer, 5))).isNotInstanceOf(Refused.class);
        }
        assertThat(rig.execute(pending(99, 5))).isInstanceOf(Refused.class);
        rig.execute(store(3));
        end(1, 1, true);
        assertThat(new PositionReads(rig.shard.groups(), rig.shard.stored())
                        .standings(GROUP)
                        .get(0)
                        .position()
                        .offset())
                .isEqualTo(3);
    }

    @Test
    void trailingMarkersAreNoLagAndNoResultOfATimeSearch() {
        write(1, 1, "k", "a");
        write(2, 1, "k", "b");
        end(1, 1, true);
        end(2, 1, true);
        rig.execute(store(2));
        GroupStanding standing = new PositionReads(rig.shard.groups(), rig.shard.stored())
                .standings(GROUP)
                .get(0);
        assertThat(standing.lagRecords()).isZero();
        assertThat(standing.nextMillis()).isEqualTo(-1);
        rig.execute(new ShardCommand.TrimPartition(P0, 2));
        assertThat(rig.shard.offsetAtTime(P0, 0).timestampMillis()).isEqualTo(-1);
    }

    @Test
    void trimKeepsOpenRowsAndDeletionLeavesNone() {
        write(1, 1, "k", "a");
        end(1, 1, false);
        write(1, 2, "k", "open");
        rig.execute(new ShardCommand.TrimPartition(P0, 3));
        assertThat(rows(Family.ABORTED)).isZero();
        rig.immediately(() -> send(TestBatches.transactional(1, 2, 1, "k", "open too"), 2))
                .join();
        assertThat(rig.status(P0).lastStableOffset()).isEqualTo(3);
        end(1, 2, false);
        assertThat(committed()).isEmpty();
        rig.execute(new ShardCommand.DropPartitions(P0.topic()));
        assertThat(rows(Family.ABORTED) + rows(Family.OPEN)).isZero();
    }

    @Test
    void verificationFindsAWrongStableOffset() {
        write(1, 1, "k", "open");
        assertThat(rig.shard.transactions().hasWrongStableOffset(handle)).isFalse();
        ((ShardMachine) rig.shard.machine()).amend(rows -> OpenRows.deleteFirstOffset(rows, handle, 0));
        assertThat(rig.shard.transactions().hasWrongStableOffset(handle)).isTrue();
    }
}
