package io.millrace.cli.record;

import io.millrace.cli.context.ContextFile;
import io.millrace.cli.resume.ImportBookmark;
import io.millrace.cli.resume.ImportProgress.Start;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options with which {@code produce} continues a stopped import. */
final class ResumeOptions {
    @Option(
            names = "--bookmark",
            paramLabel = "FILE",
            description =
                    "Store the progress in this file. If it exists, skip the records that are stored. By default, an"
                            + " import of files keeps its progress in ~/.config/millrace/imports until it is complete.")
    private @Nullable Path file;

    @Option(names = "--restart", description = "Import all records, even those that an earlier run has stored.")
    private boolean restarts;

    @Option(
            names = "--resend",
            description = "Continue without reading the topic: send the last records of a killed or failed run again."
                    + " This can create duplicates.")
    private boolean resends;

    boolean isUsed() {
        return file != null || restarts || resends;
    }

    /** Returns why the options are invalid, or null if they are valid. */
    @Nullable
    String problem() {
        return restarts && resends ? "specify either --restart or --resend, not both" : null;
    }

    Start start() {
        return restarts ? Start.RESTART : resends ? Start.RESEND : Start.CONTINUE;
    }

    /** A pipe has no name by which a later run could be recognized, and its next input is usually a new one. */
    ImportBookmark bookmark(String topicId, List<String> inputs, Map<String, String> environment) throws IOException {
        if (file != null) {
            return ImportBookmark.named(topicId, file);
        }
        ContextFile user = ContextFile.of(environment);
        List<Path> paths = inputs.stream().map(Path::of).toList();
        return user == null || inputs.contains("-") || !paths.stream().allMatch(Files::isRegularFile)
                ? ImportBookmark.temporary(topicId)
                : ImportBookmark.of(topicId, paths, user.folder().resolve("imports"));
    }
}
