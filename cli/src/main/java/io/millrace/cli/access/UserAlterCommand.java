package io.millrace.cli.access;

import io.millrace.cli.command.ClientCommand;
import io.millrace.cli.command.ExitCode;
import io.millrace.client.MillraceClient;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "alter",
        header = "Change the roles of a user, its namespace, or whether it is an administrator or disabled.",
        footer = {
            "",
            "Examples:",
            "  millrace user alter bob --add-role billing --remove-role sales",
            "  millrace user alter bob --admin=false",
            "  millrace user alter bob --disabled=true"
        })
final class UserAlterCommand extends ClientCommand {
    @Parameters(paramLabel = "NAME", description = "The user.")
    private String name = "";

    @Option(names = "--add-role", paramLabel = "ROLE", description = "May be repeated.")
    private List<String> added = new ArrayList<>();

    @Option(names = "--remove-role", paramLabel = "ROLE", description = "May be repeated.")
    private List<String> removed = new ArrayList<>();

    @Option(names = "--admin", arity = "1", paramLabel = "true|false", description = "Whether it may do everything.")
    private @Nullable Boolean isAdministrator;

    @Option(
            names = "--disabled",
            arity = "1",
            paramLabel = "true|false",
            description = "Whether its logins are refused. Its tokens and rules are kept.")
    private @Nullable Boolean isDisabled;

    @Option(
            names = "--move-to",
            paramLabel = "NAMESPACE",
            description = "The namespace of its clients that name none. Its rules stay where they are.")
    private @Nullable String namespace;

    @Override
    protected void check() {
        if (added.isEmpty()
                && removed.isEmpty()
                && isAdministrator == null
                && isDisabled == null
                && namespace == null) {
            throw usage("--add-role, --remove-role, --admin, --disabled or --move-to must follow");
        }
    }

    @Override
    protected ExitCode run(MillraceClient client) {
        if (!added.isEmpty() || !removed.isEmpty()) {
            client.access().changeRoles(name, added, removed);
        }
        if (isAdministrator != null) {
            client.access().setAdministrator(name, isAdministrator);
        }
        if (isDisabled != null) {
            client.access().setDisabled(name, isDisabled);
        }
        if (namespace != null) {
            client.access().setNamespace(name, namespace);
        }
        terminal.out().println("changed user " + name);
        return ExitCode.OK;
    }
}
