package io.millrace.replication.state.command;

import static io.millrace.replication.state.command.WireValues.bytes;
import static io.millrace.replication.state.command.WireValues.map;
import static io.millrace.replication.state.command.WireValues.partition;
import static io.millrace.replication.state.command.WireValues.uuid;
import static io.millrace.replication.state.command.WireValues.wire;

import io.millrace.internal.v1.MirrorStateCopied;
import io.millrace.replication.state.Partition;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.Position;
import io.millrace.replication.state.ShardCommand.StoredPosition;
import io.millrace.replication.state.mirror.MirrorCommand.Copied;
import io.millrace.replication.state.mirror.MirrorCommand.MirrorPositions;
import io.millrace.replication.state.mirror.MirrorCommand.PutMirrorProgress;
import io.millrace.replication.state.mirror.MirrorProgress;
import io.millrace.replication.state.mirror.MirrorRow;
import io.millrace.replication.state.row.PartitionRow;
import io.millrace.replication.state.row.PositionRow;
import io.millrace.storage.Rows;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/** The commands by which a link stores positions and its progress. Only a partition that is a mirror accepts them. */
final class MirrorCommands {
    static final List<CommandType<?, ?>> TYPES = List.of(
            CommandType.of(
                            MirrorPositions.class,
                            wire -> wire.getMirrorPositionsBuilder(),
                            (c, out) -> out.setGroupId(bytes(c.group()))
                                    .setTerm(c.term())
                                    .addAllPositions(map(c.positions(), PositionCommands::encode)),
                            in -> new MirrorPositions(
                                    uuid(in.getGroupId()),
                                    in.getTerm(),
                                    map(in.getPositionsList(), PositionCommands::stored)),
                            (c, context) -> copyPositions(c, context.timeMicros(), context.rows()))
                    .forwarded(
                            wire -> wire.getMirrorStateCopiedBuilder(),
                            MirrorCommands::encodeResult,
                            MirrorCommands::decodeResult),
            CommandType.of(
                            PutMirrorProgress.class,
                            wire -> wire.getPutMirrorProgressBuilder(),
                            MirrorCommands::encodeProgress,
                            in -> new PutMirrorProgress(map(
                                    in.getEntriesList(),
                                    one -> new PutMirrorProgress.Entry(
                                            partition(one.getPartition()),
                                            one.getVersion(),
                                            MirrorProgress.of(one.getProgress())))),
                            (c, context) -> putProgress(c, context.rows()))
                    .forwarded(
                            wire -> wire.getMirrorStateCopiedBuilder(),
                            MirrorCommands::encodeResult,
                            MirrorCommands::decodeResult));

    private MirrorCommands() {}

    private static Copied copyPositions(MirrorPositions command, long time, Rows rows) {
        List<PartitionId> refused = new ArrayList<>();
        for (StoredPosition wanted : command.positions()) {
            Partition partition = PartitionRow.find(rows, wanted.partition());
            if (partition != null && partition.write().isMirror() && enterTerm(partition, command.term(), rows)) {
                copy(wanted, partition, command.group(), time, rows);
            } else {
                refused.add(wanted.partition());
            }
        }
        return new Copied(refused);
    }

    /** Returns false if a later leader of the metadata has copied positions. */
    private static boolean enterTerm(Partition partition, long term, Rows rows) {
        MirrorRow row = MirrorRow.get(rows, partition.handle());
        if (term > row.term()) {
            MirrorRow.put(rows, partition.handle(), new MirrorRow(term, row.progress()));
        }
        return term >= row.term();
    }

    private static void copy(StoredPosition wanted, Partition partition, UUID group, long time, Rows rows) {
        Position known = PositionRow.get(rows, partition.handle(), group);
        if (known != null && known.isLocal()) {
            return;
        }
        if (wanted.position() < 0) {
            if (known != null && known.origin() == Position.Origin.MIRRORED) {
                PositionRow.delete(rows, partition.handle(), group);
            }
        } else if (known == null) {
            PositionRow.create(rows, partition.handle(), group, mirrored(wanted, partition, 0, time));
        } else if (!known.equals(mirrored(wanted, partition, known.ownerEpoch(), known.changedAtMicros()))) {
            PositionRow.put(rows, partition.handle(), group, mirrored(wanted, partition, known.ownerEpoch(), time));
        }
    }

    /** Returns a mirrored position that does not exceed the log end. Metadata that no client could commit is omitted. */
    static Position mirrored(StoredPosition wanted, Partition partition, long ownerEpoch, long time) {
        boolean isExact = wanted.position() <= partition.logEnd();
        return new Position(
                isExact ? wanted.position() : partition.logEnd(),
                ownerEpoch,
                null,
                isExact ? wanted.leaderEpoch() : -1,
                isExact && PositionCommands.tooLarge(wanted.metadata()) == null ? wanted.metadata() : "",
                time,
                Position.Origin.MIRRORED);
    }

    private static Copied putProgress(PutMirrorProgress command, Rows rows) {
        List<PartitionId> refused = new ArrayList<>();
        for (PutMirrorProgress.Entry entry : command.entries()) {
            Partition partition = PartitionRow.find(rows, entry.partition());
            if (partition != null && partition.write().acceptsLink(entry.version())) {
                MirrorRow.putProgress(rows, partition.handle(), entry.progress());
            } else {
                refused.add(entry.partition());
            }
        }
        return new Copied(refused);
    }

    private static void encodeProgress(
            PutMirrorProgress command, io.millrace.internal.v1.PutMirrorProgress.Builder out) {
        for (PutMirrorProgress.Entry entry : command.entries()) {
            out.addEntriesBuilder()
                    .setPartition(wire(entry.partition()))
                    .setVersion(entry.version())
                    .setProgress(entry.progress().toMessage());
        }
    }

    private static void encodeResult(Copied result, MirrorStateCopied.Builder out) {
        out.addAllRefused(map(result.refused(), WireValues::wire));
    }

    private static Copied decodeResult(MirrorStateCopied.Builder in) {
        return new Copied(map(in.getRefusedList(), WireValues::partition));
    }
}
