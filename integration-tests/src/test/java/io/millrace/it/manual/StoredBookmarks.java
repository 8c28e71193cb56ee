package io.millrace.it.manual;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.error.ErrorCode;
import io.millrace.it.cluster.CliTool;
import io.millrace.it.load.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/** Readers in Java, the CLI and Python, each of which has read a topic and stored its bookmark. */
public record StoredBookmarks(Examples examples, String topic) {
    public static StoredBookmarks atEndOf(String topic, Path directory, String bootstrap) throws IOException {
        StoredBookmarks readers =
                new StoredBookmarks(new Examples(Files.createTempDirectory(directory, "readers"), bootstrap), topic);
        Examples.outputOf(readers.java(), 0);
        assertThat(Examples.outputOf(readers.python(), 0)).doesNotContain("libprotobuf");
        assertThat(readers.consume().exitCode()).isZero();
        return readers;
    }

    /** Checks that each reader fails to resume, and reports these texts. */
    public void assertReported(ErrorCode code, int exitCodeOfCli, String... texts) throws IOException {
        assertThat(Examples.outputOf(java(), 1)).contains(code.name()).contains(texts);
        assertThat(Examples.outputOf(python(), 1)).contains(texts);
        CliTool.Run run = consume();
        assertThat(run.err()).contains(code.name()).contains(texts);
        assertThat(run.exitCode()).isEqualTo(exitCodeOfCli);
    }

    public CliTool.Run consume(String... options) {
        return CliTool.in(examples.directory(), examples.bootstrap())
                .run(Stream.concat(Stream.of("consume", topic, "--bookmark", file("cli.pos")), Stream.of(options))
                        .toArray(String[]::new));
    }

    private Program java() throws IOException {
        return examples.java("RebuildTable", topic, file("java.db"));
    }

    private Program python() throws IOException {
        return examples.python("rebuild_table.py", topic, file("python.db"));
    }

    private String file(String name) {
        return examples.directory().resolve(name).toString();
    }
}
