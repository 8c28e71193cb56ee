package io.millrace.output;

import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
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
 * symbolic link, its target is replaced.
 */
public final class AtomicFile {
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
            Files.move(temporary, target, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
        } finally {
            Files.deleteIfExists(temporary);
        }
        if (isPosix(target)) {
            try (FileChannel directory = FileChannel.open(Objects.requireNonNull(target.getParent()))) {
                directory.force(true);
            }
        }
    }
}
