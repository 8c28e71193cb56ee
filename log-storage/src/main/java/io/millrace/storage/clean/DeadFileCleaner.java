package io.millrace.storage.clean;

import io.millrace.storage.AppliedMark;
import io.millrace.storage.PartitionIndex;
import io.millrace.storage.Rows;
import io.millrace.storage.SegmentMaintenance;
import io.millrace.storage.SegmentMaintenance.SegmentInfo;
import io.millrace.storage.ShardLog;
import io.millrace.storage.index.FileRow;
import io.millrace.storage.index.FileRows;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Deletes segment files that have no live bytes. A file is dead when all of these conditions hold:
 *
 * <ul>
 *   <li>It is sealed, and ends before the end of the log at the <em>durable</em> mark. So each of its frames was
 *       applied, or was truncated and will never be applied. For a file of moved extents, all rows that were to
 *       reference it do so.
 *   <li>No extent references it, and a crash cannot restore such a reference: the file was seen dead, and the
 *       commit that made it dead is durable.
 *   <li>Its last raft index is below the floor: no replica requests its frames any more.
 *   <li>No view that {@linkplain #keepFiles keeps its files} can reference it.
 * </ul>
 *
 * A dead file stays dead. Extents are added only at the end of the log, and to a file of moved extents only before it
 * counts as sealed.
 *
 * <p>Crash safety needs no record of its own: the file is deleted first, and a later apply deletes its row. If a crash
 * reverts the deletion of a file, the file has no row, or a row without live bytes, and is deleted again. Each pass
 * finds the rows without a file until they are removed.
 *
 * <p>One thread at a time calls {@link #clean}; the apply thread calls {@link #forgetDeleted}.
 */
public final class DeadFileCleaner {
    private final SegmentMaintenance log;
    private final PartitionIndex index;
    /** Deleted files that still have a row. */
    private volatile Set<Integer> gone = Set.of();
    /**
     * Dead files, with the number of commits at which they were first seen dead. A crash loses this map, and later
     * passes fill it again.
     */
    private final Map<Integer, Long> seenDead = new HashMap<>();

    /** One for each view that keeps its files. */
    private final Set<KeptFiles> kept = ConcurrentHashMap.newKeySet();

    /** Keeps the files that were live at a commit, until it is closed. */
    public final class KeptFiles implements AutoCloseable {
        private final long commits = index.commits();

        private KeptFiles() {}

        @Override
        public void close() {
            kept.remove(this);
        }
    }

    public DeadFileCleaner(SegmentMaintenance log, PartitionIndex index) {
        this.log = log;
        this.index = index;
    }

    /** Keeps the files of a view that the caller opens next. No transaction may be open during the call. */
    public KeptFiles keepFiles() {
        KeptFiles files = new KeptFiles();
        kept.add(files);
        return files;
    }

    /**
     * Runs one pass. A pass deletes a file if the commit that made it dead is durable. This is usually the first pass
     * after a flush. It may be this pass, if there was no commit since the last flush.
     *
     * @param floor raft index below which no replica requests a payload any more
     * @param limit maximum number of files to delete, at least 1
     * @return the number of deleted files
     */
    public int clean(long floor, int limit) {
        if (limit < 1) {
            throw new IllegalArgumentException("invalid limit: " + limit);
        }
        // Read before the view is taken, so that the view has all rows of each file that counts as sealed.
        Set<Integer> sealed = log.segments().stream()
                .filter(SegmentInfo::sealed)
                .map(SegmentInfo::file)
                .collect(Collectors.toSet());
        Map<Integer, FileRow> rows = new HashMap<>();
        long seenAt;
        try (PartitionIndex.View view = index.view()) {
            FileRows.all(view).forEach(row -> rows.put(row.file(), row));
            seenAt = index.commits(); // the view contains no later commit
        }
        AppliedMark durable = index.durable();
        // A view that is registered later is newer than the rows of this pass.
        long deletableAt = kept.stream().mapToLong(files -> files.commits).reduce(index.durableCommits(), Math::min);
        Set<Integer> forgotten = new HashSet<>(rows.keySet());
        Set<Integer> stillDead = new HashSet<>();
        int deleted = 0;
        for (SegmentInfo segment : log.segments()) {
            int file = segment.file();
            FileRow row = rows.get(file);
            forgotten.remove(file);
            if (!sealed.contains(file) || !isDead(file, row, floor) || isAhead(file, durable)) {
                continue;
            }
            long since = seenDead.computeIfAbsent(file, any -> seenAt);
            if (since <= deletableAt && deleted < limit) {
                log.delete(file);
                forgotten.add(file);
                deleted++;
            } else {
                stillDead.add(file);
            }
        }
        seenDead.keySet().retainAll(stillDead);
        forgotten.removeIf(file -> isStillNeeded(rows.get(file), durable));
        gone = Set.copyOf(forgotten);
        return deleted;
    }

    /**
     * Returns whether a file is dead. An ordinary file without a row is dead: none of its entries was applied, or a
     * crash reverted its deletion. A file of moved extents without a row is not dead, because its rows are still to
     * come.
     */
    private static boolean isDead(int file, @Nullable FileRow row, long floor) {
        return row == null ? !ShardLog.isMoved(file) : row.liveBytes() == 0 && row.lastRaftIndex() < floor;
    }

    /** Returns whether the file may have a frame of an entry that is not durably applied. */
    static boolean isAhead(int file, AppliedMark durable) {
        return !ShardLog.isMoved(file) && file >= durable.logEnd().file();
    }

    /** Returns whether the row must stay. A row with live bytes records a loss of data, which readers must detect. */
    private static boolean isStillNeeded(@Nullable FileRow row, AppliedMark durable) {
        return row == null || row.liveBytes() > 0 || isAhead(row.file(), durable);
    }

    /**
     * Removes the rows of deleted files within an open transaction, at the end of an apply. Cheap if there are none.
     */
    public void forgetDeleted(Rows rows) {
        Set<Integer> files = gone;
        if (!files.isEmpty()) {
            gone = Set.of(); // a concurrent update by a pass is lost; the next pass finds the files again
            files.forEach(file -> FileRows.remove(rows, file));
        }
    }
}
