package io.millrace.cli.access;

import io.millrace.cli.command.ClientCommand;
import io.millrace.cli.command.ExitCode;
import io.millrace.client.MillraceClient;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
        name = "delete",
        header = "Delete a user, its tokens and its allow rules.",
        footer = {"", "Examples:", "  millrace user delete bob"})
final class UserDeleteCommand extends ClientCommand {
    @Parameters(paramLabel = "NAME", description = "User name.")
    private String name = "";

    @Override
    protected ExitCode run(MillraceClient client) {
        client.access().deleteUser(name);
        print("deleted user " + name);
        return ExitCode.OK;
    }
}
