package io.millrace.cli.mirror;

import io.millrace.cli.command.ExitCode;
import io.millrace.client.MillraceClient;
import io.millrace.client.admin.LinkDescription;
import io.millrace.client.admin.MirrorTopic;
import io.millrace.client.admin.Mirrors;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
        name = "describe",
        header = "Show how far each topic of a link is behind, and what blocks it.",
        description =
                "LAG is the number of offsets that are not copied yet. BEHIND is the time since the topic was last"
                        + " caught up; it grows while the source does not respond. A second table compares each topic"
                        + " and group with the source; its offsets are sums over the partitions. Requires the monitor permission.",
        footer = {
            "",
            "Examples:",
            "  millrace mirror describe old",
            "  millrace mirror describe old orders",
            "  millrace mirror describe old -o json | jq '[.topics[].lag] | add'"
        })
final class MirrorDescribeCommand extends ComparingCommand {
    @Parameters(index = "0", paramLabel = "LINK", description = "Link name.")
    private String link = "";

    @Parameters(index = "1", arity = "0..1", paramLabel = "TOPIC", description = "Show the partitions of this topic.")
    private @Nullable String topic;

    @Override
    protected ExitCode run(MillraceClient client) {
        Mirrors mirrors = client.admin().mirrors();
        if (topic == null) {
            show(mirrors.describe(link));
        } else {
            MirrorTopic mirror = mirrors.describe(link, topic);
            if (isForScripts()) {
                printValue(mirror);
            } else {
                showHeading(mirrors.describe(link));
                show(mirror);
                printSides(mirror.comparisons());
            }
        }
        return ExitCode.OK;
    }

    private void show(LinkDescription description) {
        if (isForScripts()) {
            printValue(description);
            return;
        }
        showHeading(description);
        print(MirrorReport.topics(description.topics()));
        for (MirrorTopic one : description.topics()) {
            MirrorReport.skippedSettings(one).forEach(this::print);
        }
        description.topics().stream()
                .filter(one -> one.state() != MirrorTopic.State.PENDING
                        && !one.problem().isEmpty())
                .findFirst()
                .ifPresent(one -> print("For the offsets of each partition, run 'millrace mirror describe " + link + " "
                        + one.name() + "'."));
        printSidesOf(description.topics());
        printWarnings(description.warnings());
    }

    private void showHeading(LinkDescription description) {
        MirrorReport.heading(description).forEach(this::print);
        print("");
    }

    private void show(MirrorTopic mirror) {
        print(MirrorReport.topics(List.of(mirror)));
        MirrorReport.skippedSettings(mirror).forEach(this::print);
        if (!mirror.partitions().isEmpty()) {
            print("");
            print(MirrorReport.partitions(mirror));
            MirrorReport.promotion(mirror).forEach(this::print);
        }
    }
}
