package io.millrace.it.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.fixture.TestBroker;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.it.cluster.CliTool;
import io.millrace.testing.FullStage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs the commands of the section "Try it" on the page "Back up and restore". */
@Timeout(240)
@FullStage
class BackupDrillTest {
    private static final Path PAGE = Path.of("../docs/operate/backup.md");
    private static final Pattern BLOCK = Pattern.compile("```sh\n(.*?)```", Pattern.DOTALL);
    private static final Pattern START = Pattern.compile("mkdir (\\w+)\nmillrace broker --data data --set (\\S+)\n");
    private static final Pattern COMMAND = Pattern.compile("(?:printf '(.*)' \\| )?millrace (.*)");

    @Test
    void aGroupContinuesAfterTheLossOfTheDataDirectory(@TempDir Path directory) throws IOException {
        String page = Files.readString(PAGE);
        String section = page.substring(page.indexOf("## Try it"), page.indexOf("## Enable backups"));
        List<String> blocks =
                BLOCK.matcher(section).results().map(block -> block.group(1)).toList();
        assertThat(blocks).hasSize(3);
        Matcher start = START.matcher(blocks.get(0));
        assertThat(start.matches()).as(blocks.get(0)).isTrue();
        Files.createDirectory(directory.resolve(start.group(1)));
        String setting = start.group(2).replace("$PWD", directory.toString());

        try (TestBroker broker = TestBroker.start(directory.resolve("lost"), setting)) {
            assertThat(run(blocks.get(1), broker, directory).get(2).lines()).containsExactly("one", "two");
        }
        try (TestBroker broker = TestBroker.start(directory.resolve("new"), setting)) {
            List<CliTool.Run> runs = run(blocks.get(2), broker, directory);

            assertThat(runs.get(0).out()).contains("1 topic, 1 partition, 3 records", "1 group");
            assertThat(runs.get(2).lines()).containsExactly("three");
        }
    }

    private static List<CliTool.Run> run(String block, TestBroker broker, Path home) {
        String address = "127.0.0.1:" + broker.broker.grpcPort();
        try (MillraceClient client = Millrace.connect(address)) {
            BackupSteps.awaitBackups(client);
        }
        CliTool cli = CliTool.in(home, address);
        return block.lines()
                .map(line -> {
                    Matcher command = COMMAND.matcher(line);
                    assertThat(command.matches()).as(line).isTrue();
                    String input =
                            command.group(1) == null ? "" : command.group(1).replace("\\n", "\n");
                    CliTool.Run run = cli.runWith(input, command.group(2).split(" ", -1));
                    assertThat(run.exitCode()).as("%s: %s", line, run.err()).isZero();
                    return run;
                })
                .toList();
    }
}
