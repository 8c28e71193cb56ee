package io.millrace.storage.log;

import io.millrace.storage.file.FileOps;
import io.millrace.storage.file.LogFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Reads the frames of one segment file and validates each of them, including the payload. Not thread safe.
 *
 * <p>It reads aligned blocks. So a file opened for writing with direct I/O is read from the device, and not from a page
 * cache that may be wrong after a failed force.
 */
final class FrameScanner {
    private static final int WINDOW_BYTES = 1 << 20;

    private final LogFile file;
    private final int number;
    private final long size;
    private final ByteBuffer window;
    private long windowStart;
    private long scannedBytes;

    /** @param window from {@link #window}, used by one scanner at a time */
    FrameScanner(LogFile file, int number, ByteBuffer window) throws IOException {
        this.file = file;
        this.number = number;
        this.size = file.size();
        this.window = window;
        window.limit(0);
    }

    /** Returns a buffer for a scanner. The next scanner may reuse it. */
    static ByteBuffer window() {
        return FileOps.alignedBuffer(WINDOW_BYTES);
    }

    /** The result of a check at one position. */
    sealed interface Finding {}

    /** A valid frame. {@code footer} is set only for a footer frame. */
    record Valid(FrameHeader header, @Nullable SegmentFooter footer) implements Finding {}

    /** The regular end of the file. */
    record End() implements Finding {}

    /** No valid frame. */
    record Invalid(String reason) implements Finding {}

    long size() {
        return size;
    }

    /** Returns the number of bytes validated so far. */
    long scannedBytes() {
        return scannedBytes;
    }

    /** Returns the header of the file; null if it is invalid or belongs to another file. */
    @Nullable
    SegmentHeader fileHeader() throws IOException {
        if (!load(0, SegmentHeader.BYTES)) {
            return null;
        }
        SegmentHeader header = SegmentHeader.parse(window, (int) -windowStart);
        return header != null && header.file() == number ? header : null;
    }

    /** Validates the frame at a position, which is a multiple of 64. */
    Finding at(int position) throws IOException {
        if (position == size) {
            return new End();
        }
        if (position > size - FrameHeader.BYTES) {
            return new Invalid("the file ends within a frame header");
        }
        FrameHeader header = header(position);
        if (header == null) {
            return new Invalid("no valid frame header at this position");
        }
        if (header.end() > size) {
            return new Invalid("the file ends within a payload of " + header.payloadBytes() + " bytes");
        }
        if (crc(position + FrameHeader.BYTES, header.payloadBytes()) != header.payloadCrc()) {
            return new Invalid(
                    "checksum mismatch in the payload of term " + header.term() + ", index " + header.raftIndex());
        }
        if (!zeros(position + FrameHeader.BYTES + header.payloadBytes(), header.end())) {
            return new Invalid("non-zero padding after a payload");
        }
        scannedBytes += header.end() - position;
        SegmentFooter footer = null;
        if (header.kind() == FrameHeader.Kind.FOOTER) {
            if (!load(position, FrameHeader.BYTES + 16)) {
                return new Invalid("the file ends within a footer");
            }
            footer = SegmentFooter.parse(window, (int) (position - windowStart) + FrameHeader.BYTES);
        }
        return new Valid(header, footer);
    }

    /**
     * Returns the first position ≥ {@code position} with a valid frame header; -1 if there is none. It does not
     * validate the payload.
     */
    int nextHeader(int position) throws IOException {
        for (long at = position; at <= size - FrameHeader.BYTES; at += FrameHeader.ALIGNMENT) {
            if (header((int) at) != null) {
                return (int) at;
            }
        }
        return -1;
    }

    /** Returns the header at a position if it was written for this position, else null. */
    @Nullable
    FrameHeader header(int position) throws IOException {
        if (!load(position, FrameHeader.BYTES)) {
            return null;
        }
        FrameHeader header = FrameHeader.parse(window, (int) (position - windowStart));
        boolean here = header != null
                && header.file() == number
                && header.position() == position
                && header.flushStart() <= position;
        return here ? header : null;
    }

    private int crc(int from, int bytes) throws IOException {
        CRC32C crc = new CRC32C();
        int at = from;
        int left = bytes;
        while (left > 0 && load(at, 1)) {
            int inWindow = (int) (at - windowStart);
            int count = Math.min(left, window.limit() - inWindow);
            crc.update(window.slice(inWindow, count));
            at += count;
            left -= count;
        }
        return (int) crc.getValue();
    }

    /** Returns whether all bytes of a range are zero. The range has fewer than 64 bytes. */
    private boolean zeros(int from, int to) throws IOException {
        for (int at = from; at < to; at++) {
            if (!load(at, 1) || window.get((int) (at - windowStart)) != 0) {
                return false;
            }
        }
        return true;
    }

    /** Loads some bytes into the window, fewer than its capacity. Returns false if the file ends before them. */
    private boolean load(int position, int bytes) throws IOException {
        if (position >= windowStart && position + bytes <= windowStart + window.limit()) {
            return true;
        }
        if (position + (long) bytes > size) {
            return false;
        }
        windowStart = position & -(long) FileOps.ALIGNMENT;
        window.clear();
        file.read(window, windowStart);
        window.flip();
        return position + bytes <= windowStart + window.limit();
    }
}
