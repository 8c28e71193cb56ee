package io.millrace.storage.file;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;

/**
 * The file system operations of a shard log. A test can replace them to simulate a failing disk. Thread safe.
 *
 * <p>Durability of names: after a crash the creation, renaming or deletion of a file may be lost, unless
 * {@link #forceDirectory} had returned.
 */
public interface FileOps {
    /**
     * Block size in bytes of files opened for {@link Access#WRITE}. Position, length and memory address must be
     * multiples of it.
     */
    int ALIGNMENT = 4096;

    /** A read of at least this length may bypass the page cache. A shorter one never does. */
    int LONG_READ_BYTES = 128 << 10;

    /** The access mode of a file. */
    enum Access {
        /**
         * Unaligned reads of any length. An interrupt of a reader affects neither its read nor those of other threads.
         */
        READ,
        /** Aligned reads and writes that bypass the page cache if the file system supports it. */
        WRITE
    }

    /** Creates an empty file and opens it for writing. Fails if the file exists. */
    LogFile create(Path file) throws IOException;

    /** Opens an existing file. */
    LogFile open(Path file, Access access) throws IOException;

    /** Returns the names of the files and directories in a directory, in any order; none if it does not exist. */
    List<String> list(Path directory) throws IOException;

    boolean isDirectory(Path path);

    /** Creates a directory and its missing parents. Their names are durable on return. */
    void createDirectories(Path directory) throws IOException;

    /**
     * Renames a file or a directory atomically. A file replaces an existing file of the new name; the new name of a
     * directory must be free. The target may be in another directory of the same file system. The renaming is durable
     * after both directories were forced, the new one first.
     */
    void rename(Path from, Path to) throws IOException;

    /**
     * Creates a hard link to a file, on the same file system. The bytes exist until the last name is deleted.
     *
     * @throws java.nio.file.NoSuchFileException if there is no such file
     */
    void link(Path file, Path name) throws IOException;

    /** Returns the number of names (hard links) of a file. */
    int links(Path file) throws IOException;

    /** Deletes a name of a file, or an empty directory. It is no error if the name does not exist. */
    void delete(Path file) throws IOException;

    /** Makes the names in a directory durable. */
    void forceDirectory(Path directory) throws IOException;

    /** Returns the free bytes of the file system of a path. */
    long usableBytes(Path path) throws IOException;

    /** Rounds a length up to a multiple of {@link #ALIGNMENT}. */
    static int aligned(int bytes) {
        return (bytes + ALIGNMENT - 1) & -ALIGNMENT;
    }

    /** Returns a direct buffer with address and capacity aligned to {@link #ALIGNMENT}. */
    static ByteBuffer alignedBuffer(int bytes) {
        if (bytes % ALIGNMENT != 0) {
            throw new IllegalArgumentException(bytes + " is not a multiple of " + ALIGNMENT);
        }
        return ByteBuffer.allocateDirect(bytes + ALIGNMENT)
                .alignedSlice(ALIGNMENT)
                .slice(0, bytes);
    }
}
