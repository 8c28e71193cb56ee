package io.millrace.output;

import io.millrace.common.Directories;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;

/**
 * Replaces small text files, so that a crash or a power failure leaves the old content or the new one. If the file is a
 * symbolic link, its target is replaced. Every change is durable on return.
 */
public final class AtomicFile {
    /** Matches the names of temporary files. */
    private static final String TEMPORARY_GLOB = ".????????-????-????-????-????????????.new";

    private AtomicFile() {}

    /** The new file has no permission that the old one lacked. */
    public static void replace(Path file, String text) throws IOException {
        if (isPosix(file) && Files.exists(file)) {
            write(file, text, PosixFilePermissions.asFileAttribute(Files.getPosixFilePermissions(file)));
        } else {
            write(file, text);
        }
    }

    /** As {@link #replace}, for a file that only its owner may read. */
    public static void replaceSecret(Path file, String text) throws IOException {
        if (isPosix(file)) {
            write(file, text, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
        } else {
            write(file, text);
        }
    }

    /** Renames a file or a directory within its directory. A file replaces an existing one. */
    public static void rename(Path from, Path to) throws IOException {
        Files.move(from, to, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
        if (isPosix(to)) {
            Directories.force(Objects.requireNonNull(to.toAbsolutePath().getParent()));
        }
    }

    /** Deletes the temporary files that crashes have left in a directory. No file in it may be being replaced. */
    public static void deleteTemporaryFiles(Path directory) throws IOException {
        if (Files.isDirectory(directory)) {
            try (DirectoryStream<Path> files = Files.newDirectoryStream(directory, TEMPORARY_GLOB)) {
                for (Path file : files) {
                    Files.delete(file);
                }
            }
        }
    }

    private static boolean isPosix(Path file) {
        return file.getFileSystem().supportedFileAttributeViews().contains("posix");
    }

    private static void write(Path file, String text, FileAttribute<?>... permissions) throws IOException {
        Path target = Files.exists(file) ? file.toRealPath() : file.toAbsolutePath();
        Path temporary = target.resolveSibling("." + UUID.randomUUID() + ".new");
        try {
            try (FileChannel out = FileChannel.open(
                    temporary, Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE), permissions)) {
                Channels.newOutputStream(out).write(text.getBytes(StandardCharsets.UTF_8));
                out.force(true);
            }
            rename(temporary, target);
        } finally {
            Files.deleteIfExists(temporary);
        }
    }
}
