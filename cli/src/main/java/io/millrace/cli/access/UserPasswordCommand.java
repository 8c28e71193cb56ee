package io.millrace.cli.access;

import io.millrace.cli.command.ClientCommand;
import io.millrace.cli.command.ExitCode;
import io.millrace.client.MillraceClient;
import java.io.IOException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

@Command(
        name = "password",
        header = "Set a user's password and end the user's login sessions.",
        footer = {"", "Examples:", "  millrace user password ann"})
final class UserPasswordCommand extends ClientCommand {
    @Parameters(paramLabel = "NAME", description = "User name.")
    private String name = "";

    @Mixin
    private PasswordOptions password = new PasswordOptions();

    @Mixin
    private CurrentPassword current = new CurrentPassword();

    @Override
    protected ExitCode run(MillraceClient client) throws IOException {
        Password proof = current.read(terminal, client.access().whoAmI());
        String changed = password.read(terminal, name, true).asNew();
        var _ = proof.authenticate(terminal, text -> {
            client.access().changePassword(name, changed, text);
            return true;
        });
        print("changed the password of " + name);
        return ExitCode.OK;
    }
}
