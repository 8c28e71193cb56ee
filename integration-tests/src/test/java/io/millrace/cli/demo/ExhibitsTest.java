package io.millrace.cli.demo;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.cli.FakeTerminal;
import io.millrace.cli.Main;
import io.millrace.testing.FullStage;
import io.millrace.testkit.MillraceExtension;
import io.millrace.testkit.Sandbox;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

/** Inspects what {@code demo --keep} leaves, from the command line. */
@FullStage
@Timeout(180)
@ExtendWith(MillraceExtension.class)
final class ExhibitsTest {
    private String bootstrap = "";

    private String run(int exitCode, String line) {
        FakeTerminal fake = new FakeTerminal();
        assertThat(Main.run(fake.plain(), (line + " --bootstrap " + bootstrap).split(" ")))
                .as(fake.err())
                .isEqualTo(exitCode);
        return fake.out() + fake.err();
    }

    @Test
    void theCommandsShowAndChangeTheExhibits(Sandbox millrace) throws Exception {
        bootstrap = millrace.bootstrap();
        try {
            new Exhibits(
                            millrace.client(),
                            Flights.load(Path.of("..", "deploy", "demo", "flights-200k.ndjson.gz"))
                                    .events())
                    .create();
            assertThat(run(0, "group list --lag")).containsPattern("departure-board +delays +120 ");
            inspectQueue();
            search();
        } finally {
            millrace.client().groups().delete(Exhibits.GROUP, true);
            millrace.client().queues().deleteWithTopic(Exhibits.QUEUE, true);
        }
    }

    private void inspectQueue() {
        assertThat(run(0, "queue dead rebookings"))
                .containsPattern("14 .*No seats")
                .endsWith(": 20 dead messages\n");
        assertThat(run(0, "queue browse rebookings --delayed").lines())
                .filteredOn(line -> line.contains("due at"))
                .hasSize(20);
        assertThat(run(0, "queue browse rebookings --ready --max 1 --from 1:0 -o json"))
                .contains("\"partition\" : 1", "--from 1:");
        for (String command : List.of("queue redrive rebookings", "queue purge rebookings --dead")) {
            assertThat(run(0, command + " --dry-run --reason seats")).contains(": 14 dead");
            assertThat(run(0, command + " --dry-run --exact-reason seats")).contains(": 0 dead");
            assertThat(run(0, command + " --dry-run --range 0,1,2")).contains(": 20 dead");
        }
        assertThat(run(0, "queue dead rebookings --reason seats")).contains(": 0 dead");
        assertThat(run(0, "queue consumers rebookings").lines()).hasSize(1);
        assertThat(run(0, "search --queue rebookings --max 500")).contains("found 140 records");
        assertThat(run(0, "search --queue rebookings --state dead")).contains("found 20 records");
        assertThat(run(1, "queue return rebookings")).contains("0 dead messages returned, 100 skipped");
        assertThat(run(0, "queue dead rebookings --discard --dry-run")).contains("20 dead messages would be discarded");
        assertThat(run(0, "queue redrive rebookings --range 0,1:0-,2:0-999"))
                .contains("20 dead messages will be retried");
        assertThat(run(0, "queue alter rebookings --max-failures 3 --discard")).contains("is changed");
        assertThat(run(0, "queue alter rebookings --max-failures 3")).contains("is unchanged");
        assertThat(run(0, "queue alter rebookings --no-discard")).contains("is changed");
    }

    private void search() {
        String first = run(0, "search delays --field origin --max 300");
        assertThat(run(
                        0,
                        "search delays "
                                + first.substring(first.indexOf("--range")).strip()))
                .contains("found 20 records among 20");
        assertThat(run(4, "search delays --text absent --max-bytes 1")).contains("reached --max-bytes");
        run(0, "produce delays --tombstone gone -H by=test");
        run(6, "produce absent --tombstone gone");
        assertThat(run(0, "search delays --key gone -H by=test --format json"))
                .contains("\"value\":null", "found 1 record among 321");
    }
}
