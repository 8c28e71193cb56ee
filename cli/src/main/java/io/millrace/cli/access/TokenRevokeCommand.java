package io.millrace.cli.access;

import io.millrace.cli.command.ClientCommand;
import io.millrace.cli.command.ExitCode;
import io.millrace.client.MillraceClient;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
        name = "revoke",
        header = "Revoke a token or a login session.",
        footer = {"", "Examples:", "  millrace token revoke 5f0c33d1a2b4e6f8"})
final class TokenRevokeCommand extends ClientCommand {
    @Parameters(paramLabel = "ID", description = "Token ID, as shown by 'millrace token list'.")
    private String id = "";

    @Override
    protected ExitCode run(MillraceClient client) {
        client.access().revokeToken(id);
        print("revoked token " + id);
        return ExitCode.OK;
    }
}
