package io.millrace.tiered.upload;

import io.millrace.replication.shard.Shard;
import io.millrace.replication.shard.ShardSnapshot;
import io.millrace.replication.state.Partition;
import io.millrace.replication.state.row.BlockRows;
import io.millrace.replication.state.tier.TieringCommand;
import io.millrace.storage.index.ExtentRow;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * Forgets the uploaded blocks in repositories that the object store does not have, as after a change to another store.
 * Otherwise the first restore points in the new repository would name them, although their records are on the disks.
 */
final class AbsentRepositories {
    private AbsentRepositories() {}

    /** Returns whether a block was dropped. The snapshot is then outdated. Blocks the thread. */
    static boolean dropBlocks(Run run, Shard shard, ShardSnapshot snapshot) {
        Set<Integer> absent = run.absentRepositories();
        if (absent.isEmpty()) {
            return false;
        }
        int dropped = 0;
        List<ExtentRow> blocks = new ArrayList<>();
        for (Partition partition : snapshot.partitions()) {
            run.check();
            BlockRows.overlapping(snapshot.rows(), partition.handle(), partition.logStart(), Long.MAX_VALUE).stream()
                    .filter(block -> absent.contains(block.location().pack().repository()))
                    .forEach(blocks::add);
            if (blocks.size() >= TieringCommand.MAX_BLOCKS) {
                dropped += shard.blockCommands().drop(blocks);
                blocks.clear();
            }
        }
        return dropped + shard.blockCommands().drop(blocks) > 0;
    }
}
