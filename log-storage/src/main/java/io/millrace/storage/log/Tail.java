package io.millrace.storage.log;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.millrace.storage.Checksums;
import io.millrace.storage.Extent;
import io.millrace.storage.FrameLog.Frame;
import io.millrace.storage.LentBytes;
import io.millrace.storage.LogPosition;
import io.millrace.storage.file.AlignedBuffers;
import io.millrace.storage.file.FileOps;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The end of the log, in memory. It lays out frames in files, copies them into chunks, and keeps the newest chunks for
 * reads.
 *
 * <p>One lock guards the layout. It is held while a payload is copied, but never during I/O: a flush takes the
 * unwritten bytes ({@link #cut}), writes them without the lock, and reports the result ({@link #flushed}). Readers take
 * no lock, because they use a snapshot of the resident chunks.
 *
 * <pre>
 * file    |  header  | frame | frame | padding || frame | padding || ... | footer
 *                                              ^ a flush ends here, on a multiple of 4,096
 * chunks  [              ][               ][              ]  each covers a range of one file
 * </pre>
 */
final class Tail {
    private static final int BLOCK = FileOps.ALIGNMENT;
    private static final byte[] ZEROS = new byte[BLOCK];

    private final int segmentBytes;
    private final int chunkBytes;
    private final AlignedBuffers pool;
    private final Object lock = new Object();

    @GuardedBy("lock")
    private int residentChunks;

    @GuardedBy("lock")
    private final ArrayDeque<Chunk> chunks = new ArrayDeque<>();

    @GuardedBy("lock")
    private @Nullable Chunk current;

    @GuardedBy("lock")
    private int file;

    /** Position of the next frame; 0: the file has no header yet. */
    @GuardedBy("lock")
    private int position;

    @GuardedBy("lock")
    private int flushStart;

    /** Length of the previous file; -1: there is none. */
    @GuardedBy("lock")
    private int previousBytes;

    /** Data frames in the file; -1: unknown. */
    @GuardedBy("lock")
    private int frames;

    @GuardedBy("lock")
    private long payloadBytes;

    private volatile Chunk[] snapshot = {};
    private volatile LogPosition end;

    /** The end of the bytes laid out so far, as file and position. Nothing was appended after it. */
    private volatile LogPosition filled;

    /** Continues at the end of the recovery. */
    Tail(LogConfig config, TailStart start) {
        this.segmentBytes = config.segmentBytes();
        this.chunkBytes = config.chunkBytes();
        this.residentChunks = Math.max(2, config.tailBytes() / config.chunkBytes());
        this.pool = new AlignedBuffers(config.chunkBytes(), residentChunks);
        this.file = start.file();
        this.position = start.position();
        this.flushStart = start.position();
        this.previousBytes = start.previousBytes();
        this.frames = start.position() == 0 ? 0 : -1;
        this.end = start.logEnd();
        this.filled = new LogPosition(file, position);
    }

    /**
     * The position at which the log continues.
     *
     * @param file the file to write next
     * @param position in it, a multiple of 4,096; 0: the file does not exist yet
     * @param previousBytes length of the previous file; -1: there is none
     * @param logEnd the position after the last frame
     */
    record TailStart(int file, int position, int previousBytes, LogPosition logEnd) {}

    /**
     * Bytes to write: part of a chunk, which is retained.
     *
     * @param sealsFile whether the file ends after this piece
     */
    record Piece(Chunk chunk, int from, int to, boolean sealsFile) {}

    Frame append(long term, long raftIndex, int payloadCrc, List<ByteBuffer> payload) {
        long bytes = 0;
        for (ByteBuffer part : payload) {
            bytes += part.remaining();
        }
        if (bytes > LogConfig.MAX_PAYLOAD_BYTES) {
            throw new IllegalArgumentException("payload of " + bytes + " bytes exceeds the maximum frame size");
        }
        int length = (int) bytes;
        synchronized (lock) {
            startFileFor(FrameHeader.frameBytes(length));
            var header = new FrameHeader(
                    FrameHeader.Kind.DATA, term, raftIndex, length, payloadCrc, file, position, flushStart);
            putHeader(header);
            Extent extent = new Extent(file, position, length);
            for (ByteBuffer part : payload) {
                put(part);
            }
            putZeros(header.end() - position);
            if (frames >= 0) {
                frames++;
                payloadBytes += length;
            }
            LogPosition after = new LogPosition(file, position);
            filled = after;
            end = after;
            return new Frame(term, raftIndex, extent, payloadCrc, after);
        }
    }

    /** Seals the file if it has a frame. Returns the number of the last file that has one. */
    int endFile() {
        synchronized (lock) {
            if (position > SegmentHeader.BYTES) {
                seal();
            }
            return position == 0 ? file - 1 : file;
        }
    }

    /** Takes all bytes that no flush has taken yet, padded to whole blocks. The caller must release the chunks. */
    List<Piece> cut() {
        synchronized (lock) {
            if (position % BLOCK != 0) {
                pad();
            }
            // Frames appended from here on are written after this flush was forced. The first flush of a file begins at
            // 0.
            flushStart = position;
            filled = new LogPosition(file, position);
            List<Piece> pieces = new ArrayList<>();
            for (Chunk chunk : chunks) {
                if (chunk.handed < chunk.filled) {
                    if (!chunk.retain()) {
                        throw new IllegalStateException("a log write buffer was released before it was flushed");
                    }
                    pieces.add(new Piece(chunk, chunk.handed, chunk.filled, chunk.endsFile));
                    chunk.handed = chunk.filled;
                }
            }
            return pieces;
        }
    }

    /** Records that these pieces are durable. */
    void flushed(List<Piece> pieces) {
        synchronized (lock) {
            for (Piece piece : pieces) {
                piece.chunk().flushed = piece.to();
            }
            evict(residentChunks);
        }
    }

    /** Returns the length of each file that has bytes which are not durable yet, including those bytes. */
    Map<Integer, Integer> unflushedFiles() {
        synchronized (lock) {
            Map<Integer, Integer> lengths = new HashMap<>();
            for (Chunk chunk : chunks) {
                if (chunk.flushed < chunk.filled) {
                    lengths.put(chunk.file, chunk.base + chunk.filled);
                }
            }
            return lengths;
        }
    }

    /** Changes the memory for resident chunks, and releases the durable ones beyond it. */
    void resize(int bytes) {
        int count = Math.max(2, bytes / chunkBytes);
        synchronized (lock) {
            if (count != residentChunks) {
                residentChunks = count;
                evict(count);
                pool.reset(count);
            }
        }
    }

    LogPosition end() {
        return end;
    }

    /** Returns the position at or after which the next frame is written. */
    LogPosition filled() {
        return filled;
    }

    /** Returns the resident chunk that has a byte, retained; null if the byte is only in a file. */
    @Nullable
    Chunk pin(int soughtFile, int soughtPosition) {
        for (Chunk chunk : snapshot) {
            if (chunk.covers(soughtFile, soughtPosition) && chunk.retain()) {
                return chunk;
            }
        }
        return null;
    }

    /** Returns an extent without a copy if all of it is resident, else null. */
    @Nullable
    LentBytes lend(Extent extent) {
        List<Chunk> pinned = new ArrayList<>();
        List<ByteBuffer> parts = new ArrayList<>();
        int last = extent.position() + extent.length();
        for (int at = extent.position(); at < last; ) {
            Chunk chunk = pin(extent.file(), at);
            if (chunk == null) {
                pinned.forEach(Chunk::release);
                return null;
            }
            pinned.add(chunk);
            int until = Math.min(last, chunk.base + chunk.capacity());
            parts.add(chunk.view(at - chunk.base, until - chunk.base));
            at = until;
        }
        return new LentBytes(parts, () -> pinned.forEach(Chunk::release));
    }

    /**
     * Returns the first position ≥ {@code from} that a resident chunk of this file covers; {@code limit} if there is
     * none.
     */
    int firstResident(int soughtFile, int from, int limit) {
        int first = limit;
        for (Chunk chunk : snapshot) {
            if (chunk.file == soughtFile && chunk.base >= from) {
                first = Math.min(first, chunk.base);
            }
        }
        return first;
    }

    /** Seals the file if the frame does not fit, and writes the header of a new file. */
    @GuardedBy("lock")
    private void startFileFor(int frameBytes) {
        // Room for the frame, the padding after it and the footer. A frame larger than a segment gets its own file.
        if (position > SegmentHeader.BYTES && (long) position + frameBytes + 2 * BLOCK > segmentBytes) {
            seal();
        }
        if (position == 0) {
            Chunk chunk = room();
            new SegmentHeader(file, previousBytes).put(chunk.memory(), chunk.filled);
            advance(chunk, SegmentHeader.BYTES);
        }
    }

    @GuardedBy("lock")
    private void seal() {
        if (position % BLOCK != 0) {
            pad();
        }
        Chunk chunk = room();
        int at = chunk.filled;
        new SegmentFooter(frames, frames < 0 ? -1 : payloadBytes).put(chunk.memory(), at + FrameHeader.BYTES);
        putSpecial(chunk, FrameHeader.Kind.FOOTER, SegmentFooter.PAYLOAD_BYTES);
        chunk.complete = true;
        chunk.endsFile = true;
        current = null;
        previousBytes = position;
        file++;
        position = 0;
        flushStart = 0;
        frames = 0;
        payloadBytes = 0;
    }

    /** Fills the block with a padding frame. Frames are multiples of 64 bytes, so there is room for its header. */
    @GuardedBy("lock")
    private void pad() {
        Chunk chunk = room();
        int payload = BLOCK - position % BLOCK - FrameHeader.BYTES;
        zero(chunk.memory(), chunk.filled + FrameHeader.BYTES, payload);
        putSpecial(chunk, FrameHeader.Kind.PADDING, payload);
    }

    /** Writes the header of a padding or footer frame, whose payload is already in place within one block. */
    @GuardedBy("lock")
    private void putSpecial(Chunk chunk, FrameHeader.Kind kind, int payload) {
        int from = chunk.filled + FrameHeader.BYTES;
        new FrameHeader(
                        kind,
                        0,
                        0,
                        payload,
                        Checksums.crc32c(chunk.memory().slice(from, payload)),
                        file,
                        position,
                        flushStart)
                .put(chunk.memory(), chunk.filled);
        advance(chunk, FrameHeader.BYTES + payload);
    }

    @GuardedBy("lock")
    private void putHeader(FrameHeader header) {
        Chunk chunk = room();
        header.put(chunk.memory(), chunk.filled);
        advance(chunk, FrameHeader.BYTES);
    }

    @GuardedBy("lock")
    private void put(ByteBuffer source) {
        int from = source.position();
        int left = source.remaining();
        while (left > 0) {
            Chunk chunk = room();
            int count = Math.min(left, chunk.capacity() - chunk.filled);
            chunk.memory().put(chunk.filled, source, from, count);
            advance(chunk, count);
            from += count;
            left -= count;
        }
    }

    /**
     * Writes the zeros after a payload. They are fewer than the bytes of a header, and fit into the chunk in which the
     * payload ends.
     */
    @GuardedBy("lock")
    private void putZeros(int count) {
        if (count > 0) {
            Chunk chunk = room();
            zero(chunk.memory(), chunk.filled, count);
            advance(chunk, count);
        }
    }

    private static void zero(ByteBuffer memory, int from, int count) {
        for (int done = 0; done < count; done += ZEROS.length) {
            memory.put(from + done, ZEROS, 0, Math.min(ZEROS.length, count - done));
        }
    }

    @GuardedBy("lock")
    private void advance(Chunk chunk, int bytes) {
        chunk.filled += bytes;
        position += bytes;
    }

    /** Returns the chunk for the next byte. */
    @GuardedBy("lock")
    private Chunk room() {
        Chunk chunk = current;
        if (chunk != null && chunk.filled < chunk.capacity()) {
            return chunk;
        }
        if (chunk != null) {
            chunk.complete = true;
        }
        evict(residentChunks - 1);
        Chunk next = new Chunk(file, position, pool);
        chunks.addLast(next);
        snapshot = chunks.toArray(Chunk[]::new);
        current = next;
        return next;
    }

    /** Releases the oldest chunks until {@code left} remain, or until the oldest is not yet durable. */
    @GuardedBy("lock")
    private void evict(int left) {
        boolean changed = false;
        while (chunks.size() > left) {
            Chunk oldest = chunks.getFirst();
            if (!oldest.complete || oldest.flushed < oldest.filled) {
                break;
            }
            chunks.removeFirst();
            changed = true;
            // Readers that find it in an old snapshot fail to retain it, and read the file instead.
            oldest.release();
        }
        if (changed) {
            snapshot = chunks.toArray(Chunk[]::new);
        }
    }

    /**
     * Releases all memory after the last append. Libraries may keep references to a closed log for the life of the
     * process.
     */
    void close() {
        synchronized (lock) {
            chunks.forEach(Chunk::release);
            chunks.clear();
            current = null;
            snapshot = new Chunk[0];
        }
        pool.close();
    }
}
