package io.millrace.common;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Comparator;
import java.util.stream.Stream;

/** Operations on whole directories of the machine's file system. */
public final class Directories {
    private static final int OTHERS = 0b111;

    private Directories() {}

    /** Creates a directory that only its owner may use, unless it exists. Missing parents get the usual permissions. */
    public static void createPrivate(Path directory) throws IOException {
        Path parent = directory.toAbsolutePath().getParent();
        if (parent != null && !Files.isDirectory(parent)) {
            Files.createDirectories(parent);
        }
        if (Files.isDirectory(directory)) {
            return;
        }
        if (directory.getFileSystem().supportedFileAttributeViews().contains("posix")) {
            Files.createDirectories(
                    directory, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
        } else {
            Files.createDirectories(directory);
        }
    }

    /**
     * Removes the permissions of users other than the owner and the group from a file or a directory. It keeps the
     * set-group-ID bit, by which several users share a directory. Does nothing on a file system without such permissions.
     */
    public static void closeToOthers(Path path) throws IOException {
        if (path.getFileSystem().supportedFileAttributeViews().contains("unix")) {
            int mode = (int) Files.getAttribute(path, "unix:mode");
            if ((mode & OTHERS) != 0) {
                Files.setAttribute(path, "unix:mode", mode & ~OTHERS);
            }
        }
    }

    /** Fsyncs a directory, so that the names in it survive a power failure. */
    public static void force(Path directory) throws IOException {
        try (FileChannel channel = FileChannel.open(directory, StandardOpenOption.READ)) {
            channel.force(true);
        }
    }

    /** Deletes a file or a directory with its contents, if it exists. Does not follow links. */
    public static void delete(Path tree) throws IOException {
        if (!Files.exists(tree)) {
            return;
        }
        try (Stream<Path> all = Files.walk(tree)) {
            for (Path each : all.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(each);
            }
        }
    }
}
