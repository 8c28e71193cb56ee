package io.millrace.cli.source;

import io.millrace.cli.command.CliException;
import io.millrace.cli.command.ErrorReport;
import io.millrace.cli.command.ExitCode;
import io.millrace.client.Bookmark;
import io.millrace.client.InvalidRequestException;
import io.millrace.common.TextFiles;
import io.millrace.output.AtomicFile;
import io.millrace.output.StandardOutput;
import io.millrace.replay.Bookmarks;
import io.millrace.text.UndecodableTextException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** A file with the text of one bookmark. For one thread. */
public final class BookmarkFile {
    /** This is more than the longest bookmark takes in any encoding. */
    private static final int MAX_BYTES = 4 * (Bookmarks.MAX_CHARS + 2);

    private final Path path;
    private @Nullable Bookmark stored;

    public BookmarkFile(Path path) {
        this.path = path;
    }

    /** Returns nothing only if the file is known not to exist. */
    public Optional<Bookmark> readIfPresent() throws IOException {
        return Files.notExists(path, LinkOption.NOFOLLOW_LINKS) ? Optional.empty() : Optional.of(read());
    }

    public Bookmark read() throws IOException {
        if (Files.isDirectory(path)) {
            throw new CliException(ExitCode.USAGE, "the bookmark file " + path + " is a directory");
        }
        try (InputStream in = Files.newInputStream(path)) {
            return Bookmark.parse(TextFiles.decode(in.readNBytes(MAX_BYTES), path.toString()));
        } catch (UndecodableTextException e) {
            throw new CliException(ExitCode.REFUSED, String.valueOf(e.getMessage()), e);
        } catch (InvalidRequestException e) {
            throw new CliException(ExitCode.REFUSED, "cannot use the bookmark file " + path + ": " + e.getMessage());
        }
    }

    /** Replaces the file atomically, after an fsync of the printed records. Does nothing if the bookmark has not changed. */
    void write(Bookmark bookmark, StandardOutput printed) {
        if (bookmark.equals(stored)) {
            return;
        }
        try {
            printed.sync();
            AtomicFile.replace(path, bookmark + "\n");
        } catch (IOException e) {
            String why = e instanceof NoSuchFileException
                    ? "its directory does not exist"
                    : ErrorReport.of(e, "").message();
            throw new CliException(ExitCode.FAILURE, "cannot write the bookmark file " + path + ": " + why);
        }
        stored = bookmark;
    }
}
