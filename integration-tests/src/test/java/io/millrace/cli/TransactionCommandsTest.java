package io.millrace.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.client.ProducerRecord;
import io.millrace.client.TransactionAbortedException;
import io.millrace.testing.FullStage;
import io.millrace.testkit.MillraceExtension;
import io.millrace.testkit.Sandbox;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

@Timeout(120)
@ExtendWith(MillraceExtension.class)
@FullStage
class TransactionCommandsTest {
    private static FakeTerminal run(Sandbox millrace, int exitCode, String line) {
        FakeTerminal fake = new FakeTerminal();
        assertThat(Main.run(fake.plain(), (line + " --bootstrap " + millrace.bootstrap()).split(" ", -1)))
                .as(fake::err)
                .isEqualTo(exitCode);
        return fake;
    }

    @Test
    void findsAndAbortsABlockingTransaction(Sandbox millrace) {
        String name = millrace.topic("orders");
        run(millrace, 0, "queue create " + name + " --topic " + name);
        run(millrace, 6, "transaction describe " + name);
        assertThatThrownBy(() -> millrace.client()
                        .transactions(name, Duration.ofMinutes(10))
                        .run(tx -> {
                            tx.send(ProducerRecord.of(name, "open".getBytes(UTF_8)));
                            tx.flush();
                            assertThat(run(millrace, 0, "consume " + name + " --group " + name)
                                            .out())
                                    .isEmpty();
                            assertThat(run(millrace, 0, "consume --uncommitted " + name)
                                            .out())
                                    .isEqualTo("open\n");
                            assertThat(run(millrace, 0, "transaction list").out())
                                    .contains(name, "ongoing");
                            assertThat(run(millrace, 0, "transaction list -o json")
                                            .out())
                                    .contains(name, "ageMillis");
                            assertThat(run(millrace, 0, "transaction describe " + name)
                                            .out())
                                    .contains(name + "/0");
                            assertThat(run(millrace, 0, "topic describe -o json " + name)
                                            .out())
                                    .contains("\"logEnd\" : 1", "\"lastStableOffset\" : 0");
                            Map.of(
                                            "topic describe ",
                                            "last stable offset at 0",
                                            "group describe ",
                                            "transaction " + name,
                                            "queue explain ",
                                            "transaction " + name)
                                    .forEach((command, note) -> {
                                        FakeTerminal printed = run(millrace, 0, command + name);
                                        assertThat(printed.err()).contains(note);
                                        assertThat(printed.out())
                                                .doesNotContainIgnoringCase("transaction", "stable offset", "LSO");
                                    });
                            run(millrace, 0, "transaction abort " + name);
                        }))
                .isInstanceOf(TransactionAbortedException.class);
        assertThat(run(millrace, 0, "consume --uncommitted " + name).out()).isEqualTo("open\n");
        run(millrace, 5, "transaction abort " + name);
    }
}
