package io.millrace.mirror.model;

import static io.millrace.replication.state.mode.WriteMode.MIRROR;
import static io.millrace.replication.state.mode.WriteMode.READ_ONLY;
import static io.millrace.replication.state.mode.WriteMode.WRITABLE;

import io.millrace.error.FaultException;
import io.millrace.record.BatchHeader;
import io.millrace.record.Batches;
import io.millrace.replication.ReadBatches;
import io.millrace.replication.state.Partition;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.Position;
import io.millrace.replication.state.mode.WriteState;
import io.millrace.replication.state.queue.QueueRows;
import io.millrace.replication.state.row.OffsetGaps;
import io.millrace.replication.state.row.PositionRow;
import io.millrace.replication.state.row.ProducerRow;
import io.millrace.replication.write.SteppedShard;
import io.millrace.storage.PartitionIndex;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Compares each state of a partition with the previous one. A violation's message begins with its name. */
final class MirrorInvariants {
    static final UUID GROUP = new UUID(3, 4);

    /** What is stored for the partition after an entry. The mark is -1 until the queue is attached. */
    record State(Partition partition, @Nullable Position position, long queueMark) {
        static State of(SteppedShard shard, Partition partition, UUID queue) {
            try (PartitionIndex.View rows = shard.index.view()) {
                check(
                        !partition.write().isMirror()
                                || (!partition.hasOpenRecords()
                                        && ProducerRow.get(rows, partition.handle(), ModelSource.PRODUCER) == null),
                        "PRODUCER: a mirror has a producer or an open transaction");
                var mark = QueueRows.mark(rows, partition.handle(), queue);
                return new State(
                        partition, PositionRow.get(rows, partition.handle(), GROUP), mark == null ? -1 : mark.low());
            }
        }

        WriteState write() {
            return partition.write();
        }
    }

    private int lastEpoch;
    private long highestTerm;

    /** The highest log start that a client has requested. */
    long requestedStart;

    static void check(boolean condition, String violation) {
        if (!condition) {
            throw new AssertionError(violation);
        }
    }

    /** The batches of an entry are applied before its commands, so they were appended under the previous mode. */
    void checkBatches(State before, State after, SteppedShard shard, ModelSource source, int advertisedEpoch) {
        long from = Math.max(before.partition().logEnd(), after.partition().logStart());
        long end = isPromotion(before, after)
                ? after.write().promotionOffset()
                : after.partition().logEnd();
        List<BatchHeader> added = read(shard, after.partition().id(), from, end);
        for (BatchHeader batch : added) {
            int epoch = batch.partitionLeaderEpoch();
            check(lastEpoch <= epoch && epoch <= advertisedEpoch, "EPOCH: " + epoch + " follows " + lastEpoch);
            lastEpoch = epoch;
        }
        switch (before.write().mode()) {
            case MIRROR ->
                check(
                        contents(added).equals(contents(source.between(from, end))),
                        "COPY: the batches from offset " + from + " differ from the source's");
            case READ_ONLY ->
                check(added.stream().allMatch(BatchHeader::isControl), "WRITER: a read-only partition has new records");
            case WRITABLE ->
                check(
                        added.stream()
                                .allMatch(batch -> batch.partitionLeaderEpoch()
                                        > before.partition().epochBase()),
                        "WRITER: a writable partition has a batch of the source");
        }
    }

    private static boolean isPromotion(State before, State after) {
        return before.write().isMirror() && !after.write().isMirror();
    }

    private static List<BatchHeader> read(SteppedShard shard, PartitionId id, long from, long end) {
        List<BatchHeader> headers = new ArrayList<>();
        try {
            for (long offset = from; offset < end; ) {
                ReadBatches read = shard.shard.read(id, offset, 1 << 20);
                new Batches(read.batches()).forEach(batch -> headers.add(batch.header()));
                offset = read.nextOffset();
            }
        } catch (FaultException e) {
            throw new AssertionError("READ: " + e.getMessage(), e);
        }
        return headers;
    }

    private static List<String> contents(List<BatchHeader> batches) {
        return batches.stream()
                .map(batch -> batch.baseOffset() + " " + batch.crc())
                .toList();
    }

    void checkState(State before, State after, ModelSource source, boolean isFailover) {
        Position position = after.position();
        long end = after.partition().logEnd();
        check(!isMirrored(position) || offset(position) <= end, "POSITION: it exceeds the log end");
        check(
                position != null || before.position() == null,
                "DELETE: a link has deleted an offset that the source has");
        check(after.queueMark() <= end, "QUEUE: its mark exceeds the log end");
        check(after.write().version() >= before.write().version(), "VERSION: an outdated mode was applied");
        if (isPromotion(before, after)) {
            check(
                    after.write().promotionOffset() + (isFailover ? OffsetGaps.SIZE : 0) == end,
                    "PROMOTION: its offset is not the log end before the gap of a failover");
        }
        if (after.write().version() != before.write().version()) {
            return; // the other commands of the entry may have been applied under either mode
        }
        boolean isMirror = after.write().isMirror();
        check(
                after.partition().logStart()
                        <= Math.max(before.partition().logStart(), isMirror ? source.start : requestedStart),
                "TRIM: records were deleted that their writer has kept");
        check(
                isMirror || before.queueMark() < 0 || after.queueMark() == before.queueMark(),
                "QUEUE: a former link has changed it");
        if (position != null && isMirrored(position) && !position.equals(before.position())) {
            check(isMirror, "POSITION: a former link has changed it");
            check(before.position() == null || isMirrored(before.position()), "COMMIT: a link has replaced it");
            long term = position.metadata().isEmpty() ? highestTerm : Long.parseLong(position.metadata());
            check(term >= highestTerm, "TERM: a deposed controller has changed a position");
            highestTerm = term;
        }
    }

    static boolean isMirrored(@Nullable Position position) {
        return position != null && position.origin() == Position.Origin.MIRRORED;
    }

    private static long offset(@Nullable Position position) {
        return position == null ? 0 : position.offset();
    }
}
