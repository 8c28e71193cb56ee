package io.millrace.storage;

import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The side of a {@link ShardLog} that replication uses: it appends frames, makes them durable, and reads them back.
 *
 * <p>Life cycle of a frame: {@link #append} copies it into the tail (memory). {@link #flush} makes every frame appended
 * so far durable. {@link #forget} marks the frames dead that Raft has truncated. The layers above limit the amount of
 * unflushed data.
 *
 * <p>Threads: one thread at a time, the Raft log's, calls {@code append}, {@code forget} and {@code applied}. Any
 * thread may call {@code flush}, {@code read}, {@code find} and {@code end}.
 */
public interface FrameLog extends ExtentSource {
    /**
     * Copies a frame into the tail and records the location of {@code (term, raftIndex)}. The method does not access
     * the disk, does not block and does not reject frames. The frame is not durable on return.
     *
     * @param payloadCrc CRC-32C of the payload, as {@link java.util.zip.CRC32C} computes it over the buffers in
     *     order
     * @param payload from position to limit of each buffer; the positions do not change
     * @return the location of the payload
     * @throws IllegalArgumentException if raftIndex is not above the last index that was appended and not forgotten
     */
    Extent append(long term, long raftIndex, int payloadCrc, List<ByteBuffer> payload);

    /**
     * Makes every frame appended before the call durable: writes the bytes, and fsyncs the file and the directory.
     *
     * <p>The calling thread does the I/O. It must not be interrupted during the call, because the JDK would close the
     * file in the middle of a write, which fails the log. An interrupt from before the call is harmless and remains set.
     */
    void flush();

    /** Discards every frame with an index ≥ raftIndex that is not yet applied. Their bytes are dead. Does not block. */
    void forget(long raftIndex);

    /**
     * Returns the frame of an entry that is not yet {@link #applied}; null if there is none. The frame has the
     * payload's location, length and CRC.
     */
    @Nullable
    Frame find(long term, long raftIndex);

    /**
     * Records that the entries ≤ raftIndex are applied. The index has their locations, so the log may discard its own.
     */
    void applied(long raftIndex);

    /**
     * Returns an extent without a copy if the tail holds all of it, else null. The bytes stay in memory until the
     * caller closes the result.
     */
    @Nullable
    LentBytes lend(Extent extent);

    /** Returns whether the tail holds all of an extent. */
    default boolean isInMemory(Extent extent) {
        try (LentBytes lent = lend(extent)) {
            return lent != null;
        }
    }

    /** Copies an extent if the tail holds all of it, and returns whether it did. Never reads a file. */
    default boolean copyFromMemory(Extent extent, ByteBuffer target) {
        try (LentBytes lent = lend(extent)) {
            if (lent == null) {
                return false;
            }
            lent.parts().forEach(target::put);
            return true;
        }
    }

    /** Returns the position after the last appended frame. */
    LogPosition end();

    /**
     * Returns whether fsynced frames were missing when the log was opened. Their extents cannot be read. In such a log
     * a missing frame must not be treated as a write that never completed.
     */
    boolean damaged();

    /** A frame found in the log. {@code end} is the position after it. */
    record Frame(long term, long raftIndex, Extent payload, int payloadCrc, LogPosition end) {}
}
