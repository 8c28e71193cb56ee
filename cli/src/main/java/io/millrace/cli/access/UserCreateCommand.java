package io.millrace.cli.access;

import io.millrace.cli.command.ClientCommand;
import io.millrace.cli.command.ExitCode;
import io.millrace.client.Access;
import io.millrace.client.MillraceClient;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "create",
        header = "Create a user.",
        description = "A password has at least 12 characters. Programs need none: 'millrace token create' makes a token"
                + " for them. The user belongs to the namespace of this command.",
        footer = {
            "",
            "Examples:",
            "  millrace user create ann --admin",
            "  millrace user create bob --role billing",
            "  millrace user create ci --no-password",
            "  millrace user create shop --namespace acme",
            "  millrace user create billing --method certificate"
        })
final class UserCreateCommand extends ClientCommand {
    @Parameters(paramLabel = "NAME", description = "Its name.")
    private String name = "";

    @Option(names = "--admin", description = "The user may do everything.")
    private boolean isAdministrator;

    @Option(names = "--role", paramLabel = "ROLE", description = "A role, for rules. May be repeated.")
    private List<String> roles = new ArrayList<>();

    @Option(names = "--no-password", description = "The user has tokens only.")
    private boolean isWithoutPassword;

    @Option(
            names = "--method",
            paramLabel = "METHOD",
            defaultValue = "password",
            description = "How the user logs in: password (or tokens), certificate, or oidc (tokens of an identity"
                    + " provider). Default: ${DEFAULT-VALUE}.")
    private Access.Method method = Access.Method.PASSWORD;

    @Mixin
    private PasswordOptions password = new PasswordOptions();

    @Override
    protected ExitCode run(MillraceClient client) throws IOException {
        boolean hasPassword = method == Access.Method.PASSWORD && !isWithoutPassword;
        client.access()
                .createUser(
                        name, method, hasPassword ? password.read(terminal, name, true) : null, roles, isAdministrator);
        terminal.out().println("created user " + name);
        return ExitCode.OK;
    }
}
