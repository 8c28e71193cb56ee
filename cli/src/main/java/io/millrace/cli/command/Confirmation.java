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

    /** Whether a user can both see a prompt and respond to it. */
    public static boolean isPossible(Terminal terminal) {
        return terminal.inIsTerminal() && terminal.errIsTerminal();
    }
}
