package io.millrace.replication.state.tier;

import io.millrace.replication.state.CommandResult;
import io.millrace.replication.state.ShardCommand;
import io.millrace.storage.index.ExtentRow;
import java.util.List;

/** The commands of backups and tiered storage. Only the shard's leader issues them. */
public sealed interface TieringCommand<R extends CommandResult> extends ShardCommand.Tiering<R> {
    /** Maximum number of blocks in a command. Writes wait for its apply, which then takes about 10 ms. */
    int MAX_BLOCKS = 200;

    /** Maximum sum of the {@link #headerBytes} of a command's blocks. */
    int MAX_HEADER_BYTES = 64 << 10;

    /** Returns the estimated size of a block in an entry's header. */
    static int headerBytes(ExtentRow block) {
        return 128 + block.earlier().bytes();
    }

    /**
     * Marks the state that belongs to a backup, and ends the uploads of earlier backups. Nothing follows it in its entry.
     * Refused with FENCED if the shard has taken the snapshot of a later backup.
     *
     * @param attempt distinguishes the commands of one leader
     */
    record TakeSnapshot(long backup, long attempt) implements TieringCommand<SnapshotTaken> {}

    record SnapshotTaken() implements CommandResult {}

    /**
     * A block that was stored in a pack.
     *
     * @param seen digest of the extents from which it was built
     */
    record NewBlock(ExtentRow block, long seen) {}

    /**
     * Records that blocks are in the object store. A block replaces the blocks that it contains; over offloaded extents
     * it is offloaded too. It is skipped if its extents have changed.
     *
     * @param backup wrote the packs. The command is refused with FENCED unless the shard's last snapshot belongs to it:
     *     garbage collection deletes the packs of earlier backups that a later snapshot does not name
     */
    record CommitBlocks(long backup, List<NewBlock> blocks) implements TieringCommand<BlocksChanged> {
        public CommitBlocks {
            blocks = List.copyOf(blocks);
            if (blocks.stream().anyMatch(one -> one.block().location().pack().backup() != backup)) {
                throw new IllegalArgumentException("a block was not written by backup " + backup);
            }
        }

        @Override
        public int extraHeaderBytes() {
            return blocks.stream()
                    .map(NewBlock::block)
                    .mapToInt(TieringCommand::headerBytes)
                    .sum();
        }
    }

    /**
     * Replaces local extents by the uploaded blocks that contain them. A block is skipped if its row has changed, or if
     * it is not below the last stable offset.
     */
    record EvictBlocks(List<ExtentRow> blocks) implements TieringCommand<BlocksChanged> {
        public EvictBlocks {
            blocks = List.copyOf(blocks);
        }

        @Override
        public int extraHeaderBytes() {
            return blocks.stream().mapToInt(TieringCommand::headerBytes).sum();
        }
    }

    /**
     * Forgets uploaded blocks whose extents are still local, so that the next backup uploads these again. A block is
     * skipped if its row has changed.
     */
    record DropBlocks(List<ExtentRow> blocks) implements TieringCommand<BlocksChanged> {
        public DropBlocks {
            blocks = List.copyOf(blocks);
        }

        @Override
        public int extraHeaderBytes() {
            return blocks.stream().mapToInt(TieringCommand::headerBytes).sum();
        }
    }

    /**
     * Replaces each offloaded block by one local extent, and keeps it as an uploaded block. A block is skipped if its row
     * has changed. The payload has the bytes of all blocks.
     */
    record RecallBlocks(List<ExtentRow> blocks) implements TieringCommand<BlocksChanged> {
        public RecallBlocks {
            blocks = List.copyOf(blocks);
        }

        @Override
        public int extraHeaderBytes() {
            return blocks.stream().mapToInt(TieringCommand::headerBytes).sum();
        }

        @Override
        public int payloadBytes() {
            return blocks.stream().mapToInt(ExtentRow::length).sum();
        }
    }

    /**
     * The result of a command for blocks. Blocks of a partition that is fenced or deleted are skipped.
     *
     * @param examined the first blocks of the command. The others must be sent again, so that one apply stays short
     * @param changed the examined blocks that were not skipped
     * @param releasesBlocks whether the rows no longer name a block that they named before
     */
    record BlocksChanged(int examined, int changed, boolean releasesBlocks) implements CommandResult {}
}
