package io.millrace.cli.access;

import io.millrace.cli.command.ExitCode;
import io.millrace.cli.command.ListingCommand;
import io.millrace.client.MillraceClient;
import io.millrace.client.admin.Access;
import picocli.CommandLine.Command;

@Command(
        name = "whoami",
        header = "Show the current user.",
        footer = {"", "Examples:", "  millrace whoami"})
public final class WhoAmICommand extends ListingCommand {
    @Override
    protected ExitCode run(MillraceClient client) {
        Access.Identity identity = client.access().whoAmI();
        if (isForScripts()) {
            printValue(identity);
        } else if (identity.name().isEmpty()) {
            print(
                    identity.isSecured()
                            ? "not logged in; log in with 'millrace login'"
                            : "not logged in; the cluster does not require authentication");
        } else {
            print(identity.name()
                    + (identity.isAdministrator() ? ", administrator" : "")
                    + (identity.namespace().equals("default") ? "" : ", namespace " + identity.namespace())
                    + (identity.roles().isEmpty() ? "" : ", roles: " + String.join(", ", identity.roles())));
        }
        return ExitCode.OK;
    }
}
