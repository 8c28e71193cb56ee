package io.millrace.replication.apply;

import io.millrace.replay.RemovalAccount;
import io.millrace.replication.apply.ObservedTransaction.Write;
import io.millrace.replication.state.EpochStart;
import io.millrace.replication.state.Partition;
import io.millrace.storage.Family;
import io.millrace.storage.Rows;
import io.millrace.storage.index.ExtentRow;
import io.millrace.storage.index.ExtentRows;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The next extents of the partitions that are being replayed, in memory. Thread safe.
 *
 * <p>A partition has one {@link Window}. It doubles each time that a reader runs off its end, and begins again when one
 * reads elsewhere or other windows have displaced it. So the rows that are loaded in vain are few, whatever the readers do. Any write to
 * the partition's extents or epochs, except an append, discards the window, even while it is being loaded.
 */
public final class UpcomingExtents implements ObservedTransaction.Copy {
    /** Maximum for the shard. An extent takes about 80 bytes, so this is less than 1 MiB. */
    private static final int MAX_EXTENTS = 8192;

    private static final int MAX_WINDOW_EXTENTS = 512;

    /** A window without rows takes as much memory as this many extents. */
    private static final int EMPTY_WINDOW_EXTENTS = 2;

    /** By partition handle, with the oldest first. */
    private final Map<Integer, Window> windows = new LinkedHashMap<>();

    private int extents;
    private boolean isCleared;

    /** Consecutive extents of a partition, all its epochs, and what had been removed from it. */
    public record Loaded(List<ExtentRow> rows, List<EpochStart> epochs, RemovalAccount compacted) {}

    /** The place of a partition's rows. Compared by identity. */
    public static final class Window {
        private final long from;
        private final long logEnd;
        private final int size;
        private volatile @Nullable Loaded loaded;

        /** The offset after the extents that the reader has found. */
        private volatile long end;

        private volatile int nextSize;

        private Window(long from, long logEnd, int size) {
            this.from = from;
            this.logEnd = logEnd;
            this.size = size;
            this.end = from;
        }

        /**
         * Loads the rows; null if the partition is not read in sequence.
         *
         * @param view of the index, taken after the window was opened
         */
        public @Nullable Loaded load(Rows view, Partition partition, List<EpochStart> epochs) {
            if (size == 0) {
                return null;
            }
            List<ExtentRow> rows = new ArrayList<>(size);
            ExtentRows.scan(
                    view,
                    partition.handle(),
                    from,
                    row -> row.baseOffset() < logEnd && rows.add(row) && rows.size() < size);
            loaded = new Loaded(rows, epochs, partition.compacted());
            grow(rows, Math.min(MAX_WINDOW_EXTENTS, 2 * rows.size()));
            return loaded;
        }

        /** Notes the extents of a read that the window has not served. A window must have room for two such reads. */
        public void passed(List<ExtentRow> rows) {
            grow(rows, 2 * rows.size() <= MAX_WINDOW_EXTENTS ? 2 * rows.size() : 0);
        }

        private void grow(List<ExtentRow> rows, int larger) {
            end = rows.isEmpty() ? from : rows.get(rows.size() - 1).lastOffset() + 1;
            nextSize = larger;
        }
    }

    UpcomingExtents() {}

    /** Returns the rows of a partition, if a read at the offset can begin with them. */
    public synchronized @Nullable Loaded get(Partition partition, long offset) {
        Window window = windows.get(partition.handle());
        return window != null && offset >= window.from && offset < window.end ? window.loaded : null;
    }

    /** Replaces the window of a partition by one that begins at the offset. */
    public synchronized Window open(Partition partition, long offset) {
        Window last = remove(partition.handle());
        int size = last != null && offset > last.from && offset <= last.end ? last.nextSize : 0;
        Window window = new Window(offset, partition.logEnd(), size);
        extents += EMPTY_WINDOW_EXTENTS + size;
        for (Iterator<Window> oldest = windows.values().iterator(); extents > MAX_EXTENTS; oldest.remove()) {
            extents -= EMPTY_WINDOW_EXTENTS + oldest.next().size;
        }
        windows.put(partition.handle(), window);
        return window;
    }

    private @Nullable Window remove(int handle) {
        Window window = windows.remove(handle);
        extents -= window == null ? 0 : EMPTY_WINDOW_EXTENTS + window.size;
        return window;
    }

    @Override
    public boolean observes(Family family) {
        return family == Family.EXTENTS || family == Family.EPOCHS;
    }

    @Override
    public void beforeCommit(List<Write> writes) {
        // A window that is opened now still gets the old rows, so windows are discarded after the commit.
    }

    @Override
    public synchronized void afterCommit(List<Write> writes) {
        if (isCleared) {
            windows.clear();
            extents = 0;
            isCleared = false;
        }
        for (int i = 0; i < writes.size() && !windows.isEmpty(); i++) {
            int handle = NewestExtents.handle(writes.get(i));
            Window window = windows.get(handle);
            if (window != null) {
                ExtentRow row = NewestExtents.appended(writes.get(i));
                if (row == null || row.baseOffset() < window.logEnd) {
                    remove(handle);
                }
            }
        }
    }

    @Override
    public synchronized void clear() {
        isCleared = true;
    }
}
