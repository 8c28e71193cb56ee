package io.millrace.cli.access;

import io.millrace.cli.command.ExitCode;
import io.millrace.cli.command.ListingCommand;
import io.millrace.cli.output.Table;
import io.millrace.client.MillraceClient;
import io.millrace.client.admin.Access;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "list",
        header = "List tokens and login sessions. Secrets are not shown.",
        footer = {"", "Examples:", "  millrace token list", "  millrace token list --user '*'"})
final class TokenListCommand extends ListingCommand {
    @Option(
            names = {"-u", "--user"},
            paramLabel = "NAME",
            description = "User name, or * for all users. Default: the current user.")
    private String user = "";

    @Override
    protected ExitCode run(MillraceClient client) {
        List<Access.Token> tokens = client.access().tokens(user);
        if (isForScripts()) {
            printValue(tokens);
            return ExitCode.OK;
        }
        Table table = new Table("ID", "USER", "NAME", "CREATED", "EXPIRES");
        tokens.forEach(token -> table.row(token.id(), token.user(), token.name(), token.created(), token.expires()));
        print(table);
        return ExitCode.OK;
    }
}
