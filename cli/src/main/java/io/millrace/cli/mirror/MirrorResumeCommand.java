package io.millrace.cli.mirror;

import io.millrace.cli.command.ClientCommand;
import io.millrace.cli.command.ExitCode;
import io.millrace.client.MillraceClient;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
        name = "resume",
        header = "Continue copying after a pause.",
        description = "Each partition continues at its log end.",
        footer = {"", "Examples:", "  millrace mirror resume old"})
final class MirrorResumeCommand extends ClientCommand {
    @Parameters(index = "0", paramLabel = "LINK", description = "Link name.")
    private String link = "";

    @Override
    protected ExitCode run(MillraceClient client) {
        client.admin().mirrors().resume(link);
        print("resumed link " + link);
        return ExitCode.OK;
    }
}
