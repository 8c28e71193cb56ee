package io.millrace.broker.process;

import static java.util.concurrent.TimeUnit.MINUTES;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class HaltTest {
    private final Process stuck = new ProcessBuilder("cat").start();

    HaltTest() throws IOException {}

    @AfterEach
    void stop() {
        stuck.destroyForcibly();
    }

    @Test
    void theWatchdogKillsAProcessThatDoesNotEnd() throws Exception {
        Process watchdog = Halt.startWatchdog(stuck.pid(), 0);

        assertThat(stuck.onExit().get(1, MINUTES).exitValue()).isEqualTo(128 + 9);
        watchdog.getOutputStream().close();
    }

    @Test
    void theWatchdogKillsNothingOnceItsInputHasEnded() throws Exception {
        Process watchdog = Halt.startWatchdog(stuck.pid(), 30);

        watchdog.getOutputStream().close();

        assertThat(watchdog.onExit().get(1, MINUTES).exitValue())
                .as("the result of stopping its timer")
                .isZero();
        assertThat(stuck.isAlive()).isTrue();
    }
}
