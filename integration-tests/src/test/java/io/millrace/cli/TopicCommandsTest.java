package io.millrace.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.testing.FullStage;
import io.millrace.testkit.MillraceExtension;
import io.millrace.testkit.Sandbox;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

/** The commands for topics against a real broker. */
@Timeout(60)
@ExtendWith(MillraceExtension.class)
@FullStage
class TopicCommandsTest {
    /** Runs a command that succeeds, and returns its standard error. */
    private static String notes(Sandbox sandbox, String line) {
        FakeTerminal fake = new FakeTerminal();
        String[] args = (line + " --bootstrap " + sandbox.bootstrap()).split(" ", -1);
        assertThat(Main.run(fake.plain(), args)).as(fake.err()).isZero();
        return fake.err();
    }

    @Test
    void namesModuloWhereKafkasProducersWouldPlaceKeysDifferently(Sandbox sandbox) {
        String six = sandbox.name("six");
        String four = sandbox.name("four");
        assertThat(notes(sandbox, "topic create " + six + " -p 6 --validate-only"))
                .isEmpty();
        assertThat(notes(sandbox, "topic create " + six + " -p 6 --placement ranges"))
                .contains("--placement modulo");
        assertThat(notes(sandbox, "topic alter " + six + " --partitions 8")).contains("--placement modulo");
        assertThat(notes(sandbox, "topic create " + four + " -p 4 --placement ranges"))
                .isEmpty();
        assertThat(notes(sandbox, "topic alter " + four + " --partitions 8")).isEmpty();
    }
}
