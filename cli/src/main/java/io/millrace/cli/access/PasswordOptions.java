package io.millrace.cli.access;

import io.millrace.cli.command.CliException;
import io.millrace.cli.command.ExitCode;
import io.millrace.cli.command.Terminal;
import java.io.Console;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Options for a password. None of them takes the password itself, because other users can see a command line. */
final class PasswordOptions {
    @Option(
            names = "--password-file",
            paramLabel = "FILE",
            description = "File whose first line is the password. By default, the command prompts for the password"
                    + " or reads it from the first line of standard input.")
    private @Nullable Path file;

    /** @param isNew whether to ask twice */
    Password read(Terminal terminal, String user, boolean isNew) throws IOException {
        if (file != null) {
            return Password.firstLineOf(file);
        }
        Console console = terminal.inIsTerminal() ? System.console() : null;
        if (console == null) {
            return Password.firstLineOf("the standard input", terminal.in());
        }
        String password = ask(console, "Password for " + user + ": ");
        if (isNew && !ask(console, "Confirm password: ").equals(password)) {
            throw new CliException(ExitCode.USAGE, "the passwords do not match");
        }
        return new Password(password);
    }

    static String ask(Console console, String question) {
        char[] answer = console.readPassword("%s", question);
        return answer == null ? "" : new String(answer);
    }
}
