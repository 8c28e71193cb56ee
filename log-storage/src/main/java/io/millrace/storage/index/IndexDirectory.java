package io.millrace.storage.index;

import io.millrace.common.Directories;
import io.millrace.storage.StorageException;
import io.millrace.storage.StorageException.Kind;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * The directory of an index. A new index is created in a temporary directory and moved to its place when it is
 * complete. So a directory that is not empty is an index. If RocksDB would treat such a directory as new, it is
 * damaged.
 */
final class IndexDirectory {
    private IndexDirectory() {}

    /** Creates the index if there is none. The argument of {@code create} is a directory that does not exist. */
    static void prepare(Path directory, Consumer<Path> create) {
        Path place = directory.toAbsolutePath();
        try {
            if (holdsFiles(place)) {
                check(place);
                return;
            }
            Path parent = place.getParent();
            if (parent == null) {
                throw new IllegalArgumentException("Invalid index directory: " + place);
            }
            Files.createDirectories(parent);
            Path fresh = place.resolveSibling(place.getFileName() + ".new");
            Directories.delete(fresh);
            create.accept(fresh);
            Files.move(fresh, place, StandardCopyOption.ATOMIC_MOVE);
            Directories.force(parent);
        } catch (IOException e) {
            throw StorageException.of("Cannot create the index " + place, e);
        }
    }

    /** Throws CORRUPT if the directory has no index. */
    static void check(Path directory) {
        if (!Files.isRegularFile(directory.resolve("CURRENT"))) {
            throw new StorageException(Kind.CORRUPT, "The index " + directory + " has no CURRENT file");
        }
    }

    private static boolean holdsFiles(Path directory) throws IOException {
        if (!Files.exists(directory)) {
            return false;
        }
        try (Stream<Path> files = Files.list(directory)) {
            return files.findAny().isPresent();
        }
    }
}
