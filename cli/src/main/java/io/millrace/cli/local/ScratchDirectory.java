package io.millrace.cli.local;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** Deletes the temporary data directory of local brokers. */
public final class ScratchDirectory {

    private ScratchDirectory() {}

    /** @param warning receives a line for the user if the deletion fails */
    public static void delete(Path directory, Consumer<String> warning) {
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.deleteIfExists(file);
            }
        } catch (IOException | UncheckedIOException e) {
            warning.accept("millrace: failed to delete " + directory + " completely: " + e.getMessage());
        }
    }
}
