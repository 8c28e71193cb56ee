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
        header = "Change a user's roles, namespace, administrator status or disabled status.",
        footer = {
            "",
            "Examples:",
            "  millrace user alter bob --add-role billing --remove-role sales",
            "  millrace user alter bob --admin=false",
            "  millrace user alter bob --disabled=true"
        })
final class UserAlterCommand extends ClientCommand {
    @Parameters(paramLabel = "NAME", description = "User name.")
    private String name = "";

    @Option(names = "--add-role", paramLabel = "ROLE", description = "Role to add. May be repeated.")
    private List<String> added = new ArrayList<>();

    @Option(names = "--remove-role", paramLabel = "ROLE", description = "Role to remove. May be repeated.")
    private List<String> removed = new ArrayList<>();

    @Option(
            names = "--admin",
            arity = "1",
            paramLabel = "true|false",
            description = "Grant or revoke administrator privileges.")
    private @Nullable Boolean isAdministrator;

    @Option(
            names = "--disabled",
            arity = "1",
            paramLabel = "true|false",
            description = "Disable or enable the user. A disabled user cannot log in, but keeps its tokens and ACL"
                    + " rules.")
    private @Nullable Boolean isDisabled;

    @Option(
            names = "--move-to",
            paramLabel = "NAMESPACE",
            description = "New default namespace for the user's clients. Existing ACL rules are not moved.")
    private @Nullable String namespace;

    @Override
    protected void check() {
        if (added.isEmpty()
                && removed.isEmpty()
                && isAdministrator == null
                && isDisabled == null
                && namespace == null) {
            throw usage("nothing to change: specify --add-role, --remove-role, --admin, --disabled or --move-to");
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
        print("changed user " + name);
        return ExitCode.OK;
    }
}
