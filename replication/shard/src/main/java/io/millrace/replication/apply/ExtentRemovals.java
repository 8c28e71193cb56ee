package io.millrace.replication.apply;

import io.millrace.replication.apply.ObservedTransaction.Write;
import io.millrace.storage.Family;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.atomic.AtomicLongArray;

/**
 * Counts the commits that have removed extents of a partition: by a trim, a compaction, an erasure or otherwise. Batches
 * that were read earlier are still current if the count has not changed since before that read. Partitions share
 * counters, so the count may also change without a reason. Any thread may read.
 */
public final class ExtentRemovals implements ObservedTransaction.Copy {
    private static final int COUNTERS = 1024;

    private final AtomicLongArray counts = new AtomicLongArray(COUNTERS);
    private boolean isCleared;

    ExtentRemovals() {}

    public long count(int partition) {
        return counts.get(Math.floorMod(partition, COUNTERS));
    }

    @Override
    public boolean observes(Family family) {
        return family == Family.EXTENTS;
    }

    @Override
    public void beforeCommit(List<Write> writes) {
        // A read that begins now still gets the old rows, so only a count after the commit shows that it is outdated.
    }

    @Override
    public void afterCommit(List<Write> writes) {
        for (Write write : writes) {
            if (write.value() == null) {
                counts.incrementAndGet(
                        Math.floorMod(ByteBuffer.wrap(write.key()).getInt(), COUNTERS));
            }
        }
        for (int i = 0; isCleared && i < COUNTERS; i++) {
            counts.incrementAndGet(i);
        }
        isCleared = false;
    }

    @Override
    public void clear() {
        isCleared = true;
    }
}
