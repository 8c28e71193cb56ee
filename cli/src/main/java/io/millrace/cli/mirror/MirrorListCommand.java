package io.millrace.cli.mirror;

import io.millrace.cli.command.ExitCode;
import io.millrace.cli.command.ListingCommand;
import io.millrace.client.MillraceClient;
import io.millrace.client.admin.Link;
import java.util.List;
import picocli.CommandLine.Command;

@Command(
        name = "list",
        header = "List the links of all namespaces.",
        description = "Requires the monitor permission.",
        footer = {"", "Examples:", "  millrace mirror list", "  millrace mirror list -o json"})
final class MirrorListCommand extends ListingCommand {
    @Override
    protected ExitCode run(MillraceClient client) {
        List<Link> links = client.admin().mirrors().list();
        if (isForScripts()) {
            printValue(links);
        } else if (links.isEmpty()) {
            printError("no links; create one with 'millrace mirror create'");
        } else {
            print(MirrorReport.links(links));
        }
        return ExitCode.OK;
    }
}
