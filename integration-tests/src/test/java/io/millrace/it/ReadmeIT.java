package io.millrace.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.millrace.it.cluster.Installation;
import io.millrace.testing.FreePorts;
import io.millrace.testing.FullStage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the commands of the README as they are written, on free ports instead of the default ones. Needs kcat and pika. */
@FullStage
final class ReadmeIT {
    private static final Path HOME = Path.of("..").toAbsolutePath().normalize();
    private static final Pattern BLOCK = Pattern.compile("(?ms)^```(sh|python)\n(.*?)^```$");
    private static final String TEST_COMMAND = "./mvnw -B verify";

    private final List<String> ports =
            FreePorts.take(4).stream().map(String::valueOf).toList();
    private final Map<String, String> environment = Map.of(
            "MILLRACE_LISTEN_PORT", ports.get(0),
            "MILLRACE_HTTP_PORT", ports.get(1),
            "MILLRACE_KAFKA_PORT", ports.get(2),
            "MILLRACE_AMQP_PORT", ports.get(3));

    @TempDir
    Path directory;

    @Test
    void theExamplesWork() throws Exception {
        List<MatchResult> blocks = BLOCK.matcher(Files.readString(HOME.resolve("README.md")))
                .results()
                .toList();
        assertThat(blocks).as("start, test, Kafka, command line, RabbitMQ").hasSize(5);
        assertThat(blocks.get(1).group(2).strip()).isEqualTo(TEST_COMMAND);
        assertThat(HOME.resolve(".ci/run")).content().contains(TEST_COMMAND);

        Files.createSymbolicLink(directory.resolve("millrace"), Installation.launcher());
        Path log = directory.resolve("broker.log");
        Process broker = start(List.of("bash", "-c", "exec " + blocks.get(0).group(2)), environment, log);
        try {
            await().atMost(Duration.ofMinutes(2))
                    .untilAsserted(() -> assertThat(log).content().contains("Millrace broker is ready"));
            assertThat(run(blocks.get(2))).containsOnlyOnce("tea for Ada");
            assertThat(run(blocks.get(3))).containsSubsequence("tea for Ada", "tea for Ada");
            assertThat(run(blocks.get(4))).contains("welcome, Ada");
        } finally {
            broker.destroyForcibly().waitFor();
        }
    }

    private String run(MatchResult block) throws IOException, InterruptedException {
        String text = block.group(2).replace(":9092", ":" + ports.get(2)).replace(":5672", ":" + ports.get(3));
        List<String> command =
                block.group(1).equals("sh") ? List.of("bash", "-ec", text) : List.of("/usr/bin/python3", "-c", text);
        Path output = directory.resolve("output.txt");
        Process process = start(command, Map.of("MILLRACE_BOOTSTRAP", "127.0.0.1:" + ports.get(0)), output);
        try {
            assertThat(process.waitFor(2, TimeUnit.MINUTES))
                    .as("ends: %s", text)
                    .isTrue();
        } finally {
            process.descendants().forEach(ProcessHandle::destroyForcibly);
            process.destroyForcibly();
        }
        String printed = Files.readString(output);
        assertThat(process.exitValue()).as("%s%n%s", text, printed).isZero();
        return printed;
    }

    private Process start(List<String> command, Map<String, String> variables, Path output) throws IOException {
        ProcessBuilder builder = new ProcessBuilder(command)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(output.toFile());
        builder.environment().putAll(variables);
        builder.environment().put("XDG_CONFIG_HOME", directory.resolve("config").toString());
        Process process = builder.start();
        process.getOutputStream().close();
        return process;
    }
}
