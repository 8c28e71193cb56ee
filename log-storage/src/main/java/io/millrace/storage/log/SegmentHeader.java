package io.millrace.storage.log;

import static io.millrace.storage.StorageException.Kind.NEWER_FORMAT;

import io.millrace.storage.Checksums;
import io.millrace.storage.ShardLog;
import io.millrace.storage.StorageException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * The first block of a segment file, format version 1, or 2 for a file of moved extents. All numbers are big endian.
 *
 * <pre>
 *  0  8  magic "MLRSEGMT"
 *  8  4  format version
 * 12  4  number of this file
 * 16  4  bytes of the previous file when this one was created; -1: there is none
 * 20 40  zero
 * 60  4  CRC-32C of bytes 0-59
 * 64     zero up to 4,096
 * </pre>
 *
 * Magic, version and CRC keep their positions in every later version. A file is created after the previous one was
 * forced for the last time. So a valid header proves that the previous file is complete, and has its length.
 *
 * <p>The number also identifies a file of moved extents; the version makes an older release reject it. Such a file has
 * no previous file.
 *
 * @param file number of the file
 * @param previousBytes length of the previous file; -1 if there is none
 */
record SegmentHeader(int file, int previousBytes) {
    static final int BYTES = 4096;
    private static final int CRC_AT = 60;
    private static final long MAGIC = 0x4D4C_5253_4547_4D54L;
    private static final int VERSION = 1;
    private static final int MOVED_VERSION = 2;

    /** Returns the format version of a file. */
    static int version(int file) {
        return ShardLog.isMoved(file) ? MOVED_VERSION : VERSION;
    }

    /** Writes this header and fills the rest of its block with zeros. */
    void put(ByteBuffer target, int at) {
        for (int i = 0; i < BYTES; i += Long.BYTES) {
            target.putLong(at + i, 0);
        }
        target.putLong(at, MAGIC);
        target.putInt(at + 8, version(file));
        target.putInt(at + 12, file);
        target.putInt(at + 16, previousBytes);
        target.putInt(at + CRC_AT, Checksums.crc32c(target.slice(at, CRC_AT)));
    }

    /**
     * Returns the header at a position, or null if there is no valid one.
     *
     * @throws StorageException NEWER_FORMAT
     */
    static @Nullable SegmentHeader parse(ByteBuffer source, int at) {
        if (source.limit() - at < CRC_AT + 4
                || source.getLong(at) != MAGIC
                || source.getInt(at + CRC_AT) != Checksums.crc32c(source.slice(at, CRC_AT))) {
            return null;
        }
        int version = source.getInt(at + 8);
        if (version > MOVED_VERSION) {
            throw new StorageException(
                    NEWER_FORMAT,
                    "Unsupported segment format " + version + "; the highest supported format is " + MOVED_VERSION);
        }
        return new SegmentHeader(source.getInt(at + 12), source.getInt(at + 16));
    }
}
