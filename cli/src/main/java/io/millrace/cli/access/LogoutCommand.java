package io.millrace.cli.access;

import io.millrace.cli.command.ClientCommand;
import io.millrace.cli.command.ExitCode;
import io.millrace.client.InvalidRequestException;
import io.millrace.client.MillraceClient;
import java.io.IOException;
import picocli.CommandLine.Command;

@Command(
        name = "logout",
        header = "End the current login session.",
        footer = {"", "Examples:", "  millrace logout"})
public final class LogoutCommand extends ClientCommand {
    @Override
    protected ExitCode run(MillraceClient client) throws IOException {
        try {
            client.access().logout();
        } catch (InvalidRequestException e) {
            printError("the session has already ended");
        }
        if (!connection.namesLogin(terminal)) {
            LoginCommand.file(terminal).set(connection.target(terminal).bootstrap(), null);
        }
        return ExitCode.OK;
    }
}
