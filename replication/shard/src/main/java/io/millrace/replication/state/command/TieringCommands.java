package io.millrace.replication.state.command;

import static io.millrace.replication.state.command.WireValues.map;

import io.millrace.error.ErrorCode;
import io.millrace.internal.v1.CommitBlocksCommand;
import io.millrace.replication.state.CommandResult;
import io.millrace.replication.state.ShardCommand.RestoreRows;
import io.millrace.replication.state.ShardCommand.RowsRestored;
import io.millrace.replication.state.row.ShardRow;
import io.millrace.replication.state.snapshot.ShardRestore;
import io.millrace.replication.state.tier.BlockMessages;
import io.millrace.replication.state.tier.TieringCommand.CommitBlocks;
import io.millrace.replication.state.tier.TieringCommand.DropBlocks;
import io.millrace.replication.state.tier.TieringCommand.EvictBlocks;
import io.millrace.replication.state.tier.TieringCommand.NewBlock;
import io.millrace.replication.state.tier.TieringCommand.RecallBlocks;
import io.millrace.replication.state.tier.TieringCommand.SnapshotTaken;
import io.millrace.replication.state.tier.TieringCommand.TakeSnapshot;
import io.millrace.storage.Rows;
import java.util.List;

/** The commands of backups and tiered storage. */
final class TieringCommands {
    static final List<CommandType<?, ?>> TYPES = List.of(
            CommandType.of(
                            RestoreRows.class,
                            wire -> wire.getRestoreRowsBuilder(),
                            (c, out) -> out.mergeFrom(c.content()),
                            in -> new RestoreRows(in.build()),
                            (c, context) -> ShardRestore.apply(
                                    c,
                                    context.rows(),
                                    context.term(),
                                    context.timeMicros(),
                                    context.changedPartitions()))
                    .forwarded(wire -> wire.getRowsRestoredBuilder(), (r, out) -> {}, in -> new RowsRestored()),
            // The state machine opens the view once the entry is applied.
            CommandType.of(
                    TakeSnapshot.class,
                    wire -> wire.getTakeSnapshotBuilder(),
                    (c, out) -> out.setBackup(c.backup()).setAttempt(c.attempt()),
                    in -> new TakeSnapshot(in.getBackup(), in.getAttempt()),
                    (c, context) -> takeSnapshot(c, context.rows())),
            CommandType.of(
                    CommitBlocks.class,
                    wire -> wire.getCommitBlocksBuilder(),
                    TieringCommands::encode,
                    in -> BlockMessages.decode(in.build()),
                    TieringCommands::commit),
            CommandType.of(
                    EvictBlocks.class,
                    wire -> wire.getEvictBlocksBuilder(),
                    (c, out) -> out.addAllBlocks(map(c.blocks(), BlockMessages::encode)),
                    in -> new EvictBlocks(map(in.getBlocksList(), BlockMessages::decode)),
                    (c, context) -> new BlockChanges(context).evict(c.blocks())),
            CommandType.of(
                    DropBlocks.class,
                    wire -> wire.getDropBlocksBuilder(),
                    (c, out) -> out.addAllBlocks(map(c.blocks(), BlockMessages::encode)),
                    in -> new DropBlocks(map(in.getBlocksList(), BlockMessages::decode)),
                    (c, context) -> new BlockChanges(context).drop(c.blocks())),
            CommandType.of(
                    RecallBlocks.class,
                    wire -> wire.getRecallBlocksBuilder(),
                    (c, out) -> out.addAllBlocks(map(c.blocks(), BlockMessages::encode)),
                    in -> new RecallBlocks(map(in.getBlocksList(), BlockMessages::decode)),
                    (c, context) -> new BlockChanges(context).recall(c.blocks())));

    private TieringCommands() {}

    private static void encode(CommitBlocks command, CommitBlocksCommand.Builder out) {
        out.setBackup(command.backup());
        for (NewBlock one : command.blocks()) {
            out.addBlocksBuilder().setBlock(BlockMessages.encode(one.block())).setSeen(one.seen());
        }
    }

    private static CommandResult takeSnapshot(TakeSnapshot command, Rows rows) {
        long last = ShardRow.backup(rows);
        if (command.backup() < last) {
            return outdated(command.backup(), last);
        }
        ShardRow.putBackup(rows, command.backup());
        return new SnapshotTaken();
    }

    private static CommandResult commit(CommitBlocks command, ApplyContext context) {
        long last = ShardRow.backup(context.rows());
        if (command.backup() != last) {
            return outdated(command.backup(), last);
        }
        return new BlockChanges(context).commit(command.blocks());
    }

    private static CommandResult outdated(long backup, long last) {
        return new CommandResult.Refused(
                ErrorCode.FENCED,
                "backup " + backup + " is not current: the shard's last snapshot belongs to backup " + last,
                null);
    }
}
