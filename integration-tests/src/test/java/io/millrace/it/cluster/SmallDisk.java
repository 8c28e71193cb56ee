package io.millrace.it.cluster;

import io.millrace.testing.Prerequisites;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/**
 * A small file system of its own on a directory: ext4 in an image, or where that cannot be mounted, one in memory. It can be filled by something else than the broker. Needs the rights to mount. Used by one
 * thread.
 */
public final class SmallDisk implements AutoCloseable {
    private static final int BLOCK_BYTES = 4096;

    private final Path directory;
    private final Path image;
    private final String kind;

    private SmallDisk(Path directory, Path image, String kind) {
        this.directory = directory;
        this.image = image;
        this.kind = kind;
    }

    /**
     * Mounts one.
     *
     * @param directory is made where it is not there
     */
    public static SmallDisk on(Path directory, long bytes) {
        Path image = directory.resolveSibling(directory.getFileName() + ".img");
        try {
            Files.createDirectories(directory);
            try (FileChannel file = FileChannel.open(image, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
                file.write(ByteBuffer.allocate(1), bytes - 1);
            }
            if (Commands.attempt("mkfs.ext4", "-q", "-F", "-m", "0", image.toString())
                                    .code()
                            == 0
                    && Commands.attempt("mount", "-o", "loop", image.toString(), directory.toString())
                                    .code()
                            == 0) {
                Files.deleteIfExists(directory.resolve("lost+found"));
                return new SmallDisk(directory, image, "ext4");
            }
            Files.delete(image);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        Commands.Result mount =
                Commands.attempt("mount", "-t", "tmpfs", "-o", "size=" + bytes, "tmpfs", directory.toString());
        Prerequisites.require(mount.code() == 0, "This test needs the right to mount a file system: " + mount.output());
        return new SmallDisk(directory, image, "tmpfs");
    }

    /** Such as ext4. */
    public String kind() {
        return kind;
    }

    public long usableBytes() {
        try {
            return Files.getFileStore(directory).getUsableSpace();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Fills it with something that is not the broker's, until so much is left. */
    public void fillTo(long bytesLeft) {
        ByteBuffer zeros = ByteBuffer.allocateDirect(1 << 20);
        try (FileChannel file = FileChannel.open(
                ballast(), StandardOpenOption.CREATE, StandardOpenOption.WRITE, StandardOpenOption.APPEND)) {
            while (usableBytes() > bytesLeft + zeros.capacity()) {
                file.write(zeros.clear());
                file.force(false); // else the file system does not know yet what it has left
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Fills it to the last byte. */
    public void fill() {
        long left = usableBytes();
        Commands.attempt(
                "fallocate",
                "-o",
                Long.toString(ballastBytes()),
                "-l",
                Long.toString(left - left % BLOCK_BYTES),
                ballast().toString());
        try (FileChannel file = FileChannel.open(
                ballast(), StandardOpenOption.CREATE, StandardOpenOption.WRITE, StandardOpenOption.APPEND)) {
            while (true) {
                file.write(ByteBuffer.allocate(BLOCK_BYTES));
                file.force(false);
            }
        } catch (IOException e) {
            if (usableBytes() >= BLOCK_BYTES) {
                throw new UncheckedIOException(e);
            }
        }
    }

    public void makeReadOnly() {
        Commands.run("mount", "-o", "remount,ro", directory.toString());
    }

    private long ballastBytes() {
        return ballast().toFile().length();
    }

    /** The other end of {@link #fillTo} and {@link #fill}. */
    public void free() {
        try {
            Files.deleteIfExists(ballast());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private Path ballast() {
        return directory.resolve("ballast");
    }

    /** Whoever had files open there must have ended. */
    @Override
    public void close() {
        Commands.run("umount", directory.toString());
        try {
            Files.deleteIfExists(image);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
