package io.millrace.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.millrace.testing.FullStage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The command line of the systemd unit, with the configuration beside it, starts a broker, which ends as the unit expects it. */
@Timeout(240)
@FullStage
class ServiceFileIT {
    private static final Path DEPLOY = Path.of("..", "deploy");

    @Test
    void theUnitStartsAndStopsABroker(@TempDir Path root) throws IOException, InterruptedException {
        Map<String, Path> places = Map.of(
                "/usr/bin/millrace", Installation.launcher(),
                "/etc/millrace/millrace.yaml", configuration(root),
                "/run/millrace/ready.json", root.resolve("ready.json"));
        List<String> command = Arrays.stream(line("ExecStart=").split(" "))
                .map(word -> places.getOrDefault(word, Path.of(word)).toString())
                .toList();
        assertThat(command)
                .containsAll(places.values().stream().map(Path::toString).toList());
        ProcessBuilder builder = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(root.resolve("log").toFile());
        builder.environment()
                .putAll(Map.of("MILLRACE_LISTEN_PORT", "0", "MILLRACE_HTTP_PORT", "0", "MILLRACE_HEAP", "256m"));
        Process broker = builder.start();
        try {
            await().atMost(Duration.ofMinutes(3))
                    .failFast("the broker ended", () -> !broker.isAlive())
                    .until(() -> Files.exists(root.resolve("ready.json")));
            assertThat(root.resolve("log")).content().contains("compiler: optimizing (C2)");
            broker.destroy();
            assertThat(broker.waitFor(30, TimeUnit.SECONDS)).isTrue();
            assertThat(line("SuccessExitStatus=").split(" ")).contains(String.valueOf(broker.exitValue()));
        } finally {
            broker.destroyForcibly();
        }
    }

    /** Such as after a full disk: what a start cannot repair ends with codes of its own. */
    @Test
    void theUnitStartsABrokerAgainHoweverOftenItEnded() throws IOException {
        assertThat(line("StartLimitIntervalSec=")).isEqualTo("0");
        assertThat(line("Restart=")).isEqualTo("on-failure");
        assertThat(line("RestartPreventExitStatus=").split(" ")).containsExactly("2", "5", "6");
    }

    private static String line(String key) throws IOException {
        return lines(key).findFirst().orElseThrow();
    }

    private static Stream<String> lines(String key) throws IOException {
        return Files.readAllLines(DEPLOY.resolve("systemd/millrace.service")).stream()
                .filter(line -> line.startsWith(key))
                .map(line -> line.substring(key.length()));
    }

    private static Path configuration(Path root) throws IOException {
        String text = Files.readString(DEPLOY.resolve("conf/millrace.yaml"));
        assertThat(text).contains("\ndata-directory: /var/lib/millrace\n");
        return Files.writeString(
                root.resolve("millrace.yaml"),
                text.replace("/var/lib/millrace", root.resolve("data").toString()));
    }
}
