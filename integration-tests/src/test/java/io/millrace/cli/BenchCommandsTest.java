package io.millrace.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.cli.command.ExitCode;
import io.millrace.client.MillraceClient;
import io.millrace.testing.FullStage;
import io.millrace.testkit.MillraceExtension;
import io.millrace.testkit.Sandbox;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

@Timeout(60)
@ExtendWith(MillraceExtension.class)
@FullStage
class BenchCommandsTest {
    private final FakeTerminal fake = new FakeTerminal();

    private int run(Sandbox millrace, String... args) {
        List<String> all = new ArrayList<>(List.of("bench"));
        all.addAll(List.of(args));
        all.addAll(List.of("--bootstrap", millrace.bootstrap()));
        if (!all.contains("--seconds")) {
            all.addAll(List.of("--seconds", "0.5"));
        }
        return Main.run(fake.at(System::nanoTime), all.toArray(String[]::new));
    }

    @Test
    void measuresAppendsInATopicOfItsOwn(Sandbox millrace) {
        assertThat(run(millrace, "produce", "--partitions", "2", "--clients", "2", "--warm-up", "0"))
                .as(fake.err())
                .isZero();
        assertThat(fake.out())
                .containsPattern("topic +bench-[0-9a-f]{8} \\(2 partitions, replication 1, temporary\\)")
                .containsPattern("records +[1-9][0-9,]* stored in ")
                .contains("until a record is acknowledged: p50 ");
        MillraceClient client = millrace.client();
        assertThat(client.admin().listTopics()).noneMatch(each -> each.name().startsWith("bench-"));
    }

    @Test
    void readsWhatWasAppendedBefore(Sandbox millrace) {
        String topic = millrace.topic("load", 2);
        assertThat(run(millrace, "produce", "--topic", topic, "--rate", "2000", "--warm-up", "0"))
                .as(fake.err())
                .isZero();
        fake.out.reset();
        assertThat(run(millrace, "consume", topic, "--warm-up", "0", "-o", "json"))
                .as(fake.err())
                .isZero();
        assertThat(fake.out()).containsPattern("\"records\" : [1-9]").contains("\"latency\" : null");
    }

    @Test
    void measuresTheWayFromSenderToReader(Sandbox millrace) {
        // The count starts again after a warm-up, so the measurement must outlast a stall of the broker.
        assertThat(run(millrace, "latency", "--rate", "500", "--warm-up", "0.2", "--seconds", "4"))
                .as(fake.err())
                .isZero();
        assertThat(fake.out())
                .containsPattern("records +[1-9][0-9,]* read in ")
                .contains("from producer to consumer")
                .containsPattern("up to \\S+ m?s █+ ");
    }

    @Test
    void refusesWhatMakesNoSense(Sandbox millrace) {
        assertThat(run(millrace, "produce", "--record-bytes", "7")).isEqualTo(ExitCode.USAGE.number());
        assertThat(fake.err()).contains("--record-bytes must be between 8 and 4000000, not 7");
        assertThat(run(millrace, "consume", "nowhere")).isEqualTo(ExitCode.NOT_FOUND.number());
    }
}
