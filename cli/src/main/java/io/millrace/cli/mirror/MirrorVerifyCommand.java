package io.millrace.cli.mirror;

import io.millrace.cli.command.CliException;
import io.millrace.cli.command.ExitCode;
import io.millrace.cli.command.ListingCommand;
import io.millrace.cli.output.Legible;
import io.millrace.client.MillraceClient;
import io.millrace.client.admin.MirrorTopic;
import io.millrace.client.admin.Mirrors;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
        name = "verify",
        header = "Compare mirrored topics with their source.",
        description = "Fetches all copied records from the source again. Waits if the source throttles the link.",
        footer = {
            "",
            "Examples:",
            "  millrace mirror verify old",
            "  millrace mirror verify old orders payments",
            "",
            "Exits with 1 if a topic differs."
        })
final class MirrorVerifyCommand extends ListingCommand {
    @Parameters(index = "0", paramLabel = "LINK", description = "Link name.")
    private String link = "";

    @Parameters(index = "1..*", paramLabel = "TOPIC", description = "Topics to compare. Default: all of the link.")
    private List<String> topics = new ArrayList<>();

    @Override
    protected ExitCode run(MillraceClient client) {
        Mirrors mirrors = client.admin().mirrors();
        Map<String, Mirrors.Comparison> results = new LinkedHashMap<>();
        for (String topic : topics.isEmpty() ? created(mirrors) : topics) {
            Mirrors.Comparison result = mirrors.verify(link, topic);
            results.put(topic, result);
            if (!isForScripts()) {
                MirrorReport.comparison(topic, result).forEach(this::print);
                terminal.out().flush();
            }
        }
        if (isForScripts()) {
            printValue(results);
        }
        if (results.isEmpty()) {
            throw new CliException(ExitCode.NOT_FOUND, "link " + link + " has no topics to compare");
        }
        if (results.values().stream().anyMatch(result -> !result.differences().isEmpty())) {
            throw new CliException(ExitCode.FAILURE, "the copy differs from the source");
        }
        return ExitCode.OK;
    }

    /** Returns the topics that the link has created, and warns of the others. */
    private List<String> created(Mirrors mirrors) {
        List<String> created = new ArrayList<>();
        for (MirrorTopic topic : mirrors.describe(link).topics()) {
            if (topic.state() == MirrorTopic.State.PENDING) {
                printError("topic " + Legible.text(topic.name())
                        + " is not compared, because the link has not created it; see 'millrace mirror describe " + link
                        + "'");
            } else {
                created.add(topic.name());
            }
        }
        return created;
    }
}
