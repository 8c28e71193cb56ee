package io.millrace.storage.file;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** Reads and replaces the small files of a replica. A crash or a power failure leaves the old contents or the new ones. */
public final class SmallFile {
    private static final int MAX_BYTES = 64 << 20;
    private static final int BUFFER_BYTES = 128 << 10;

    private SmallFile() {}

    /** Replaces a file. The new contents are durable on return. */
    public static void write(FileOps fileOps, Path directory, String name, byte[] bytes) throws IOException {
        write(fileOps, directory, name, name + ".new", ByteBuffer.wrap(bytes));
    }

    /** As above, with a name for the temporary file, which a crash may leave behind. */
    public static void write(FileOps fileOps, Path directory, String name, String temporaryName, ByteBuffer bytes)
            throws IOException {
        Path temporary = directory.resolve(temporaryName);
        int size = bytes.remaining();
        ByteBuffer blocks = FileOps.alignedBuffer(Math.min(BUFFER_BYTES, FileOps.aligned(size + 1)));
        fileOps.delete(temporary);
        try (LogFile file = fileOps.create(temporary)) {
            for (int at = 0; at < size; at += blocks.capacity()) {
                int count = Math.min(blocks.capacity(), size - at);
                blocks.clear().put(bytes.slice(bytes.position() + at, count));
                file.write(blocks.position(0).limit(FileOps.aligned(count)), at);
            }
            file.truncate(size);
            file.force(true);
        }
        fileOps.rename(temporary, directory.resolve(name));
        fileOps.forceDirectory(directory);
    }

    /** Returns the contents of a file; null if it does not exist. */
    public static byte @Nullable [] read(FileOps fileOps, Path directory, String name) throws IOException {
        if (!fileOps.list(directory).contains(name)) {
            return null;
        }
        try (LogFile file = fileOps.open(directory.resolve(name), FileOps.Access.READ)) {
            long size = file.size();
            if (size > MAX_BYTES) {
                throw new IOException(directory.resolve(name) + " is too large: " + size + " bytes");
            }
            ByteBuffer bytes = ByteBuffer.allocate((int) size);
            file.read(bytes, 0);
            return bytes.array();
        }
    }
}
