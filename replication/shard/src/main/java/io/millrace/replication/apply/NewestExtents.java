package io.millrace.replication.apply;

import io.millrace.replication.apply.ObservedTransaction.Write;
import io.millrace.replication.state.Partition;
import io.millrace.storage.Family;
import io.millrace.storage.ShardLog;
import io.millrace.storage.index.ExtentRow;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The newest extents of the partitions that were written last, in memory. Any thread may read.
 *
 * <p>A partition has one run: extents with contiguous offsets and one leader epoch, exactly as the index has them. An
 * append extends the run. Any other write to the partition's extents or epochs discards it before the commit.
 */
public final class NewestExtents implements ObservedTransaction.Copy {
    /** Maximum for the shard. An extent takes about 80 bytes and a run about 150, so this is less than 1 MiB. */
    private static final int MAX_EXTENTS = 4096;

    private static final int MAX_RUN_EXTENTS = 64;

    /** By partition handle. A run is never empty, and does not change. */
    private final NewestValues<Integer, List<ExtentRow>> runs = new NewestValues<>(MAX_EXTENTS, List::size);

    NewestExtents() {}

    /**
     * Returns the extents from the one that contains an offset to the log end; null if they are not all in memory. They
     * have the leader epoch of the partition.
     *
     * @param partition taken from the {@link PartitionTable} before this call
     * @param offset not above the log end
     */
    public @Nullable List<ExtentRow> from(Partition partition, long offset) {
        if (offset == partition.logEnd()) {
            return List.of();
        }
        List<ExtentRow> run = runs.get(partition.handle());
        if (run == null || offset < run.get(0).baseOffset() || end(run) < partition.logEnd()) {
            return null;
        }
        int to = run.size();
        while (run.get(to - 1).baseOffset() >= partition.logEnd()) {
            to--; // appended since the partition was taken
        }
        int from = to - 1;
        while (run.get(from).baseOffset() > offset) {
            from--;
        }
        return run.subList(from, to);
    }

    @Override
    public boolean observes(Family family) {
        return family == Family.EXTENTS || family == Family.EPOCHS;
    }

    @Override
    public void beforeCommit(List<Write> writes) {
        for (Write write : writes) {
            List<ExtentRow> run = runs.get(handle(write));
            if (run != null) {
                ExtentRow row = appended(write);
                if (row == null || row.baseOffset() < end(run)) {
                    runs.remove(handle(write));
                }
            }
        }
    }

    @Override
    public void afterCommit(List<Write> writes) {
        List<ExtentRow> appended = new ArrayList<>(writes.size());
        Set<Integer> changed = new HashSet<>();
        for (Write write : writes) {
            ExtentRow row = appended(write);
            if (row == null) {
                changed.add(handle(write));
            } else {
                appended.add(row);
            }
        }
        for (ExtentRow row : appended) {
            if (!changed.contains(row.partition())) {
                runs.put(row.partition(), extended(runs.get(row.partition()), row));
            }
        }
    }

    @Override
    public void clear() {
        runs.clear();
    }

    private static List<ExtentRow> extended(@Nullable List<ExtentRow> run, ExtentRow row) {
        if (run == null || end(run) != row.baseOffset()) {
            return List.of(row);
        }
        List<ExtentRow> longer = new ArrayList<>(run.size() + 1);
        longer.addAll(run.size() < MAX_RUN_EXTENTS ? run : run.subList(1, run.size()));
        longer.add(row);
        return longer;
    }

    /** Returns the extent that a write adds; null if it deletes, moves or offloads one, or changes an epoch. */
    static @Nullable ExtentRow appended(Write write) {
        byte[] value = write.value();
        if (write.family() != Family.EXTENTS || value == null) {
            return null;
        }
        ExtentRow row = ExtentRow.of(write.key(), value);
        return row.isOffloaded() || ShardLog.isMoved(row.file()) ? null : row;
    }

    /** The keys of both families begin with the partition handle. */
    static int handle(Write write) {
        return ByteBuffer.wrap(write.key()).getInt();
    }

    private static long end(List<ExtentRow> run) {
        return run.get(run.size() - 1).lastOffset() + 1;
    }
}
