package io.millrace.replication.shard;

import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import io.millrace.replication.apply.SnapshotViews;
import io.millrace.replication.extent.StoredExtents;
import io.millrace.replication.state.EpochStart;
import io.millrace.replication.state.Partition;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.row.ShardRow;
import io.millrace.replication.state.snapshot.ShardExport;
import io.millrace.replication.state.tier.BlockPlan;
import io.millrace.storage.AppliedMark;
import io.millrace.storage.PartitionIndex;
import io.millrace.storage.Rows;
import io.millrace.storage.index.ExtentRow;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The state of a shard at the entry of a snapshot. Its rows and the bytes of their extents stay readable until it is
 * closed, whatever is deleted meanwhile. Used by one thread at a time.
 */
public final class ShardSnapshot implements AutoCloseable {
    private final Shard shard;
    private final SnapshotViews.Expected opened;
    private final PartitionIndex.View view;
    private final AppliedMark mark;
    private final long timeMicros;
    private final boolean isOnTime;

    /** The bytes of a block, all verified. */
    public record BuiltBlock(BlockPlan plan, ByteBuffer bytes) {}

    ShardSnapshot(Shard shard, SnapshotViews.Expected opened, long scheduledTerm) {
        this.shard = shard;
        this.opened = opened;
        this.view = opened.view();
        this.mark = view.applied();
        this.timeMicros = ShardRow.timeMicros(view);
        this.isOnTime = mark.term() == scheduledTerm;
    }

    /** Returns the number of the backup. */
    public long number() {
        return opened.command().backup();
    }

    public long term() {
        return mark.term();
    }

    public long raftIndex() {
        return mark.raftIndex();
    }

    /** Returns the shard time of the snapshot. */
    public long timeMicros() {
        return timeMicros;
    }

    /** Returns whether it was taken at the scheduled instant. Only such snapshots form a restore point. */
    public boolean isOnTime() {
        return isOnTime;
    }

    public Rows rows() {
        return view;
    }

    /**
     * Returns the partitions that the shard serves, and those that it may serve once their reassignment is decided. The
     * metadata of the same instant shows which shard's version counts.
     */
    public List<Partition> partitions() {
        return shard.reading(() -> ShardExport.partitions(view));
    }

    /**
     * Reads the extents of a plan, and returns its block. Blocks the thread. A damaged extent is repaired first. If no
     * replica has it, the result has the blocks around it, or none if the plan replaces blocks.
     *
     * @throws FaultException SHARD_UNAVAILABLE
     */
    public List<BuiltBlock> read(BlockPlan plan) {
        List<ExtentRow> extents = plan.extents();
        List<EpochStart> epochs = List.of(new EpochStart(plan.leaderEpoch(), plan.baseOffset()));
        List<BuiltBlock> blocks = new ArrayList<>(1);
        ByteBuffer bytes = ByteBuffer.allocate(plan.length());
        int first = 0;
        for (int i = 0; i <= extents.size(); i++) {
            if (i + 1 < extents.size() && extents.get(i).isOffloaded()) {
                readAhead(extents.subList(i, extents.size()));
            }
            ByteBuffer batches = i == extents.size() ? null : sound(plan.id(), extents.get(i), epochs);
            if (batches != null) {
                ByteBuffer gap = i == first ? null : plan.gapBefore(i);
                if (gap != null) {
                    bytes.put(gap);
                }
                bytes.put(batches);
            } else if (i < extents.size() && plan.replaces()) {
                return List.of();
            } else {
                if (first < i) {
                    blocks.add(new BuiltBlock(plan.part(first, i), bytes.slice(0, bytes.position())));
                    bytes = bytes.slice();
                }
                first = i + 1;
            }
        }
        return blocks;
    }

    /** Begins to load those of these extents that are offloaded, as far as the read buffer has spare memory. */
    public void readAhead(List<ExtentRow> extents) {
        shard.blockLoader()
                .source()
                .readAhead(extents.stream().filter(ExtentRow::isOffloaded).toList());
    }

    /** Returns the verified batches of an extent; null: they are lost. */
    private @Nullable ByteBuffer sound(PartitionId id, ExtentRow extent, List<EpochStart> epochs) {
        try {
            return shard.reading(() -> shard.batches().verified(id, extent, epochs));
        } catch (FaultException e) {
            if (e.fault().code() != ErrorCode.CORRUPT) {
                throw e;
            }
            return extent.isOffloaded() ? null : repaired(id, extent);
        }
    }

    private @Nullable ByteBuffer repaired(PartitionId id, ExtentRow extent) {
        if (shard.stored().repair(id, extent.baseOffset()) == StoredExtents.Repair.NOWHERE) {
            return null;
        }
        try {
            // The repaired bytes are in another file, which only the current row names.
            return shard.stored().bytes(extent.partition(), extent.baseOffset(), extent.lastOffset(), extent.length());
        } catch (FaultException e) {
            String message = "Records are corrupt on this broker, and are not repaired yet: "
                    + e.fault().message();
            throw new FaultException(Fault.of(ErrorCode.SHARD_UNAVAILABLE, "partition/" + id, message), e);
        }
    }

    /** Releases the view and its files. */
    @Override
    public void close() {
        opened.close();
    }
}
