package io.millrace.replication.write;

import static io.millrace.replication.ShardRig.faultOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.error.ErrorCode;
import io.millrace.replication.Appended;
import io.millrace.replication.ShardConfig;
import io.millrace.replication.TestBatches;
import io.millrace.replication.state.AppendPart;
import io.millrace.replication.state.EntryHeader;
import io.millrace.replication.state.EntryResult;
import io.millrace.replication.state.NewBatch;
import io.millrace.replication.state.Partition;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.Position;
import io.millrace.replication.state.PositionMove;
import io.millrace.replication.state.Producer;
import io.millrace.replication.state.ShardCommand;
import io.millrace.replication.state.codec.HeaderCodec;
import io.millrace.replication.state.sequence.Sequencer;
import io.millrace.replication.state.transaction.Participation;
import io.millrace.replication.write.WriteRequest.Append;
import io.millrace.replication.write.WriteRequest.Command;
import io.millrace.replication.write.WriteRequest.Joint;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class EntryAssemblerTest {
    private static final PartitionId PARTITION = new PartitionId(new UUID(1, 1), 0);
    private static final int HANDLE = 1;
    private static final UUID GROUP = new UUID(2, 2);

    /** One empty partition, on which the group is at offset 0. */
    private static final Sequencer.AppliedState APPLIED = new Sequencer.AppliedState() {
        @Override
        public boolean hasMoved(PartitionId id) {
            return false;
        }

        @Override
        public Participation participation(int partition, long producerId) {
            return Participation.NONE;
        }

        @Override
        public @Nullable Partition partition(PartitionId id) {
            return id.equals(PARTITION) ? Partition.fresh(new ShardCommand.NewPartition(id, 0, 0), HANDLE) : null;
        }

        @Override
        public @Nullable Producer producer(int partition, long producerId) {
            return null;
        }

        @Override
        public Position position(int partition, UUID group) {
            return new Position(0, 0, null, -1, "", 0, Position.Origin.INITIAL);
        }
    };

    private final WriteQueue queue = new WriteQueue(Long.MAX_VALUE, 1000, () -> 0);
    private EntryAssembler assembler = assembler(1 << 20, 1000);

    private static EntryAssembler assembler(int entryBytes, int entryParts) {
        return new EntryAssembler(new ShardConfig(entryBytes, entryParts, 2, 1, 1, 0, 0, () -> true), APPLIED, () -> {
            throw new AssertionError("no batch has message ids");
        });
    }

    private static Append request(PartitionId partition, ByteBuffer batch, long expectedEnd) {
        return new Append(new NewBatch(partition, batch, expectedEnd), null, 1, 0, new CompletableFuture<>());
    }

    private <T extends WriteRequest> T queued(T request) {
        assertThat(queue.offer(request)).isNull();
        return request;
    }

    private Append append(ByteBuffer batch) {
        return queued(request(PARTITION, batch, NewBatch.ANY_END));
    }

    private void command(ShardCommand<?> command) {
        queued(new Command(command, ByteBuffer.allocate(0), "shard/1", 1, 0, 0, new CompletableFuture<>()));
    }

    private Joint appendAndCommit(long position) {
        List<Append> appends = List.of(request(PARTITION, TestBatches.plain("a"), NewBatch.ANY_END));
        PositionMove move = new PositionMove(PARTITION, GROUP, 0, PositionMove.ANYWHERE, position, -1, "");
        return queued(new Joint(appends, List.of(move), "shard/1", 1, 0, new CompletableFuture<>()));
    }

    private EntryDraft fill(@Nullable EntryDraft inFlight) {
        EntryDraft entry = new EntryDraft(1, 0, 1);
        assertThat(assembler.fill(entry, queue, inFlight)).isTrue();
        return entry;
    }

    private static EntryHeader header(EntryDraft entry) {
        return HeaderCodec.decode(entry.propose(0).body());
    }

    private static List<Long> offsets(EntryDraft entry) {
        return header(entry).parts().stream().map(AppendPart::baseOffset).toList();
    }

    private static void succeed(EntryDraft entry) {
        List<EntryResult.AppendedPart> parts = offsets(entry).stream()
                .map(offset -> new EntryResult.AppendedPart(HANDLE, offset, 0))
                .toList();
        entry.succeed(new EntryResult(parts, List.of(), List.of(HANDLE)));
    }

    @Test
    void continuesOffsetsAfterTheEntriesInFlight() {
        append(TestBatches.plain("a", "b"));
        append(TestBatches.plain("c"));
        EntryDraft first = fill(null);
        assembler.seal();
        append(TestBatches.plain("d"));

        assertThat(offsets(first)).containsExactly(0L, 2L);
        assertThat(offsets(fill(first))).containsExactly(3L);
    }

    @Test
    void assignsTheOffsetsOfALostEntryAgain() {
        append(TestBatches.plain("a", "b"));
        fill(null);
        long number = assembler.seal();
        assertThat(assembler.reset()).isGreaterThanOrEqualTo(number);
        append(TestBatches.plain("c"));

        assertThat(offsets(fill(null))).containsExactly(0L);
    }

    @Test
    void limitsTheNumberOfParts() {
        assembler = assembler(1 << 20, 2);
        for (int i = 0; i < 3; i++) {
            append(TestBatches.plain("a"));
        }

        assertThat(offsets(fill(null))).containsExactly(0L, 1L);
        assertThat(queue.size()).isEqualTo(1);
    }

    @Test
    void givesABatchAboveThePayloadLimitAnEntryOfItsOwn() {
        assembler = assembler(500, 1000);
        append(TestBatches.ofBytes(1000));
        append(TestBatches.plain("a"));

        assertThat(offsets(fill(null))).containsExactly(0L);
        assertThat(queue.size()).isEqualTo(1);
    }

    @Test
    void limitsTheSizeOfTheHeader() {
        command(new ShardCommand.FillLog(EntryAssembler.MAX_HEADER_BYTES / 2));
        command(new ShardCommand.FillLog(EntryAssembler.MAX_HEADER_BYTES / 2));

        assertThat(fill(null).size()).isEqualTo(1);
        assertThat(queue.size()).isEqualTo(1);
    }

    @Test
    void answersADuplicateOnlyWhenTheOriginalIsApplied() {
        append(TestBatches.by(7, 0, 0, "a"));
        EntryDraft first = fill(null);
        assembler.seal();
        Append retry = append(TestBatches.by(7, 0, 0, "a"));

        assertThat(fill(first).isEmpty()).isTrue();
        assertThat(retry.future()).isNotDone();
        succeed(first);
        assertThat(retry.future()).isCompletedWithValue(new Appended(0, true, 0));
    }

    @Test
    void refusesAtOnceWhatTheAppliedStateRulesOut() {
        append(TestBatches.plain("a"));
        Append unknown = queued(request(new PartitionId(new UUID(9, 9), 0), TestBatches.plain("b"), NewBatch.ANY_END));

        assertThat(fill(null).size()).isEqualTo(1);
        assertThat(unknown.future()).isDone();
        assertThat(faultOf(unknown.future()).code()).isEqualTo(ErrorCode.UNKNOWN_PARTITION);
    }

    @Test
    void postponesARefusalThatDependsOnAnUnappliedEntry() {
        append(TestBatches.plain("a"));
        Append conditional = queued(request(PARTITION, TestBatches.plain("b"), 0));
        EntryDraft entry = fill(null);

        assertThat(entry.undecided()).containsExactly(conditional);
        assertThat(conditional.future()).isNotDone();
        succeed(entry);
        assertThat(faultOf(conditional.future()).code()).isEqualTo(ErrorCode.EXPECTED_OFFSET_MISMATCH);
    }

    @Test
    void leavesNoGapForARefusedAtomicWrite() {
        Joint beyondTheEnd = appendAndCommit(5);
        append(TestBatches.plain("b"));

        assertThat(offsets(fill(null))).containsExactly(0L);
        assertThat(faultOf(beyondTheEnd.future()).code()).isEqualTo(ErrorCode.INVALID_POSITION);
    }

    @Test
    void holdsBackAnAtomicWriteUntilACommandOnItsPositionIsApplied() {
        command(new ShardCommand.CommitPosition(HANDLE, GROUP, 0, 0, -1, ""));
        appendAndCommit(0);
        EntryDraft first = new EntryDraft(1, 0, 1);

        assertThat(assembler.fill(first, queue, null)).isFalse();
        assertThat(offsets(first)).isEmpty();
        assertThat(queue.size()).isEqualTo(1);

        assembler.applied(assembler.seal());
        EntryDraft second = fill(null);
        assertThat(offsets(second)).containsExactly(0L);
        assertThat(header(second).commands())
                .containsExactly(new ShardCommand.CommitPosition(HANDLE, GROUP, 0, 0, -1, "", true));
    }
}
