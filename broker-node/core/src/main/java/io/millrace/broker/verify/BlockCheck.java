package io.millrace.broker.verify;

import io.millrace.internal.v1.DamagedRun;
import io.millrace.protocol.Faults;
import io.millrace.replication.extent.ScanVisitor;
import io.millrace.replication.shard.Shard;
import io.millrace.replication.state.Partition;
import java.util.List;
import java.util.function.Consumer;

/** Compares the uploaded and offloaded blocks of a shard with the object store. Thread safe; blocks. */
public interface BlockCheck {
    /** The check of a broker without an object store. */
    BlockCheck NONE = (shard, partitions, deep, pace, damaged) -> {
        if (partitions.stream().anyMatch(each -> shard.blockIndex().offloadedBytes(each.handle()) > 0)) {
            throw Faults.unavailable(
                    "shard/" + shard.id(), "Some records are offloaded, but this broker has no object-store.url.");
        }
    };

    /**
     * Faults: SHARD_UNAVAILABLE if the store cannot be read.
     *
     * @param deep whether the blocks are read; otherwise only the sizes of their packs are checked
     */
    void run(Shard shard, List<Partition> partitions, boolean deep, ScanVisitor pace, Consumer<DamagedRun> damaged);
}
