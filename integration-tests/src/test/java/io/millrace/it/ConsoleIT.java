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
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

/** The console in a real browser, by scripts that use it as a person would. Their pictures stay in {@code target/console}. */
@FullStage
final class ConsoleIT {
    private static final Path SCRIPT = Path.of("clients/console").toAbsolutePath();
    private static final Path PICTURES = Path.of("target/console").toAbsolutePath();
    private static final Path CHROMIUM = Path.of("/usr/bin/chromium");

    @TempDir
    Path directory;

    /** Empty: backups are off. */
    private String objectStore = "";

    @Test
    void actsOnKafkaAndAmqpClients() throws Exception {
        run("console.js", false, "--clients");
    }

    @Test
    @EnabledIfSystemProperty(named = "millrace.console-backup", matches = "true")
    void restoresADeletedTopic() throws Exception {
        objectStore = Files.createDirectory(directory.resolve("store")).toString();
        run("backup.js", false);
    }

    @Test
    void managesAccessAndNamesMissingRights() throws Exception {
        run("access.js", true);
    }

    /** Prints how long pages take with many topics. */
    @Test
    @EnabledIfSystemProperty(named = "millrace.topics", matches = "\\d+")
    void measuresPagesWithManyTopics() throws Exception {
        run("scale.js", false, System.getProperty("millrace.topics"));
    }

    private void run(String script, boolean isSecured, String... options) throws Exception {
        boolean isInstalled = Files.isExecutable(CHROMIUM)
                && Stream.of("console", "kafka", "amqp")
                        .allMatch(name ->
                                Files.isDirectory(SCRIPT.resolveSibling(name).resolve("node_modules")));
        assumeTrue(System.getenv("CI") != null || isInstalled, "Chromium or npm packages are missing: run .ci/install");
        Path output = directory.resolve("output.txt");
        // A browser drops its requests when an interface comes or goes, and other tests make networks meanwhile.
        try (Network network = Network.of(1);
                ForkedBroker broker = ForkedBroker.in(directory.resolve("broker"))
                        .with(
                                "--set",
                                "kafka.port=0",
                                "--set",
                                "amqp.port=0",
                                "--set",
                                "object-store.url=" + objectStore,
                                "--set",
                                "backup.interval=1d",
                                "--set",
                                "security=" + (isSecured ? "on" : "off"))
                        .under(network.wrapper(1).toArray(String[]::new))
                        .start()) {
            String url = (isSecured ? "https" : "http") + "://127.0.0.1:" + broker.httpPort();
            List<String> command = new ArrayList<>(network.wrapper(1));
            command.addAll(List.of("node", script, url, PICTURES.toString()));
            command.addAll(List.of(options));
            ProcessBuilder builder = new ProcessBuilder(command)
                    .directory(SCRIPT.toFile())
                    .redirectErrorStream(true)
                    .redirectOutput(output.toFile());
            if (isSecured) {
                builder.environment()
                        .put(
                                "NODE_EXTRA_CA_CERTS",
                                broker.data().resolve("tls/ca.pem").toString());
                builder.environment()
                        .put(
                                "ADMIN_TOKEN_FILE",
                                broker.data().resolve("admin.token").toString());
            }
            Process browser = builder.start();
            try {
                boolean hasEnded = browser.waitFor(10, TimeUnit.MINUTES);
                String printed = Files.readString(output);
                System.out.print(printed);
                assertThat(hasEnded).as("the script ends: %s", printed).isTrue();
                assertThat(browser.exitValue()).as(printed).isZero();
            } finally {
                browser.descendants().forEach(ProcessHandle::destroyForcibly);
                browser.destroyForcibly();
            }
        }
    }
}
