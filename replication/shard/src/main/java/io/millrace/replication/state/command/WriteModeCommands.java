package io.millrace.replication.state.command;

import static io.millrace.replication.state.command.WireValues.bytes;
import static io.millrace.replication.state.command.WireValues.uuid;

import io.millrace.error.ErrorCode;
import io.millrace.replication.state.CommandResult;
import io.millrace.replication.state.CommandResult.Refused;
import io.millrace.replication.state.Partition;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.Position;
import io.millrace.replication.state.ShardCommand.StoredPosition;
import io.millrace.replication.state.gap.OffsetGap;
import io.millrace.replication.state.mirror.MirrorCommand.SetWriteMode;
import io.millrace.replication.state.mirror.MirrorCommand.WriteModeSet;
import io.millrace.replication.state.mirror.MirrorProgress;
import io.millrace.replication.state.mirror.MirrorRow;
import io.millrace.replication.state.mode.WriteMode;
import io.millrace.replication.state.row.PartitionRow;
import io.millrace.replication.state.row.PositionRow;
import io.millrace.replication.state.row.ProducerRow;
import io.millrace.storage.Rows;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The command that decides who writes to a partition: clients, a link, or neither. */
final class WriteModeCommands {
    static final List<CommandType<?, ?>> TYPES = List.of(CommandType.of(
                    SetWriteMode.class,
                    wire -> wire.getSetWriteModeBuilder(),
                    WriteModeCommands::encode,
                    WriteModeCommands::decode,
                    WriteModeCommands::apply)
            .forwarded(wire -> wire.getWriteModeSetBuilder(), (r, out) -> {}, in -> new WriteModeSet()));

    private WriteModeCommands() {}

    private static CommandResult apply(SetWriteMode command, ApplyContext context) {
        if (command.version() < 1) {
            return new Refused(ErrorCode.INVALID_REQUEST, "the version of a write mode must be positive", null);
        }
        List<Partition> changed = new ArrayList<>();
        for (PartitionId id : command.partitions()) {
            Partition partition = PartitionRow.find(context.rows(), id);
            if (partition != null && partition.write().version() <= command.version()) {
                Refused refused = becomesMirror(partition, command) ? refusalAsMirror(partition) : null;
                if (refused != null) {
                    return refused;
                }
                changed.add(partition);
            }
        }
        for (Partition partition : changed) {
            change(partition, command, context);
            context.changedPartitions().accept(partition.handle());
        }
        return new WriteModeSet();
    }

    private static boolean becomesMirror(Partition partition, SetWriteMode command) {
        return command.mode() == WriteMode.MIRROR && !partition.write().isMirror();
    }

    /** The caller has compared the log end with the source's. That is valid only if no client could move it since. */
    private static @Nullable Refused refusalAsMirror(Partition partition) {
        String what = "partition " + partition.id().number() + " cannot become a mirror ";
        if (partition.write().mode() == WriteMode.WRITABLE && partition.logEnd() > 0) {
            return new Refused(ErrorCode.INVALID_REQUEST, what + "because it has records and is not read-only", null);
        }
        return partition.hasOpenRecords()
                ? new Refused(ErrorCode.TRANSACTION_NOT_READY, what + "until its open transaction has ended", null)
                : null;
    }

    private static void change(Partition partition, SetWriteMode command, ApplyContext context) {
        Rows rows = context.rows();
        int handle = partition.handle();
        boolean isComplete = command.mode() == WriteMode.WRITABLE && !command.isFailover();
        if (becomesMirror(partition, command)) {
            // The producers continue at the source, so their sequences here would be outdated after a promotion.
            var _ = ProducerRow.deleteSome(rows, handle, Integer.MAX_VALUE);
            MirrorRow.putProgress(rows, handle, MirrorProgress.NONE);
            PositionRow.changeAll(rows, handle, known -> asMirrored(known, partition));
        } else if (partition.write().isMirror() && command.mode() != WriteMode.MIRROR && !isComplete) {
            PositionRow.changeAll(rows, handle, WriteModeCommands::withoutMirroredMetadata);
        }
        int base =
                Objects.requireNonNull(command.epochBases().get(partition.id().number()));
        Partition changed = partition
                .withEpochBase(Math.max(partition.epochBase(), base))
                .with(partition.write().changedTo(command.mode(), command.version(), partition.logEnd()));
        PartitionRow.put(rows, changed);
        if (command.skipsOffsets() && partition.write().mode() != WriteMode.WRITABLE) {
            long sourceEnd = partition.write().isMirror()
                    ? MirrorRow.get(rows, handle).progress().sourceEnd()
                    : 0;
            OffsetGap.passing(partition.logEnd(), sourceEnd).apply(rows, changed, context.term(), context.timeMicros());
        }
    }

    private static Position asMirrored(Position known, Partition partition) {
        StoredPosition stored =
                new StoredPosition(partition.id(), known.offset(), known.leaderEpoch(), known.metadata());
        return MirrorCommands.mirrored(stored, partition, known.ownerEpoch(), known.changedAtMicros())
                .withPending(known.ownerEpoch(), known.pending())
                .with(known.horizon());
    }

    private static Position withoutMirroredMetadata(Position known) {
        return known.origin() != Position.Origin.MIRRORED
                ? known
                : new Position(
                        known.offset(),
                        known.ownerEpoch(),
                        known.owner(),
                        known.leaderEpoch(),
                        "",
                        known.changedAtMicros(),
                        known.origin(),
                        known.pending(),
                        known.horizon());
    }

    private static void encode(SetWriteMode command, io.millrace.internal.v1.SetWriteMode.Builder out) {
        out.setTopicId(bytes(command.topic()))
                .setModeValue(command.mode().number())
                .setVersion(command.version())
                .setFailover(command.isFailover())
                .setSkipsOffsets(command.skipsOffsets());
        command.epochBases()
                .forEach((number, base) ->
                        out.addPartitionsBuilder().setNumber(number).setEpochBase(base));
    }

    private static SetWriteMode decode(io.millrace.internal.v1.SetWriteMode.Builder in) {
        SortedMap<Integer, Integer> bases = new TreeMap<>();
        in.getPartitionsList()
                .forEach(one -> bases.put(
                        WireValues.partition(in.getTopicId(), one.getNumber()).number(), one.getEpochBase()));
        return new SetWriteMode(
                uuid(in.getTopicId()),
                bases,
                WireValues.mode(in.getModeValue()),
                in.getVersion(),
                in.getFailover(),
                in.getSkipsOffsets());
    }
}
