package io.millrace.cli.access;

import io.millrace.cli.command.CliException;
import io.millrace.cli.command.ClientCommand;
import io.millrace.cli.command.ExitCode;
import io.millrace.cli.command.Terminal;
import io.millrace.cli.context.TokenFile;
import io.millrace.client.MillraceClient;
import io.millrace.client.admin.Access;
import java.io.IOException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
        name = "login",
        header = "Log in to a cluster.",
        description = "Subsequent commands use the session, which expires after 12 hours. Its token is stored"
                + " in millrace/tokens.properties in your configuration directory, and only you can read"
                + " that file.",
        footer = {
            "",
            "Examples:",
            "  millrace login --user ann",
            "  millrace login --user ann --context production",
            "  millrace login --user ci --password-file /run/secrets/ci"
        })
public final class LoginCommand extends ClientCommand {
    @Option(
            names = {"-u", "--user"},
            paramLabel = "NAME",
            required = true,
            description = "User name.")
    private String user = "";

    @Mixin
    private PasswordOptions password = new PasswordOptions();

    @Override
    protected ExitCode run(MillraceClient client) throws IOException {
        Access.Login login = password.read(terminal, user, false)
                .authenticate(terminal, text -> client.access().login(user, text));
        file(terminal).set(connection.target(terminal).bootstrap(), login.token());
        printError("logged in as " + user + " until " + login.expires());
        if (connection.namesLogin(terminal)) {
            printError(
                    "this session is not used by commands that specify a certificate or a token file, as this one did");
        }
        return ExitCode.OK;
    }

    static TokenFile file(Terminal terminal) {
        TokenFile file = TokenFile.of(terminal.environment());
        if (file == null) {
            throw new CliException(
                    ExitCode.FAILURE, "cannot locate the token file: neither HOME nor XDG_CONFIG_HOME is set");
        }
        return file;
    }
}
