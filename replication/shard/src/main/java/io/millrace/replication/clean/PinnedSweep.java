package io.millrace.replication.clean;

import io.millrace.error.FaultException;
import io.millrace.replication.clean.Sweep.Swept;
import io.millrace.replication.reassignment.Rewrites;
import io.millrace.replication.shard.Shard;
import io.millrace.replication.shard.StoredBatches;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.expiry.ExpiredRecordFilter;
import io.millrace.storage.clean.Pace;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Removes expired records that no group or queue needs, although an older record is still needed. That older record
 * keeps the log start from rising above them. So a message that is never done keeps only itself on disk, and not all
 * later records. Runs only where the shard is led; elsewhere it does nothing. Used by one thread.
 */
public final class PinnedSweep {
    private static final Logger LOG = LoggerFactory.getLogger(PinnedSweep.class);

    /**
     * Pause for a partition after a sweep found records that it cannot remove: unreadable ones, or only transaction
     * markers. The next sweep would read everything again.
     */
    private static final long PAUSE_NANOS = TimeUnit.HOURS.toNanos(1);

    private final Shard shard;
    private final Pace pace;
    private final LongSupplier nanoTime;
    private final Map<PartitionId, Long> waiting = new HashMap<>();

    /** @param nanoTime a monotonic clock */
    public PinnedSweep(Shard shard, Pace pace, LongSupplier nanoTime) {
        this.shard = shard;
        this.pace = pace;
        this.nanoTime = nanoTime;
    }

    /**
     * Sweeps all partitions that keep expired records.
     *
     * @param isMoving whether a partition is being reassigned, which a sweep would cancel
     * @return number of records that were removed
     * @throws FaultException as {@link StoredBatches}
     */
    public long run(Predicate<PartitionId> isMoving) {
        if (!shard.leadership().leading()) {
            return 0;
        }
        long now = nanoTime.getAsLong();
        waiting.values().removeIf(until -> until - now <= 0);
        long records = 0;
        for (PartitionId partition : shard.starts().pinned()) {
            try (Rewrites.Rewrite _ = shard.reassignments().rewrites().begin(partition::equals)) {
                if (!waiting.containsKey(partition) && !isMoving.test(partition)) {
                    records += sweep(partition, bytes -> pace.take(bytes) && !isMoving.test(partition));
                }
            }
        }
        return records;
    }

    private long sweep(PartitionId partition, Pace untilMoved) {
        long records = 0;
        long bytes = 0;
        ExpiredRecordFilter next = shard.starts().unneeded(partition, 0);
        while (next != null) {
            ExpiredRecordFilter stretch = next;
            Swept swept = new Sweep(
                            shard.batches(), partition, record -> stretch.has(record.offset()), false, untilMoved)
                    .run(stretch.from(), stretch.to());
            records += swept.dropped();
            bytes += swept.freedBytes();
            if (swept.damaged() + swept.undecoded() > 0 || (swept.isComplete() && swept.dropped() == 0)) {
                waiting.put(partition, nanoTime.getAsLong() + PAUSE_NANOS);
            }
            next = swept.isComplete() ? shard.starts().unneeded(partition, stretch.to()) : null;
        }
        if (records > 0) {
            LOG.info(
                    "Partition {}: removed {} expired records ({} bytes) located after an older record that must still be retained",
                    partition,
                    records,
                    bytes);
        }
        return records;
    }
}
