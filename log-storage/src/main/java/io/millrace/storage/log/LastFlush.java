package io.millrace.storage.log;

import io.millrace.storage.file.FileOps;
import io.millrace.storage.file.LogFile;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * Writes the last flush of a log again, on a file system without direct I/O. If its fsync has failed, its bytes may be
 * only in the page cache, where they are {@link LogFile#isBuffered marked clean}. All earlier flushes are durable.
 *
 * <p>The last flush may be durable and acknowledged too. Each block therefore gets the bytes that it has already, and the
 * file never shrinks, so that a power failure cannot change a durable sector. A copy of the whole file would need
 * space that a full disk lacks.
 */
final class LastFlush {
    private LastFlush() {}

    /**
     * The caller validates the frames and fsyncs the file afterwards. Before this write, the kernel could evict bytes
     * that were found valid.
     *
     * @param opened the newest segment file
     * @param applied the end of the last applied frame in this file, or 0
     * @param window from {@link FrameScanner#window}
     */
    static void writeAgain(LogFile opened, int file, int applied, ByteBuffer window) throws IOException {
        FrameScanner scanner = new FrameScanner(opened, file, window);
        int start = 0;
        int end = Math.max(applied, SegmentHeader.BYTES);
        for (FrameHeader header; (header = scanner.header(end)) != null; end = header.end()) {
            start = header.flushStart();
        }
        if (start < applied) {
            return; // The stored index refers to a frame only after its flush is durable.
        }
        long size = scanner.size();
        int limit = FileOps.aligned((int) Math.min(end, size));
        for (int at = start & -FileOps.ALIGNMENT; at < limit; at += window.limit()) {
            window.clear().limit(Math.min(window.capacity(), limit - at));
            opened.read(window, at);
            while (window.hasRemaining()) {
                window.put((byte) 0); // The file ends within this block.
            }
            opened.write(window.flip(), at);
        }
        if (limit > size) {
            opened.truncate(size);
        }
    }
}
