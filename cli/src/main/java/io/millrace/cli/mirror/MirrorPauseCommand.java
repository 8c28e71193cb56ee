package io.millrace.cli.mirror;

import io.millrace.cli.command.ClientCommand;
import io.millrace.cli.command.ExitCode;
import io.millrace.client.MillraceClient;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
        name = "pause",
        header = "Pause a link.",
        description = "The topics can still be read. Records that the source deletes in the meantime are never copied.",
        footer = {"", "Examples:", "  millrace mirror pause old"})
final class MirrorPauseCommand extends ClientCommand {
    @Parameters(index = "0", paramLabel = "LINK", description = "Link name.")
    private String link = "";

    @Override
    protected ExitCode run(MillraceClient client) {
        client.admin().mirrors().pause(link);
        print("paused link " + link);
        return ExitCode.OK;
    }
}
