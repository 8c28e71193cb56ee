package io.millrace.cli.command;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;

/** Prompts for the confirmation of a deletion. */
public final class Confirmation {
    private Confirmation() {}

    /** Prints a prompt, and returns whether the user typed the expected text. */
    public static boolean isTyped(Terminal terminal, String prompt, String expected) throws IOException {
        terminal.err().print(prompt + ": ");
        terminal.err().flush();
        String answer = new BufferedReader(new InputStreamReader(terminal.in(), StandardCharsets.UTF_8)).readLine();
        return answer != null && answer.trim().equals(expected.trim());
    }

    /**
     * Refuses a deletion unless a user can both see a prompt and respond to it. The lack of a terminal is no consent.
     *
     * @param action completes "use --yes to"
     * @throws CliException with the exit code of an invalid command line
     */
    public static void requireTerminal(Terminal terminal, String action) {
        if (!terminal.inIsTerminal() || !terminal.errIsTerminal()) {
            throw new CliException(
                    ExitCode.USAGE, "cannot prompt for confirmation without a terminal; use --yes to " + action);
        }
    }
}
