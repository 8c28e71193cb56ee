package io.millrace.storage.index;

import io.millrace.storage.Family;
import io.millrace.storage.Rows;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The FILES of a shard: live bytes of each segment file, maintained by {@link ExtentRows}. Pure functions over
 * {@link Rows}.
 */
public final class FileRows {
    private static final byte[] ABOVE_ALL = {-1, -1, -1, -1, -1};

    private FileRows() {}

    /**
     * Records that the file contains the frame of an applied entry, whether or not any of its bytes is live. Otherwise
     * a file whose entries left no extent could be deleted while the Raft log still has them. A lagging follower could
     * then not pull their payloads.
     */
    public static void touch(Rows rows, int file, long raftIndex) {
        add(rows, file, 0, raftIndex);
    }

    /** Records that an extent was appended to its file. */
    static void append(Rows rows, ExtentRow extent, long raftIndex) {
        FileRow row = get(rows, extent.file());
        FileRow before = row == null ? new FileRow(extent.file(), 0, raftIndex) : row.withRaftIndex(raftIndex);
        put(rows, before.withLive(before.liveBytes() + extent.liveBytes()).withLast(extent.partition()));
    }

    public static @Nullable FileRow get(Rows rows, int file) {
        byte[] key = FileRow.key(file);
        byte[] value = rows.get(Family.FILES, key);
        return value == null ? null : FileRow.of(key, value);
    }

    /** Returns all rows, ordered by file. */
    public static List<FileRow> all(Rows rows) {
        List<FileRow> all = new ArrayList<>();
        rows.scan(Family.FILES, new byte[0], ABOVE_ALL, (key, value) -> all.add(FileRow.of(key, value)));
        return all;
    }

    /** Returns the live bytes of the files that have any. */
    static Map<Integer, Long> live(Rows rows) {
        return all(rows).stream()
                .filter(row -> row.liveBytes() > 0)
                .collect(Collectors.toMap(FileRow::file, FileRow::liveBytes));
    }

    static void add(Rows rows, int file, long bytes, long raftIndex) {
        FileRow row = get(rows, file);
        put(
                rows,
                row == null
                        ? new FileRow(file, bytes, raftIndex)
                        : row.withLive(row.liveBytes() + bytes).withRaftIndex(raftIndex));
    }

    static void subtract(Rows rows, int file, long bytes) {
        FileRow row = get(rows, file);
        if (row == null || row.liveBytes() < bytes) {
            throw new IllegalStateException("Inconsistent index: cannot release " + bytes + " bytes of segment file "
                    + file + ", whose index entry is " + row);
        }
        put(rows, row.withLive(row.liveBytes() - bytes));
    }

    /**
     * Registers a new file of moved extents, before any row references it.
     *
     * @param movedBytes of the extents that were copied into it
     * @param lastRaftIndex highest one of the source files
     */
    public static void moved(Rows rows, int file, long movedBytes, long lastRaftIndex) {
        if (get(rows, file) != null) {
            throw new IllegalStateException("The new segment file " + file + " already exists in the index");
        }
        put(rows, new FileRow(file, 0, lastRaftIndex, movedBytes));
    }

    /** Removes the row of a deleted file. */
    public static void remove(Rows rows, int file) {
        rows.delete(Family.FILES, FileRow.key(file));
    }

    private static void put(Rows rows, FileRow row) {
        rows.put(Family.FILES, row.key(), row.value());
    }
}
