package io.millrace.it.load;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.millrace.testing.Release;
import java.io.File;
import java.io.IOException;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/** Runs {@link ReleasedWorkload} in a process with the jars of an earlier release. Used by one thread. */
public final class ReleasedClients implements AutoCloseable {
    /** It must exist, and have one partition. */
    public static final String TOPIC = ReleasedWorkload.NAME;

    private final Program program;
    private final Path stop;

    public ReleasedClients(Release release, String bootstrap, Path directory) throws IOException, URISyntaxException {
        Path tests = Path.of(
                getClass().getProtectionDomain().getCodeSource().getLocation().toURI());
        stop = directory.resolve("stop");
        program = Program.start(
                directory,
                Map.of(),
                List.of(
                        "java",
                        "-Xmx256m",
                        "-XX:TieredStopAtLevel=1",
                        "-Dlogback.configurationFile=io/millrace/cli/logback.xml",
                        "-cp",
                        release.lib() + "/*" + File.pathSeparator + tests,
                        ReleasedWorkload.class.getName(),
                        bootstrap,
                        stop.toString()));
    }

    /** Waits until a record that was written after this call has reached every reader. */
    public void awaitProgress() {
        int before = program.lines(ReleasedWorkload.PROGRESS).size();
        await().atMost(Duration.ofMinutes(2)).until(() -> {
            assertThat(program.isAlive()).as(program::output).isTrue();
            return program.lines(ReleasedWorkload.PROGRESS).size() > before + 1;
        });
    }

    /** Stops the clients, which then check their history. */
    public void finish() throws IOException {
        Files.createFile(stop);
        assertThat(program.awaitEnd()).as(program::output).isZero();
    }

    @Override
    public void close() {
        program.close();
    }
}
