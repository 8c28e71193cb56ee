package io.millrace.storage.clean;

import io.millrace.storage.Rows;
import io.millrace.storage.ShardLog;
import io.millrace.storage.index.ExtentRow;
import io.millrace.storage.index.ExtentRows;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Finds the extents in some segment files. The index is ordered by partition and offset, so in general that reads all
 * its rows. But new files are mostly rewritten in their order. For those the search remembers where the rows of each
 * partition began, so its cost follows the size of the files and not that of the shard. Owned by one thread.
 *
 * <p>That assumes that file numbers rise with the offsets, which a compaction breaks. A search that finds nothing is
 * therefore repeated over all rows.
 */
final class ExtentSearch {
    /** By partition, an offset below which no row was in an ordinary file from {@link #firstFile} on. */
    private final NavigableMap<Integer, Long> starts = new TreeMap<>(Integer::compareUnsigned);

    private int firstFile;

    /**
     * Returns some of the extents in the files, ordered by partition and offset. It stops at {@code limit} extents, or
     * when they have {@code maxBytes}.
     *
     * @param behind start after this extent; null: start at the first one, and return none only if there is none
     */
    List<ExtentRow> find(Rows rows, Set<Integer> files, @Nullable ExtentRow behind, int limit, long maxBytes) {
        if (Collections.min(files) < firstFile || ShardLog.isMoved(Collections.max(files))) {
            return new Scan(files, limit, maxBytes, new TreeMap<>(Integer::compareUnsigned), Integer.MAX_VALUE)
                    .run(rows, behind);
        }
        firstFile = Collections.min(files);
        List<ExtentRow> found = new Scan(files, limit, maxBytes, starts, Collections.max(files)).run(rows, behind);
        if (found.isEmpty() && behind == null) {
            starts.clear();
            return new Scan(files, limit, maxBytes, starts, Integer.MAX_VALUE).run(rows, null);
        }
        return found;
    }

    private final class Scan {
        private final Set<Integer> files;
        private final int lastFile;
        private final int limit;
        private final long maxBytes;
        private final NavigableMap<Integer, Long> hints;
        private final List<ExtentRow> found = new ArrayList<>();
        private long bytes;

        /** The next hint for the partition that is being scanned. */
        private long start;

        private boolean isStartFinal;

        /** @param lastFile the scan leaves a partition at its first row in a later ordinary file */
        Scan(Set<Integer> files, int limit, long maxBytes, NavigableMap<Integer, Long> hints, int lastFile) {
            this.lastFile = lastFile;
            this.files = files;
            this.limit = limit;
            this.maxBytes = maxBytes;
            this.hints = hints;
        }

        List<ExtentRow> run(Rows rows, @Nullable ExtentRow behind) {
            Integer previous = null;
            if (behind != null) {
                previous = behind.partition();
                ExtentRows.scan(rows, previous, behind.lastOffset() + 1, this::visit);
            }
            while (hasRoom()) {
                Integer partition = ExtentRows.nextPartition(rows, previous);
                NavigableMap<Integer, Long> later = previous == null ? hints : hints.tailMap(previous, false);
                // The partitions in between have no rows any more.
                (partition == null ? later : later.headMap(partition, false)).clear();
                if (partition == null) {
                    break;
                }
                start = hints.getOrDefault(partition, 0L);
                isStartFinal = false;
                ExtentRows.scan(rows, partition, start, this::visit);
                hints.put(partition, start);
                previous = partition;
            }
            return found;
        }

        private boolean visit(ExtentRow row) {
            isStartFinal |= row.file() >= firstFile && !ShardLog.isMoved(row.file());
            if (!isStartFinal) {
                start = row.lastOffset() + 1;
            }
            if (files.contains(row.file())) {
                found.add(row);
                bytes += row.liveBytes();
            }
            return hasRoom() && (row.file() <= lastFile || ShardLog.isMoved(row.file()));
        }

        private boolean hasRoom() {
            return found.size() < limit && bytes < maxBytes;
        }
    }
}
