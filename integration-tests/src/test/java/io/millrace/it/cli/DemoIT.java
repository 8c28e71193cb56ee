package io.millrace.it.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.it.cluster.Installation;
import io.millrace.it.load.Program;
import io.millrace.testing.Checkout;
import io.millrace.testing.FullStage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code ./millrace demo} through the launcher. */
@FullStage
final class DemoIT {
    @Test
    void passesItsChecksAndDeletesItsData(@TempDir Path home, @TempDir Path data) throws IOException {
        // The demo looks for the launcher and its events in one directory, and the tests' installation has no events.
        Path launcher = Files.createSymbolicLink(home.resolve("millrace"), Installation.launcher());
        String events = "deploy/demo/flights-200k.ndjson.gz";
        Files.createDirectories(home.resolve("deploy/demo"));
        Files.copy(Checkout.root().resolve(events), home.resolve(events));
        Map<String, String> environment =
                Map.of("JAVA_HOME", System.getProperty("java.home"), "MILLRACE_JAVA_OPTS", "-Dmillrace.home=" + home);

        try (Program demo = Program.start(
                home, environment, List.of(launcher.toString(), "demo", "--directory", data.toString()))) {
            assertThat(demo.awaitEnd(Duration.ofMinutes(5))).as(demo.output()).isZero();
            assertThat(demo.output())
                    .containsSubsequence("after fsync: 200,000", "kill -9", "exactly once: 200,000")
                    .containsPattern("All \\d+ checks passed");
        }
        assertThat(data).isEmptyDirectory();
    }
}
