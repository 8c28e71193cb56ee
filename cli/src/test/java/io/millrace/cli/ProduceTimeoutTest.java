package io.millrace.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.cli.command.ExitCode;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** {@code --timeout} bounds all that {@code produce} waits for. */
@Timeout(60)
class ProduceTimeoutTest {
    private final FakeTerminal fake = new FakeTerminal();

    @Test
    void aBrokerThatAnswersNothingIsGivenUpInTime() throws IOException {
        try (ServerSocket silent = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
            long begin = System.nanoTime();
            int exitCode = Main.run(
                    fake.with("a\nb\n", Map.of(), false),
                    "produce",
                    "t",
                    "--format",
                    "lines",
                    "--timeout",
                    "1",
                    "--bootstrap",
                    "127.0.0.1:" + silent.getLocalPort());
            assertThat(exitCode).isEqualTo(ExitCode.UNAVAILABLE.number());
            assertThat(fake.err()).doesNotContain("may have been stored", "may still have taken effect");
            assertThat(Duration.ofNanos(System.nanoTime() - begin)).isLessThan(Duration.ofSeconds(30));
        }
    }
}
