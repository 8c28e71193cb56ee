package io.millrace.cli.mirror;

import io.millrace.cli.command.ClientCommand;
import io.millrace.cli.command.ExitCode;
import io.millrace.client.MillraceClient;
import io.millrace.client.admin.Link;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "alter",
        header = "Change the patterns or the source file of a link.",
        description =
                "A topic that is already mirrored remains so if it no longer matches. To stop its copy, promote or"
                        + " delete it.",
        footer = {
            "",
            "Examples:",
            "  millrace mirror alter old --topics 'orders-*,payments'",
            "  millrace mirror alter old --no-groups"
        })
final class MirrorAlterCommand extends ClientCommand {
    @Parameters(index = "0", paramLabel = "LINK", description = "Link name.")
    private String link = "";

    @Option(names = "--source", paramLabel = "SOURCE", description = "Another file for the same source cluster.")
    private @Nullable String source;

    @Option(names = "--topics", split = ",", paramLabel = "PATTERN", description = "Replace the patterns for topics.")
    private @Nullable List<String> topics;

    @Option(names = "--groups", split = ",", paramLabel = "PATTERN", description = "Replace the patterns for groups.")
    private @Nullable List<String> groups;

    @Option(names = "--no-groups", description = "Stop copying group offsets.")
    private boolean hasNoGroups;

    @Override
    protected void check() {
        rejectIf(hasNoGroups && groups != null, "--groups cannot be combined with --no-groups");
        rejectIf(
                source == null && topics == null && groups == null && !hasNoGroups,
                "nothing to change: specify --source, --topics, --groups or --no-groups");
    }

    @Override
    protected ExitCode run(MillraceClient client) {
        Link changed = client.admin().mirrors().alter(link, source, topics, hasNoGroups ? List.of() : groups);
        print("link " + link + " copies " + MirrorReport.selection(changed) + " from " + changed.source());
        return ExitCode.OK;
    }
}
