package io.millrace.cli.access;

import io.millrace.cli.command.CliException;
import io.millrace.cli.command.ExitCode;
import io.millrace.cli.command.Terminal;
import java.io.BufferedReader;
import java.io.Console;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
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
    String read(Terminal terminal, String user, boolean isNew) throws IOException {
        if (file != null) {
            return firstLine(Files.readString(file));
        }
        Console console = terminal.inIsTerminal() ? System.console() : null;
        if (console == null) {
            String line = new BufferedReader(new InputStreamReader(terminal.in(), StandardCharsets.UTF_8)).readLine();
            return line == null ? "" : line;
        }
        String password = ask(console, "Password for " + user + ": ");
        if (isNew && !ask(console, "Confirm password: ").equals(password)) {
            throw new CliException(ExitCode.USAGE, "the passwords do not match");
        }
        return password;
    }

    static String firstLine(String text) {
        return text.lines().findFirst().orElse("");
    }

    static String ask(Console console, String question) {
        char[] answer = console.readPassword("%s", question);
        return answer == null ? "" : new String(answer);
    }
}
