package io.millrace.it.deploy;

import static io.millrace.it.deploy.Shell.quote;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.it.manual.ManualPage;
import io.millrace.testing.Deployment;
import io.millrace.testing.Exclusive;
import io.millrace.testing.Nightly;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the first two commands of the README as an ordinary user with an empty home, on a minimal Debian that has only
 * JDK 25, and with a locale that is not installed.
 */
@Nightly
@Deployment
@Exclusive
final class NewUserIT {
    private static final ManualPage README = ManualPage.of("../README.md");
    private static final Duration BUILD_DEADLINE = Duration.ofMinutes(30);

    @Test
    void aJdkIsEnough(@TempDir Path directory) {
        try (Shell shell = Lab.jdkOnly(directory)) {
            shell.run("""
                mkdir -p home/millrace
                cd "$CHECKOUT"
                git ls-files -z --cached --others --exclude-standard |
                    tar -c --ignore-failed-read --null -T - | tar -x -C "$WORK/home/millrace"
                """);
            assertThat(run(shell, "offline", "id -un; ls -A ~; type -p unzip curl wget git mvn python3 || true")
                            .lines())
                    .containsExactly("ada", "millrace");

            // The build needs the network, but the broker must not take the default ports of this machine.
            assertThat(run(shell, "online", "./millrace version")).startsWith("millrace ");
            assertThat(run(shell, "offline", README.block("Millrace", 1).strip() + """
                             >~/broker.log 2>&1 &
                            until grep -q 'broker is ready' ~/broker.log; do kill -0 $!; sleep 0.2; done
                            ./millrace topic create customers --partitions 1
                            echo '{"name": "Zo\u00eb"}' | ./millrace produce customers --key /name
                            ./millrace topic erase customers --key Zo\u00eb --yes
                            kill $!
                            """))
                    .contains("erased 1 record of topic customers");

            assertThat(run(shell, "online", README.block("Millrace", 2).strip() + " 2>&1 | tee ~/verify.log"))
                    .contains("BUILD SUCCESS")
                    .doesNotContain("[WARNING]", "No tests to run", "Tests run: 0,");
        }
    }

    private static String run(Shell shell, String network, String script) {
        return shell.run("new-user " + network + " " + quote(script), BUILD_DEADLINE);
    }
}
