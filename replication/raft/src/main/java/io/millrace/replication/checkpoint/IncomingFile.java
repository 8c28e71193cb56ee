package io.millrace.replication.checkpoint;

import io.millrace.storage.Checksums;
import io.millrace.storage.StorageException;
import io.millrace.storage.file.FileOps;
import io.millrace.storage.file.LogFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;

/**
 * A file that is copied from another replica, chunk by chunk. Owned by one thread. An I/O error comes from the local
 * disk, and is thrown as a {@link StorageException}.
 */
final class IncomingFile implements AutoCloseable {
    private final Path path;
    private final CheckpointFile file;
    private final LogFile opened;
    private final long size;
    private final ByteBuffer buffer;

    private IncomingFile(Path path, CheckpointFile file, LogFile opened, long size, ByteBuffer buffer) {
        this.path = path;
        this.file = file;
        this.opened = opened;
        this.size = size;
        this.buffer = buffer;
    }

    static IncomingFile open(FileOps fileOps, Path path, CheckpointFile file, boolean isHere, ByteBuffer buffer) {
        try {
            LogFile opened = isHere ? fileOps.open(path, FileOps.Access.WRITE) : fileOps.create(path);
            return new IncomingFile(path, file, opened, opened.size(), buffer);
        } catch (IOException e) {
            throw StorageException.of("Failed to open " + path, e);
        }
    }

    /**
     * Keeps a chunk if the file has it with this checksum, and returns whether it does. A chunk that was read through the
     * page cache is written again, because an earlier fsync may have failed.
     */
    boolean keep(int chunk, int checksum) {
        int length = file.chunkBytes(chunk);
        long start = CheckpointFile.chunkStart(chunk);
        if (size < start + length) {
            return false;
        }
        try {
            buffer.clear().limit(FileOps.aligned(length));
            int count = opened.read(buffer, start);
            boolean isKept =
                    count >= length && Checksums.crc32c(buffer.position(0).limit(length)) == checksum;
            if (isKept && opened.isBuffered()) {
                write(chunk);
            }
            return isKept;
        } catch (IOException e) {
            throw StorageException.of("Failed to read " + path, e);
        }
    }

    /** Returns a buffer for the bytes of a chunk, from position to limit. */
    ByteBuffer room(int chunk) {
        return buffer.clear().limit(file.chunkBytes(chunk));
    }

    /** Writes the bytes in the buffer that {@link #room} returned for this chunk. */
    void write(int chunk) {
        int length = file.chunkBytes(chunk);
        int whole = FileOps.aligned(length);
        buffer.clear();
        for (int at = length; at < whole; at++) {
            buffer.put(at, (byte) 0);
        }
        try {
            opened.write(buffer.limit(whole), CheckpointFile.chunkStart(chunk));
        } catch (IOException e) {
            throw StorageException.of("Failed to write " + path, e);
        }
    }

    /** Truncates the file to its exact size and makes it durable, after all chunks were written. */
    void finish() {
        try {
            if (opened.size() != file.bytes()) {
                opened.truncate(file.bytes());
            }
            opened.force(true);
        } catch (IOException e) {
            throw StorageException.of("Failed to fsync " + path, e);
        }
    }

    @Override
    public void close() {
        try {
            opened.close();
        } catch (IOException e) {
            throw StorageException.of("Failed to close " + path, e);
        }
    }
}
