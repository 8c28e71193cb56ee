package io.millrace.cli.access;

import io.millrace.cli.command.ClientCommand;
import io.millrace.cli.command.ExitCode;
import io.millrace.cli.command.Quantities;
import io.millrace.client.MillraceClient;
import io.millrace.client.admin.Access;
import java.io.IOException;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
        name = "create",
        header = "Create a token and print it. The token is shown only once.",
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
            description = "User that the token authenticates as. Default: the current user.")
    private String user = "";

    @Option(names = "--name", paramLabel = "TEXT", description = "Label that describes the token's purpose.")
    private String name = "";

    @Option(names = "--days", paramLabel = "DAYS", description = "Validity period in days. Default: ${DEFAULT-VALUE}.")
    private int days = 90;

    @Option(
            names = "--lifetime",
            paramLabel = "DURATION",
            converter = Quantities.Span.class,
            description = "Validity period as a duration, such as 15m. Overrides --days.")
    private @Nullable Duration lifetime;

    @Mixin
    private CurrentPassword current = new CurrentPassword();

    @Override
    protected void check() {
        rejectIf(days < 1, "--days must be at least 1");
    }

    @Override
    protected ExitCode run(MillraceClient client) throws IOException {
        Access.Identity caller = client.access().whoAmI();
        Password proof = current.read(terminal, caller);
        Duration validity = lifetime == null ? Duration.ofDays(days) : lifetime;
        Access.Login token =
                proof.authenticate(terminal, text -> client.access().createToken(user, name, validity, text));
        try {
            terminal.rawOut().closeToOthers();
        } catch (IOException e) {
            // The shell of another user has created the file, as with sudo.
            printError("warning: other users can read the file with the token. Run: chmod o= FILE");
        }
        print(token.token());
        printError("valid until " + token.expires());
        if (proof.isEmpty() && CurrentPassword.isNeeded(caller)) {
            printError("This token expires with your login session. For a longer-lived token, add"
                    + " --current-password-file or contact an administrator.");
        }
        return ExitCode.OK;
    }
}
