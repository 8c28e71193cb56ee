package io.millrace.replication.state.command;

import static io.millrace.replication.state.command.WireValues.bytes;
import static io.millrace.replication.state.command.WireValues.uuid;

import com.google.protobuf.ByteString;
import io.millrace.internal.v1.ExecuteResponse.ResultCase;
import io.millrace.internal.v1.ShardCommand.CommandCase;
import io.millrace.replication.state.ShardCommand.ErasureOrdered;
import io.millrace.replication.state.ShardCommand.FillLog;
import io.millrace.replication.state.ShardCommand.LogFilled;
import io.millrace.replication.state.ShardCommand.MarkCompacted;
import io.millrace.replication.state.ShardCommand.OrderErasure;
import io.millrace.replication.state.ShardCommand.ReplaceBatches;
import io.millrace.replication.state.ShardCommand.SumsTaken;
import io.millrace.replication.state.ShardCommand.TakeSums;
import io.millrace.replication.state.UnknownEntryException;
import java.util.List;

/** Commands of compaction, erasure and the comparison of replicas. */
final class MaintenanceCommands {
    static final List<CommandType<?, ?>> TYPES = List.of(
            CommandType.of(
                    ReplaceBatches.class,
                    CommandCase.REPLACE_BATCHES,
                    (c, out) -> out.getReplaceBatchesBuilder()
                            .setPartition(c.partition())
                            .setFrom(c.from())
                            .setTo(c.to())
                            .setSeen(c.seen())
                            .setBaseOffset(c.baseOffset())
                            .setLastOffset(c.lastOffset())
                            .setLength(c.length())
                            .setBatches(c.batches())
                            .setRecords(c.records()),
                    in -> decode(in.getReplaceBatches()),
                    BatchReplacement::replace),
            CommandType.of(
                    MarkCompacted.class,
                    CommandCase.MARK_COMPACTED,
                    (c, out) -> out.getMarkCompactedBuilder()
                            .setPartition(c.partition())
                            .setTo(c.to())
                            .setBytes(c.bytes())
                            .setTombstonesBelow(c.tombstonesBelow()),
                    in -> {
                        var c = in.getMarkCompacted();
                        return new MarkCompacted(c.getPartition(), c.getTo(), c.getBytes(), c.getTombstonesBelow());
                    },
                    (c, context) -> BatchReplacement.mark(c, context.timeMicros(), context.rows())),
            // The state machine records the order, because the files that it concerns are local to a replica.
            CommandType.of(
                            OrderErasure.class,
                            CommandCase.ORDER_ERASURE,
                            (c, out) -> out.getOrderErasureBuilder(),
                            in -> new OrderErasure(),
                            (c, context) -> new ErasureOrdered(context.raftIndex()))
                    .forwarded(
                            ResultCase.ERASURE_ORDERED,
                            (r, out) -> out.getErasureOrderedBuilder().setRaftIndex(r.raftIndex()),
                            in -> new ErasureOrdered(in.getErasureOrdered().getRaftIndex())),
            CommandType.of(
                            FillLog.class,
                            CommandCase.FILL_LOG,
                            (c, out) ->
                                    out.getFillLogBuilder().setZeros(ByteString.copyFrom(new byte[c.headerBytes()])),
                            in -> new FillLog(in.getFillLog().getZeros().size()),
                            (c, context) -> {
                                context.retainPayload();
                                return new LogFilled();
                            })
                    .forwarded(ResultCase.LOG_FILLED, (r, out) -> out.getLogFilledBuilder(), in -> new LogFilled()),
            // The state machine takes the checksums once the whole entry is applied.
            CommandType.of(
                            TakeSums.class,
                            CommandCase.TAKE_SUMS,
                            (c, out) -> out.getTakeSumsBuilder().setId(bytes(c.id())),
                            in -> new TakeSums(uuid(in.getTakeSums().getId())),
                            (c, context) -> new SumsTaken())
                    .forwarded(ResultCase.SUMS_TAKEN, (r, out) -> out.getSumsTakenBuilder(), in -> new SumsTaken()));

    private MaintenanceCommands() {}

    private static ReplaceBatches decode(io.millrace.internal.v1.ReplaceBatches in) {
        ReplaceBatches command = new ReplaceBatches(
                in.getPartition(),
                in.getFrom(),
                in.getTo(),
                in.getSeen(),
                in.getBaseOffset(),
                in.getLastOffset(),
                in.getLength(),
                in.getBatches(),
                in.getRecords());
        if (!command.isSound()) {
            throw new UnknownEntryException("inconsistent replacement of batches: " + command);
        }
        return command;
    }
}
