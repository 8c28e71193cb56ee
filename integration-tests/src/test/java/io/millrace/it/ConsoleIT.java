package io.millrace.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.millrace.it.cluster.ForkedBroker;
import io.millrace.it.cluster.Network;
import io.millrace.testing.FullStage;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The console in a real browser, by a script that uses it as a person would. Its pictures stay in {@code target/console}. */
@FullStage
final class ConsoleIT {
    private static final Path SCRIPT = Path.of("clients/console").toAbsolutePath();
    private static final Path PICTURES = Path.of("target/console").toAbsolutePath();
    private static final Path CHROMIUM = Path.of("/usr/bin/chromium");

    @TempDir
    Path directory;

    @Test
    void worksInABrowser() throws Exception {
        boolean isInstalled = Files.isDirectory(SCRIPT.resolve("node_modules")) && Files.isExecutable(CHROMIUM);
        assumeTrue(
                System.getenv("CI") != null || isInstalled, "npm ci has not run in " + SCRIPT + ", or Chromium misses");
        Path output = directory.resolve("output.txt");
        // A browser drops its requests when an interface comes or goes, and other tests make networks meanwhile.
        try (Network network = Network.of(1);
                ForkedBroker broker = ForkedBroker.in(directory.resolve("broker"))
                        .under(network.wrapper(1).toArray(String[]::new))
                        .start()) {
            List<String> command = new ArrayList<>(network.wrapper(1));
            command.addAll(List.of("node", "console.js", "http://127.0.0.1:" + broker.httpPort(), PICTURES.toString()));
            Process browser = new ProcessBuilder(command)
                    .directory(SCRIPT.toFile())
                    .redirectErrorStream(true)
                    .redirectOutput(output.toFile())
                    .start();
            try {
                boolean hasEnded = browser.waitFor(10, TimeUnit.MINUTES);
                String printed = Files.readString(output);
                System.out.print(printed);
                assertThat(hasEnded).as("the script ends: %s", printed).isTrue();
                assertThat(browser.exitValue()).as(printed).isZero();
            } finally {
                browser.destroyForcibly();
            }
        }
    }
}
