package io.millrace.cli.access;

import io.millrace.cli.command.ExitCode;
import io.millrace.cli.command.ListingCommand;
import io.millrace.cli.output.Table;
import io.millrace.client.MillraceClient;
import io.millrace.client.admin.Access;
import java.util.List;
import java.util.Locale;
import picocli.CommandLine.Command;

@Command(
        name = "list",
        header = "List users.",
        footer = {"", "Examples:", "  millrace user list", "  millrace user list -o json"})
final class UserListCommand extends ListingCommand {
    @Override
    protected ExitCode run(MillraceClient client) {
        List<Access.User> users = client.access().users();
        if (isForScripts()) {
            printValue(users);
            return ExitCode.OK;
        }
        Table table = new Table("USER", "METHOD", "ADMIN", "ROLES", "PASSWORD", ">TOKENS", "NAMESPACE");
        users.forEach(user -> table.row(
                user.name(),
                user.method().name().toLowerCase(Locale.ROOT) + (user.isDisabled() ? " (disabled)" : ""),
                user.isAdministrator() ? "yes" : "",
                String.join(", ", user.roles()),
                user.hasPassword() ? "yes" : "",
                user.tokens(),
                user.namespace()));
        print(table);
        return ExitCode.OK;
    }
}
