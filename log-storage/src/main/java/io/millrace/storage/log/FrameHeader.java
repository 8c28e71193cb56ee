package io.millrace.storage.log;

import static io.millrace.storage.StorageException.Kind.NEWER_FORMAT;

import io.millrace.storage.Checksums;
import io.millrace.storage.StorageException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * The 64 bytes before the payload of a frame, format version 1. All numbers are big endian.
 *
 * <pre>
 *  0  4  magic "MLFR"
 *  4  1  format version
 *  5  1  kind: 0 data, 1 padding, 2 footer, 3 moved
 *  6  2  flags, zero
 *  8  8  term; of moved extents: handle of their partition
 * 16  8  Raft index; of moved extents: base offset of the first
 * 24  4  bytes of the payload
 * 28  4  CRC-32C of the payload
 * 32  4  number of the file
 * 36  4  position of this header in the file
 * 40  4  position in the file where the flush of this frame begins; 0: it is the first of the file
 * 44 16  zero
 * 60  4  CRC-32C of bytes 0-59
 * </pre>
 *
 * The size of a frame is a multiple of 64 bytes: zeros follow the payload. So a header never crosses a sector boundary,
 * and there is always room for the header of a padding frame. A flush that does not end at a multiple of 4,096 bytes
 * ends with a padding frame, whose payload is zeros.
 *
 * <p>The file number and position in the header identify a frame that was written elsewhere. {@code flushStart}
 * distinguishes a torn flush from damage. A flush begins only after the previous one was forced. So if a frame is
 * valid, everything before its {@code flushStart} was acknowledged.
 */
record FrameHeader(
        Kind kind,
        long term,
        long raftIndex,
        int payloadBytes,
        int payloadCrc,
        int file,
        int position,
        int flushStart) {
    static final int BYTES = 64;
    static final int ALIGNMENT = 64;
    private static final int CRC_AT = 60;
    private static final int MAGIC = 0x4D4C_4652;
    private static final byte VERSION = 1;

    /** The purpose of a frame. */
    enum Kind {
        /** The payload of a Raft entry. */
        DATA(0),
        /** Fills the last block of a flush. */
        PADDING(1),
        /** The last frame of a sealed file; see {@link SegmentFooter}. */
        FOOTER(2),
        /** Extents of one partition that were copied from other files. Only files of moved extents have such frames. */
        MOVED(3);

        private final int number;

        Kind(int number) {
            this.number = number;
        }

        static @Nullable Kind of(int number) {
            return switch (number) {
                case 0 -> DATA;
                case 1 -> PADDING;
                case 2 -> FOOTER;
                case 3 -> MOVED;
                default -> null;
            };
        }
    }

    /** Returns the size of a frame in the file. */
    static int frameBytes(int payloadBytes) {
        return BYTES + ((payloadBytes + ALIGNMENT - 1) & -ALIGNMENT);
    }

    /** Returns the position after the frame, including its trailing zeros. */
    int end() {
        return position + frameBytes(payloadBytes);
    }

    void put(ByteBuffer target, int at) {
        target.putInt(at, MAGIC);
        target.put(at + 4, VERSION);
        target.put(at + 5, (byte) kind.number);
        target.putShort(at + 6, (short) 0);
        target.putLong(at + 8, term);
        target.putLong(at + 16, raftIndex);
        target.putInt(at + 24, payloadBytes);
        target.putInt(at + 28, payloadCrc);
        target.putInt(at + 32, file);
        target.putInt(at + 36, position);
        target.putInt(at + 40, flushStart);
        target.putInt(at + 44, 0);
        target.putLong(at + 48, 0);
        target.putInt(at + 56, 0);
        target.putInt(at + CRC_AT, Checksums.crc32c(target.slice(at, CRC_AT)));
    }

    /**
     * Returns the header at a position of a buffer, or null if there is no valid one. The caller checks whether the
     * header belongs to this file and position.
     *
     * @throws StorageException NEWER_FORMAT
     */
    static @Nullable FrameHeader parse(ByteBuffer source, int at) {
        if (source.getInt(at) != MAGIC || source.getInt(at + CRC_AT) != Checksums.crc32c(source.slice(at, CRC_AT))) {
            return null;
        }
        int version = source.get(at + 4);
        int kindNumber = source.get(at + 5);
        Kind kind = Kind.of(kindNumber);
        int flags = source.getShort(at + 6);
        if (version > VERSION || kind == null || flags != 0) {
            throw new StorageException(
                    NEWER_FORMAT,
                    "Unsupported frame with format " + version + ", kind " + kindNumber + ", flags " + flags
                            + "; the highest supported format is " + VERSION);
        }
        int payloadBytes = source.getInt(at + 24);
        if (payloadBytes < 0 || payloadBytes > LogConfig.MAX_PAYLOAD_BYTES) {
            return null;
        }
        return new FrameHeader(
                kind,
                source.getLong(at + 8),
                source.getLong(at + 16),
                payloadBytes,
                source.getInt(at + 28),
                source.getInt(at + 32),
                source.getInt(at + 36),
                source.getInt(at + 40));
    }
}
