package io.millrace.cli.record;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.cli.FakeTerminal;
import io.millrace.cli.Main;
import io.millrace.client.Producer;
import io.millrace.client.ProducerRecord;
import io.millrace.testing.FullStage;
import io.millrace.testkit.MillraceExtension;
import io.millrace.testkit.Sandbox;
import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

/** Runs the commands that find, decode and erase records against a broker. */
@Timeout(120)
@ExtendWith(MillraceExtension.class)
@FullStage
final class SearchCommandsTest {
    private Sandbox millrace;
    private String topic;

    @BeforeEach
    void createTopic(Sandbox sandbox) {
        millrace = sandbox;
        topic = sandbox.topic("orders", 1);
    }

    private void send(byte[] key, String... values) {
        try (Producer producer = millrace.client().newProducer()) {
            for (String value : values) {
                producer.send(ProducerRecord.of(topic, key, value.getBytes(UTF_8)))
                        .join();
            }
        }
    }

    private FakeTerminal run(int exitCode, String words, String... more) {
        FakeTerminal fake = new FakeTerminal();
        String line = words.replace("TOPIC", topic + " --bootstrap " + millrace.bootstrap());
        assertThat(Main.run(
                        fake.plain(),
                        Stream.concat(Stream.of(line.split(" ")), Stream.of(more))
                                .toArray(String[]::new)))
                .as(fake.err())
                .isEqualTo(exitCode);
        return fake;
    }

    @Test
    void ignoresSpacesAroundTheEqualsSignAndReportsSkippedRecords() {
        send(new byte[1], "{\"to\":\"SFO\"}", "{\"to\":\" SFO\"}", "SFO");
        FakeTerminal spaced = run(0, "search TOPIC -f value --field", "to = SFO");
        assertThat(spaced.out()).isEqualTo("{\"to\":\"SFO\"}\n");
        assertThat(spaced.err()).contains("skipped 1 record that could not be parsed");
        assertThat(run(0, "search TOPIC -f value --field", "to= SFO").out()).isEqualTo("{\"to\":\" SFO\"}\n");
    }

    @Test
    void findsBinaryKeys() {
        send(ByteBuffer.allocate(8).putLong(255).array(), "old", "new");

        for (String key : List.of("long -k 255", "hex -k 0x00000000000000Ff", "base64 -k AAAAAAAAAP8=")) {
            assertThat(run(0, "search TOPIC -f value --newest-first --key-format " + key)
                            .out())
                    .isEqualTo("new\nold\n");
        }
    }

    @Test
    void erasesABinaryKey() {
        send(ByteBuffer.allocate(4).putInt(-2).array(), "int");
        assertThat(run(2, "topic erase TOPIC --key=Zo\ufffd --yes").err()).contains("nothing was erased");
        assertThat(run(0, "topic erase TOPIC --key=-2 --yes").err()).contains("--key-format");
        assertThat(run(0, "topic erase TOPIC --key=-2 --key-format int --yes").out())
                .contains("erased 1 record ");
        assertThat(run(0, "topic erase TOPIC --key=-2 --yes").err()).contains("may already have been erased");
    }

    @Test
    void decodesOutputForScriptsOnlyOnRequest() {
        String json = "\0\0\7\0\0{\"a\":1}";
        String unknown = "\0\0\7\0\0\2";
        send(new byte[] {'k'}, json, unknown);
        for (String command : List.of("consume TOPIC", "search TOPIC -o value", "tail TOPIC -o value --max 2")) {
            assertThat(run(0, command + " --back 1h").out().lines()).containsExactly(json, unknown);
            FakeTerminal decoded = run(0, command + " --since=-1h --decode");
            assertThat(decoded.out().lines()).containsExactly("{\"a\":1}", unknown);
            assertThat(decoded.err()).contains("the value at offset 1", "not found");
        }
        assertThat(run(0, "tail TOPIC --from start --max 2").out())
                .contains(" k {\"a\":1}\n", "\\x02 (Schema 458752 not found");
    }

    @Test
    void warnsOfOnlyTheFirstTenValuesThatAreNotDecoded() {
        send(new byte[] {'k'}, Collections.nCopies(12, "\0\0\7\0\0\2").toArray(String[]::new));

        FakeTerminal decoded = run(0, "consume TOPIC --from start --decode");

        assertThat(decoded.out()).hasLineCount(12);
        assertThat(decoded.err())
                .contains("at offset 9 ")
                .doesNotContain("at offset 10 ")
                .containsOnlyOnce("without a warning");
    }

    @Test
    void grepMatchesStoredAndDecodedDataButNotTheReasonOfAFailure() {
        send(new byte[] {'k'}, "\0\0\7\0\0\2", "\0\0\7\0\0[1, 2]", "\0\0\7\0\0[3, 4]", "not found");
        assertThat(run(0, "tail TOPIC --from start --max 2 --grep", "not found|1, 2|3,4")
                        .out()
                        .lines())
                .map(line -> line.substring(line.indexOf(" k ")))
                .containsExactly(" k [1,2]", " k [3,4]");
    }

    @Test
    void refusesInvalidOptions() {
        assertThat(run(2, "search TOPIC --key abc --key-format hex").err()).contains("even number");
        assertThat(run(2, "topic erase TOPIC --key 3000000000 --key-format int --yes")
                        .err())
                .contains("32-bit");
        assertThat(run(2, "search TOPIC --state dead").err()).contains("requires --queue");
        assertThat(run(2, "search TOPIC --queue jobs").err()).contains("not both");
    }
}
