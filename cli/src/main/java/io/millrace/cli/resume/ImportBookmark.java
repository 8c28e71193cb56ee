package io.millrace.cli.resume;

import io.millrace.cli.command.CliException;
import io.millrace.cli.command.ErrorReport;
import io.millrace.cli.command.ExitCode;
import io.millrace.common.TextFiles;
import io.millrace.output.AtomicFile;
import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The file with the {@link Checkpoint} of an import. For one thread. */
public final class ImportBookmark implements Closeable {
    private final String topicId;
    private final @Nullable Path path;

    /** Is held by an import whose file the user has not named. */
    private final @Nullable FileChannel lock;

    private ImportBookmark(String topicId, @Nullable Path path, @Nullable FileChannel lock) {
        this.topicId = topicId;
        this.path = path;
        this.lock = lock;
    }

    /** Returns the file that the user has named. It remains after the import. */
    public static ImportBookmark named(String topicId, Path path) {
        return new ImportBookmark(topicId, path, null);
    }

    /** Returns a bookmark that is written only if the import stops, to a new temporary file. */
    public static ImportBookmark temporary(String topicId) {
        return new ImportBookmark(topicId, null, null);
    }

    /**
     * Returns the bookmark that the same command finds again. It is deleted after the import. It is {@link #temporary} if
     * the folder is read-only, or if the same import is running in another process, which is then not a stopped one.
     */
    public static ImportBookmark of(String topicId, List<Path> inputs, Path folder) throws IOException {
        StringBuilder identity = new StringBuilder(topicId);
        for (Path input : inputs) {
            identity.append('\0').append(input.toAbsolutePath().normalize());
        }
        long name = Fingerprints.of(null, identity.toString().getBytes(StandardCharsets.UTF_8), List.of());
        FileChannel lock;
        try {
            lock = FileChannel.open(
                    Files.createDirectories(folder).resolve("lock"),
                    StandardOpenOption.CREATE,
                    StandardOpenOption.WRITE);
        } catch (IOException e) {
            return temporary(topicId);
        }
        if (tryLock(lock, name & Integer.MAX_VALUE)) {
            return new ImportBookmark(topicId, folder.resolve(Long.toHexString(name)), lock);
        }
        lock.close();
        return temporary(topicId);
    }

    /** Each import locks its own byte of one file, which therefore never has to be deleted. */
    private static boolean tryLock(FileChannel file, long position) {
        try {
            return file.tryLock(position, 1, false) != null;
        } catch (IOException | OverlappingFileLockException e) {
            return false;
        }
    }

    /** Returns whether the command finds this bookmark by itself, so that its user may not know of it. */
    boolean isImplicit() {
        return lock != null;
    }

    Checkpoint none() {
        return new Checkpoint(topicId, Map.of(), Map.of(), Map.of());
    }

    Checkpoint read() throws IOException {
        if (path == null || Files.notExists(path)) {
            return none();
        }
        String problem;
        try {
            Checkpoint saved = Checkpoint.parse(TextFiles.read(path));
            if (saved.topicId().equals(topicId)) {
                return saved;
            }
            problem = "it belongs to another topic, or the topic was created again";
        } catch (IllegalArgumentException e) {
            problem = e.getMessage();
        }
        throw new CliException(
                ExitCode.REFUSED,
                "cannot use the bookmark file " + path + ": " + problem + ". To import all records, use --restart");
    }

    void write(Checkpoint checkpoint) {
        if (path != null) {
            write(checkpoint, path);
        }
    }

    private static void write(Checkpoint checkpoint, Path file) {
        try {
            AtomicFile.replace(file, checkpoint.text());
        } catch (IOException e) {
            String why = e instanceof NoSuchFileException
                    ? "its directory does not exist"
                    : ErrorReport.of(e, null).message();
            throw new CliException(ExitCode.FAILURE, "cannot write the bookmark file " + file + ": " + why, e);
        }
    }

    /** Records that nothing is left to continue. */
    void finish(Checkpoint last) throws IOException {
        if (path != null && isImplicit()) {
            Files.deleteIfExists(path);
        } else {
            write(last);
        }
    }

    /** Stores the checkpoint of a stopped import, and returns a sentence that says how to continue it. */
    String stop(Checkpoint last) throws IOException {
        Path file = path == null ? Files.createTempFile("millrace-import-", ".bookmark") : path;
        write(last, file);
        return path == null
                ? "To continue without duplicates, repeat the command with the same input and with --bookmark " + file
                : "To continue, run the command again. It skips the records that are stored.";
    }

    @Override
    public void close() throws IOException {
        if (lock != null) {
            lock.close();
        }
    }
}
