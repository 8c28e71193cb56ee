package io.millrace.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.management.DefinitionsScope;
import io.millrace.management.ExchangeMessage;
import io.millrace.testing.FullStage;
import io.millrace.testkit.MillraceExtension;
import io.millrace.testkit.Sandbox;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** The warnings and confirmations of an import, with a real broker. */
@Timeout(120)
@ExtendWith(MillraceExtension.class)
@FullStage
class DefinitionsCommandsTest {
    @TempDir
    Path directory;

    /** Imports a file, and returns the messages. With an answer, the command has a terminal. */
    private String run(Sandbox millrace, int exitCode, String json, String answer, String... options)
            throws IOException {
        Path file = Files.writeString(directory.resolve("file.json"), json.replace('\'', '"'));
        FakeTerminal fake = new FakeTerminal();
        String[] words = Stream.concat(
                        Stream.of("definitions", "import", file.toString(), "--bootstrap", millrace.bootstrap()),
                        Stream.of(options))
                .toArray(String[]::new);
        assertThat(Main.run(fake.with(answer, Map.of(), !answer.isEmpty()), words))
                .as(fake.err())
                .isEqualTo(exitCode);
        return fake.err();
    }

    private static String export(Sandbox millrace) {
        return millrace.client().definitions().exportJson(DefinitionsScope.CLUSTER);
    }

    @Test
    void aSkippedRouteFailsAnImportAndAStrictOneChangesNothing(Sandbox millrace) throws IOException {
        String name = millrace.name("kept");
        String json = "{'queues':[{'name':'" + name + "'},{'name':'log','type':'stream'}]}";

        assertThat(run(millrace, 5, json, "", "--strict")).contains("nothing was imported");
        assertThat(export(millrace)).doesNotContain(name);
        assertThat(run(millrace, 5, json, "")).contains("has skipped 1 queue");
        assertThat(export(millrace)).contains(name);
    }

    @Test
    void droppingMessagesAndMergingAreConfirmedOnATerminal(Sandbox millrace) throws IOException {
        String name = millrace.name("long");
        run(millrace, 0, "{'queues':[{'name':'" + name + "'}]}", "no", "--strict");
        for (int i = 0; i < 3; i++) {
            millrace.client().exchanges().publish(new ExchangeMessage("", name, new TreeMap<>(), new byte[1]));
        }
        String json = "{'policies':[{'name':'tight','pattern':'" + name + "','definition':{'max-length':1}}]}";

        assertThat(run(millrace, 1, json, "no")).contains("2 waiting messages");
        assertThat(run(millrace, 2, json, "")).contains("2 waiting messages", "use --yes");
        assertThat(export(millrace)).doesNotContain("tight");
        assertThat(run(millrace, 0, json, "", "--yes")).contains("2 waiting messages");
        assertThat(run(
                        millrace,
                        1,
                        "{'queues':[{'name':'a','vhost':'a'},{'name':'b','vhost':'b'}]}",
                        "no",
                        "--namespace",
                        "default"))
                .contains("merged");
    }

    @Test
    void aDryRunNamesAllThatWouldStopAStart(Sandbox millrace) throws IOException {
        String repeated = "{'queues':[{'name':'a'}],\n'queues':[{'name':'b'}]}";
        assertThat(run(millrace, 5, repeated, "", "--dry-run", "--strict"))
                .contains("would not start", "'queues'", "line 2");

        String json = """
                {'users':[{'name':'ann'}],
                 'queues':[{'name':'log','type':'stream'},{'name':'bad','arguments':{'x-max-length':-1}}],
                 'policies':[{'name':'ha','pattern':'^(?<id>[[:digit:]])','definition':{'ha-mode':'all'}},
                   {'name':'plugin','pattern':'^q','definition':{'cache-size':1}}]}""";
        assertThat(run(millrace, 5, json, "", "--dry-run").lines().filter(line -> line.contains("would not start")))
                .satisfiesExactly(
                        line -> assertThat(line).contains("queue 'log'", "line 2"),
                        line -> assertThat(line).contains("queue 'bad'", "x-max-length"),
                        line -> assertThat(line).contains("policy 'plugin'", "line 4"));
    }

    @Test
    void aPolicyIsNotImportedWithoutItsMisspeltDeadLetterExchange(Sandbox millrace) throws IOException {
        String name = millrace.name("expiring");
        String json =
                "{'queues':[{'name':'NAME'}],'policies':[{'name':'NAME','pattern':'NAME','definition':{'message-ttl':98765,'KEY':'failed'}}]}"
                        .replace("NAME", name);
        for (String key : List.of("dead_letter_exchange", "x-dead-letter-exchange", "dead-letter-exchagne")) {
            run(millrace, 5, json.replace("KEY", key), "");
            assertThat(export(millrace)).doesNotContain("98765");
        }
        run(millrace, 0, json.replace("KEY", "key-of-a-plugin"), "");
        assertThat(export(millrace)).contains("98765");

        // The stored policy does not change, so the import loses nothing.
        assertThat(run(millrace, 0, json.replace("KEY", "dead_letter_exchange"), ""))
                .contains("warning");
    }

    @Test
    void aMisspeltKeyFailsOnlyAPolicyThatRemovesMessages(Sandbox millrace) throws IOException {
        String json =
                ("{'policies':[{'name':'NAME-1','pattern':'NAME-1','definition':{'dead-letter-exchange':'NAME-kept'}},"
                                + "{'name':'NAME-2','pattern':'NAME-2','definition':{'KEY':'VALUE','dead_letter_exchange':'failed'}}]}")
                        .replace("NAME", millrace.name("policy"));
        run(millrace, 5, json.replace("'KEY':'VALUE'", "'max-length':87654"), "");
        assertThat(export(millrace)).contains("-kept").doesNotContain("87654");
        for (String harmless : List.of(
                "'overflow':'reject-publish'",
                "'overflow':'reject-publish','max-length':5",
                "'expires':9000000",
                "'delivery-limit':-1",
                "'message-ttl':5,'dead-letter-exchange':'failed','over_flow':'reject-publish','alternate_exchange':'a'")) {
            assertThat(run(millrace, 0, json.replace("'KEY':'VALUE'", harmless), ""))
                    .contains("warning");
        }
    }
}
