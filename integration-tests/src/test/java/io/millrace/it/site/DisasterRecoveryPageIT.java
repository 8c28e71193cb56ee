package io.millrace.it.site;

import static io.millrace.it.site.Site.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.QueueSettings;
import io.millrace.client.TopicDescription;
import io.millrace.client.admin.Access;
import io.millrace.client.admin.MirrorTopic.State;
import io.millrace.it.cluster.CliTool;
import io.millrace.testing.Nightly;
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
@Nightly
@Timeout(400)
class DisasterRecoveryPageIT {
    private static final Path PAGE = Path.of("../docs/operate/disaster-recovery.md");
    private static final Pattern COMMAND =
            Pattern.compile("(?:printf '(.*)' \\| )?millrace (.*) -b localhost:(7170|7270)");

    @TempDir
    Path home;

    @Test
    void aGroupContinuesAfterAFailoverAndAFailback() throws IOException {
        List<String> blocks = blocks(PAGE, "sh");
        assertThat(blocks).hasSize(7);
        try (LocalSite east = new LocalSite(home, "east");
                LocalSite west = new LocalSite(home, "west")) {
            drill(blocks, east, west);

            run(blocks.get(6), east, west);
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

    @Test
    void theDrillWorksBetweenSecuredSites() throws IOException {
        List<String> blocks = blocks(PAGE, "sh");
        try (LocalSite east = new LocalSite(home, "east", LocalSite.SECURED);
                LocalSite west = new LocalSite(home, "west", LocalSite.SECURED)) {
            admitLink(east, blocks.get(5));
            admitLink(west, blocks.get(5));
            drill(blocks, east, west);

            east.client().queues().create("jobs", "orders", true, QueueSettings.DEFAULT);
            assertThat(east.drain("jobs")).hasSize(4);
            east.write("orders", "five");
            west.awaitCopy(east, "orders");
            west.run("mirror", "verify", east.link());
            east.admin().setReadOnly("orders", true);
            west.promote(east, "orders");
            assertThat(west.drain("jobs")).containsExactly("five");
            assertThat(west.run("consume", "orders", "--group", "billing", "--max", "1"))
                    .containsExactly("five");
        }
    }

    /** A source also omits a group from its list during an election. */
    @Test
    void aGroupOrQueueThatTheSourceNoLongerListsBlocksAPromotion() throws IOException {
        List<String> blocks = blocks(PAGE, "sh");
        try (LocalSite east = new LocalSite(home, "east", LocalSite.SECURED);
                LocalSite west = new LocalSite(home, "west")) {
            admitLink(east, blocks.get(5));
            run(blocks.get(1), east, west);
            east.client().queues().create("jobs", "orders", true, QueueSettings.DEFAULT);
            west.awaitCopy(east, "orders");
            await().until(() -> west.mirrors().describe(east.link(), "orders").groups() == 1);
            await().until(() -> west.client().queues().list().size() == 1);

            List<Access.Rule> noGroup = deny(Access.Kind.GROUP, "billing", Access.Operation.DESCRIBE);
            east.client().access().addRules(noGroup);
            east.admin().setReadOnly("orders", true);
            awaitBlocker(west, east, "group billing cannot be read");

            List<Access.Rule> noQueue = deny(Access.Kind.QUEUE, "jobs", Access.Operation.READ);
            east.client().access().addRules(noQueue);
            east.client().access().removeRules(noGroup);
            awaitBlocker(west, east, "queue/jobs is not being copied: the link's user may no longer read it");
            assertThat(west.client().queues().list()).hasSize(1);

            east.client().access().removeRules(noQueue);
            west.promote(east, "orders");
            assertThat(west.drain("jobs")).containsExactlyInAnyOrder("one", "two", "three");
        }
    }

    private static List<Access.Rule> deny(Access.Kind kind, String name, Access.Operation operation) {
        return List.of(new Access.Rule(true, "user:mirror", "", kind, name, false, operation));
    }

    private static void awaitBlocker(Site site, Site source, String reason) {
        await().untilAsserted(() -> assertThat(
                        site.mirrors().promoteAll(source.link()).blockers())
                .anyMatch(blocker -> blocker.reason().contains(reason)));
    }

    /** Creates the user of the other site's link, and the source file that the page "Mirroring" shows. */
    private static void admitLink(LocalSite site, String commands) throws IOException {
        String password = "the password of " + site.name;
        commands.lines().forEach(line -> site.runWith(password + "\n", arguments(line.replace("millrace ", ""))));
        site.writeSourceFile(blocks(PAGE.resolveSibling("mirroring.md"), "properties")
                .get(0)
                .replace("/etc/millrace/mirror/ca.pem", site.authorities().toString())
                .replace("SECRET", password));
    }

    private static void drill(List<String> blocks, LocalSite east, LocalSite west) {
        assertThat(run(blocks.get(1), east, west).get(2).lines()).containsExactly("one", "two");
        String id = east.admin().describeTopic("orders").id();
        west.awaitCopy(east, "orders");
        // An offset that is copied before its records is limited to the log end until the next round.
        await().until(() -> west.mirrors().describe(east.link(), "orders").comparisons().stream()
                .anyMatch(one ->
                        one.group().equals("billing") && one.targetOffset().orElse(-1) == 2));

        east.close();
        List<CliTool.Run> failover = run(blocks.get(2), east, west);
        assertThat(failover.get(0).out()).contains("orders/0 is writable after a gap from 3.");
        assertThat(failover.get(1).lines()).containsExactly("three");

        east.start();
        run(blocks.get(3), east, west);
        east.awaitState(west.link(), "orders", State.MIRRORING);
        assertThat(run(blocks.get(4), east, west).get(2).lines()).containsExactly("four");
        assertThat(east.admin().describeTopic("orders").id()).isEqualTo(id);
    }

    private static List<String> blocks(Path page, String language) throws IOException {
        return Pattern.compile("```" + language + "\n(.*?)```", Pattern.DOTALL)
                .matcher(Files.readString(page))
                .results()
                .map(block -> block.group(1))
                .toList();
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

    private static List<CliTool.Run> run(String block, Site east, Site west) {
        return block.lines()
                .map(line -> {
                    Matcher command = COMMAND.matcher(line);
                    assertThat(command.matches()).as(line).isTrue();
                    Site site = command.group(3).equals("7170") ? east : west;
                    String input =
                            command.group(1) == null ? "" : command.group(1).replace("\\n", "\n");
                    return site.runWith(input, arguments(command.group(2)));
                })
                .toList();
    }

    private static String[] arguments(String line) {
        return line.replace("'", "").split(" ", -1);
    }
}
