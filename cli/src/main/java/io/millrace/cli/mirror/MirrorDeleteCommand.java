package io.millrace.cli.mirror;

import io.millrace.cli.command.ClientCommand;
import io.millrace.cli.command.ExitCode;
import io.millrace.client.MillraceClient;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
        name = "delete",
        header = "Delete a link, and keep its topics.",
        description =
                "Promote or delete its topics first. Afterwards, late writes to the source are no longer reported.",
        footer = {"", "Examples:", "  millrace mirror delete old"})
final class MirrorDeleteCommand extends ClientCommand {
    @Parameters(index = "0", paramLabel = "LINK", description = "Link name.")
    private String link = "";

    @Override
    protected ExitCode run(MillraceClient client) {
        client.admin().mirrors().delete(link);
        print("deleted link " + link);
        return ExitCode.OK;
    }
}
