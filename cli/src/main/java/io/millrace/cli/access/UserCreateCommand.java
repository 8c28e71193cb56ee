package io.millrace.cli.access;

import io.millrace.cli.command.ClientCommand;
import io.millrace.cli.command.ExitCode;
import io.millrace.client.MillraceClient;
import io.millrace.client.admin.Access;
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
        description = "Passwords must have at least 12 characters. Applications can use a token from 'millrace"
                + " token create' instead. The user is created in the current namespace.",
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
    @Parameters(paramLabel = "NAME", description = "User name.")
    private String name = "";

    @Option(names = "--admin", description = "Make the user an administrator, with all permissions.")
    private boolean isAdministrator;

    @Option(
            names = "--role",
            paramLabel = "ROLE",
            description = "Role to assign, for use in ACL rules. May be repeated.")
    private List<String> roles = new ArrayList<>();

    @Option(
            names = "--no-password",
            description = "Create the user without a password. It can authenticate only with tokens.")
    private boolean isWithoutPassword;

    @Option(
            names = "--method",
            paramLabel = "METHOD",
            defaultValue = "password",
            description = "Authentication method: password (or tokens), certificate, or oidc (tokens from an"
                    + " identity provider). Default: ${DEFAULT-VALUE}.")
    private Access.Method method = Access.Method.PASSWORD;

    @Mixin
    private PasswordOptions password = new PasswordOptions();

    @Override
    protected ExitCode run(MillraceClient client) throws IOException {
        boolean hasPassword = method == Access.Method.PASSWORD && !isWithoutPassword;
        client.access()
                .createUser(
                        name,
                        method,
                        hasPassword ? password.read(terminal, name, true).asNew() : null,
                        roles,
                        isAdministrator);
        print("created user " + name);
        return ExitCode.OK;
    }
}
