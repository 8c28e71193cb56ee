package io.millrace.it.deploy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.testing.Deployment;
import io.millrace.testing.Nightly;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks that the lab leaves this machine alone, and that its shell reports failures. */
@Nightly
@Deployment
final class LabIT {
    @TempDir
    Path directory;

    @Test
    void aBoxHasNoRouteOutAndCannotChangeTheMachine() {
        try (Shell box = Lab.box(directory)) {
            assertThat(box.run("ip -brief link show up").lines())
                    .singleElement()
                    .asString()
                    .startsWith("lo ");
            for (String setting : List.of("vm/overcommit_memory", "kernel/panic", "kernel/panic_on_oops")) {
                assertThat(box.run("stat --file-system --format %T /proc/sys/" + setting))
                        .as(setting)
                        .isEqualTo("tmpfs");
            }
            for (String path : List.of("/proc/sys/vm/swappiness", "/sys/kernel", "$LAB", "$CHECKOUT")) {
                assertThat(box.run("findmnt --noheadings --output OPTIONS --target \"" + path + "\""))
                        .as(path)
                        .startsWith("ro,");
            }
        }
    }

    @Test
    void anEngineStartsOnlyIfTheBoxAllowsIt() {
        try (Shell box = Lab.box(directory)) {
            assertThat(box.run("! LAB_ISOLATION= start-api-server 2>&1")).contains("would change this machine");
            assertThat(box.run("! LAB_ISOLATION=network start-docker 2>&1")).contains("would change this machine");
        }
    }

    @Test
    void closingABoxEndsItsProcesses() {
        try (Shell host = Lab.host(directory)) {
            try (Shell box = Lab.box(directory)) {
                box.run("exec 9>lock; flock 9; sleep 600 &");
                assertThat(host.attempt("flock --nonblock lock true").exitCode())
                        .isOne();
            }
            host.run("flock --nonblock lock true");
        }
    }

    @Test
    void aScriptFailsAtItsFirstErrorOrItsDeadline() {
        try (Shell shell = Lab.host(directory)) {
            assertThat(shell.attempt("echo a; echo b >&2; false | cat; echo c"))
                    .isEqualTo(new Shell.Result(1, "a\n", "b\n"));
            assertThatThrownBy(() -> shell.attempt("sleep 600", Duration.ofSeconds(1)))
                    .hasMessageContaining("did not end");
        }
    }
}
