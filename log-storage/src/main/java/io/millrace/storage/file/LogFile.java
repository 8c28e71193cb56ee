package io.millrace.storage.file;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * An open file of a log. Several threads may read at once; one thread at a time writes, forces and truncates. Written
 * bytes are durable only after {@link #force}. A failed write or force leaves the file in an unknown state, so the
 * caller must not repeat it.
 */
public interface LogFile extends Closeable {

    /**
     * Writes all remaining bytes.
     *
     * @param source from its position to its limit, aligned to {@link FileOps#ALIGNMENT}
     */
    void write(ByteBuffer source, long position) throws IOException;

    /**
     * Reads until the target is full or the file ends. For a file opened with {@link FileOps.Access#WRITE} the target
     * must be aligned. The bytes then come from the device where possible, because after a crash the page cache may
     * contain bytes that never became durable.
     *
     * @return the number of bytes read; 0 at the end of the file
     */
    int read(ByteBuffer target, long position) throws IOException;

    /** Makes the written bytes and the file size durable, and with {@code metadata} all other metadata of the file. */
    void force(boolean metadata) throws IOException;

    /**
     * Returns whether writes go through the page cache. After a failed fsync, Linux marks the pages clean: reads return
     * bytes that are not on the device, and no later fsync writes them. So the bytes of an earlier process become durable
     * only if they are written again.
     */
    boolean isBuffered();

    void truncate(long bytes) throws IOException;

    long size() throws IOException;
}
