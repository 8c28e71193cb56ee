package io.millrace.storage.index;

import io.millrace.storage.ShardLog;
import io.millrace.storage.StorageException;
import java.nio.ByteBuffer;

/**
 * A row of FILES: the contents of a segment file.
 *
 * <p>Layout. Key: file u32, big endian. Value: version byte, then varints: live bytes, last raft index (zigzag), in
 * version 2 also payload bytes, in version 3 also runs and the partition of the last run.
 *
 * <p>Version 1 is an ordinary file without an extent, or one that was written before runs were counted. Version 2 is a
 * file of moved extents; a release that does not support such files rejects the index. Version 3 is an ordinary file
 * with extents.
 *
 * @param file number of the segment file
 * @param liveBytes payload bytes that extents reference
 * @param lastRaftIndex highest index of the applied entries whose frames are in the file, or were in the files from
 *     which its extents were moved; -1: none
 * @param movedBytes for a file of moved extents: bytes of the extents that were copied into it; 0 for an ordinary
 *     file
 * @param runs number of runs, each of consecutive extents of one partition. Bytes divided by runs measure how
 *     scattered the file is. 0: unknown. Dead extents do not reduce it
 * @param lastPartition handle of the partition of the last run
 */
public record FileRow(int file, long liveBytes, long lastRaftIndex, long movedBytes, long runs, int lastPartition) {
    private static final int VERSION = 1;
    private static final int MOVED_VERSION = 2;
    private static final int RUNS_VERSION = 3;

    public FileRow {
        if (file < 0
                || liveBytes < 0
                || lastRaftIndex < -1
                || movedBytes < 0
                || (movedBytes > 0 && liveBytes > movedBytes)
                || runs < 0
                || (movedBytes > 0 && runs > 0)
                || movedBytes > 0 != ShardLog.isMoved(file)) {
            throw new IllegalArgumentException("Invalid index entry for segment file " + file + " with " + liveBytes
                    + " live bytes up to index " + lastRaftIndex + ", " + movedBytes + " moved bytes");
        }
    }

    /** Creates the row of an ordinary file without a run. */
    public FileRow(int file, long liveBytes, long lastRaftIndex) {
        this(file, liveBytes, lastRaftIndex, 0);
    }

    /** Creates the row of a file without a run. */
    public FileRow(int file, long liveBytes, long lastRaftIndex, long movedBytes) {
        this(file, liveBytes, lastRaftIndex, movedBytes, 0, 0);
    }

    FileRow withLive(long newLiveBytes) {
        return new FileRow(file, newLiveBytes, lastRaftIndex, movedBytes, runs, lastPartition);
    }

    FileRow withRaftIndex(long raftIndex) {
        return new FileRow(file, liveBytes, Math.max(lastRaftIndex, raftIndex), movedBytes, runs, lastPartition);
    }

    /** Returns the row after an extent of a partition was appended to the file. */
    FileRow withLast(int partition) {
        return runs > 0 && partition == lastPartition
                ? this
                : new FileRow(file, liveBytes, lastRaftIndex, movedBytes, runs + 1, partition);
    }

    byte[] key() {
        return key(file);
    }

    byte[] value() {
        int version = movedBytes > 0 ? MOVED_VERSION : runs > 0 ? RUNS_VERSION : VERSION;
        RowBytes value = new RowBytes(version, 32).unsigned(liveBytes).signed(lastRaftIndex);
        return switch (version) {
            case MOVED_VERSION -> value.unsigned(movedBytes).toArray();
            case RUNS_VERSION ->
                value.unsigned(runs)
                        .unsigned(Integer.toUnsignedLong(lastPartition))
                        .toArray();
            default -> value.toArray();
        };
    }

    /** Decodes a row. Throws CORRUPT if the bytes are not a valid row, NEWER_FORMAT if the version is unknown. */
    public static FileRow of(byte[] key, byte[] value) {
        RowBytes.Reader in = new RowBytes.Reader("files", value, RUNS_VERSION);
        if (key.length != Integer.BYTES) {
            throw new StorageException(StorageException.Kind.CORRUPT, "Invalid file key of " + key.length + " bytes");
        }
        long liveBytes = in.count();
        long lastRaftIndex = in.signed();
        long movedBytes = in.version() == MOVED_VERSION ? in.count() : 0;
        long runs = in.version() == RUNS_VERSION ? in.count() : 0;
        long lastPartition = in.version() == RUNS_VERSION ? in.count() : 0;
        in.end();
        if (lastPartition >>> Integer.SIZE != 0) {
            throw in.corrupt();
        }
        try {
            return new FileRow(
                    ByteBuffer.wrap(key).getInt(), liveBytes, lastRaftIndex, movedBytes, runs, (int) lastPartition);
        } catch (IllegalArgumentException e) {
            throw new StorageException(StorageException.Kind.CORRUPT, "Invalid file row in the index", e);
        }
    }

    static byte[] key(int file) {
        return ByteBuffer.allocate(Integer.BYTES).putInt(file).array();
    }
}
