package io.millrace.cli.access;

import io.millrace.cli.command.ClientCommand;
import io.millrace.cli.command.ExitCode;
import io.millrace.cli.command.Quantities;
import io.millrace.client.Access;
import io.millrace.client.MillraceClient;
import java.io.IOException;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
        name = "create",
        header = "Create a token, and print it. It cannot be shown again.",
        footer = {
            "",
            "Examples:",
            "  millrace token create --user ci --days 90 > ci.token",
            "  millrace token create --lifetime 15m > job.token"
        })
final class TokenCreateCommand extends ClientCommand {
    @Option(
            names = {"-u", "--user"},
            paramLabel = "NAME",
            defaultValue = "",
            description = "The user whose rights the token gives. Default: your own.")
    private String user = "";

    @Option(names = "--name", paramLabel = "TEXT", defaultValue = "", description = "What it is for.")
    private String name = "";

    @Option(
            names = "--days",
            paramLabel = "DAYS",
            defaultValue = "90",
            description = "How long it is valid. Default: ${DEFAULT-VALUE}.")
    private int days;

    @Option(
            names = "--lifetime",
            paramLabel = "DURATION",
            converter = Quantities.Span.class,
            description = "The same for less than a day, such as 15m.")
    private @Nullable Duration lifetime;

    @Mixin
    private CurrentPassword current = new CurrentPassword();

    @Override
    protected void check() {
        if (days < 1) {
            throw usage("--days must be at least 1");
        }
    }

    @Override
    protected ExitCode run(MillraceClient client) throws IOException {
        Access.Identity caller = client.access().whoAmI();
        String proof = current.read(terminal, caller);
        Access.Login token =
                client.access().createToken(user, name, lifetime == null ? Duration.ofDays(days) : lifetime, proof);
        terminal.out().println(token.token());
        terminal.err().println("valid until " + token.expires());
        if (proof.isEmpty() && CurrentPassword.isNeeded(caller)) {
            terminal.err()
                    .println(
                            "The token ends with your login. For one that does not, add --current-password-file, or ask"
                                    + " an administrator.");
        }
        return ExitCode.OK;
    }
}
