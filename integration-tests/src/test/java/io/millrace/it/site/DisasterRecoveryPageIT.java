package io.millrace.it.site;

import static io.millrace.it.site.Site.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.MirrorTopic.State;
import io.millrace.client.TopicDescription;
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

/** Runs the commands of the page "Disaster recovery and active-active", with other ports. */
@FullStage
@Timeout(400)
@SuppressWarnings("try")
class DisasterRecoveryPageIT {
    private static final Path PAGE = Path.of("../docs/operate/disaster-recovery.md");
    private static final Pattern BLOCK = Pattern.compile("```sh\n(.*?)```", Pattern.DOTALL);
    private static final Pattern COMMAND =
            Pattern.compile("(?:printf '(.*)' \\| )?millrace (.*) -b localhost:(7170|7270)");

    @TempDir
    Path home;

    @Test
    void aGroupContinuesAfterAFailoverAndAFailback() throws IOException {
        List<String> blocks = BLOCK.matcher(Files.readString(PAGE))
                .results()
                .map(block -> block.group(1))
                .toList();
        assertThat(blocks).hasSize(6);
        try (Site east = new Site(home, "east");
                Site west = new Site(home, "west")) {
            assertThat(run(blocks.get(1), east, west).get(2).lines()).containsExactly("one", "two");
            String id = east.admin().describeTopic("orders").id();
            west.awaitCopy(east, "orders");
            await().until(() -> west.mirrors().describe(east.link(), "orders").groups() == 1);

            east.close();
            List<CliTool.Run> failover = run(blocks.get(2), east, west);
            assertThat(failover.get(0).out()).contains("orders/0 is writable from 3.");
            assertThat(failover.get(1).lines()).containsExactly("three");

            east.start();
            run(blocks.get(3), east, west);
            east.awaitState(west.link(), "orders", State.MIRRORING);
            assertThat(run(blocks.get(4), east, west).get(2).lines()).containsExactly("four");
            assertThat(east.admin().describeTopic("orders").id()).isEqualTo(id);

            run(blocks.get(5), east, west);
            east.write("orders", "five");
            east.write("clicks", "from the east");
            west.write("clicks", "from the west");
            west.awaitCopy(east, "orders");
            assertThat(west.read("orders")).containsExactly("one", "two", "three", "four", "five");
            assertActiveActive(east, "west-clicks", "west.clicks", "from the west");
            assertActiveActive(west, "east-clicks", "east.clicks", "from the east");
            assertNoLoop(east, west);
            assertNoLoop(west, east);
        }
    }

    private static void assertActiveActive(Site site, String link, String copy, String value) {
        site.awaitState(link, copy, State.MIRRORING);
        await().untilAsserted(() -> assertThat(site.read(copy)).containsExactly(value));
    }

    /** Both copies exist, and match the patterns. A dry run shows at once what a link would do with them. */
    private static void assertNoLoop(Site site, Site other) {
        assertThat(site.run(
                        "mirror",
                        "create",
                        "x",
                        "--source",
                        other.name,
                        "--topics",
                        "*clicks",
                        "--prefix",
                        "x.",
                        "--dry-run"))
                .anyMatch(line -> line.contains("x.clicks"))
                .noneMatch(line -> line.contains(site.name + ".clicks"));
        assertThat(site.admin().listTopics())
                .extracting(TopicDescription::name)
                .containsExactlyInAnyOrder("orders", "clicks", other.name + ".clicks");
    }

    private List<CliTool.Run> run(String block, Site east, Site west) {
        return block.lines()
                .map(line -> {
                    Matcher command = COMMAND.matcher(line);
                    assertThat(command.matches()).as(line).isTrue();
                    Site site = command.group(3).equals("7170") ? east : west;
                    String input =
                            command.group(1) == null ? "" : command.group(1).replace("\\n", "\n");
                    String arguments = command.group(2).replace("'", "") + " -b " + site.address();
                    CliTool.Run run = CliTool.in(home, "").runWith(input, arguments.split(" ", -1));
                    assertThat(run.exitCode()).as("%s: %s", line, run.err()).isZero();
                    return run;
                })
                .toList();
    }
}
