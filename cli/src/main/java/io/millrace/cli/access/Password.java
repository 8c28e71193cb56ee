package io.millrace.cli.access;

import io.millrace.cli.command.CliException;
import io.millrace.cli.command.ExitCode;
import io.millrace.cli.command.Terminal;
import io.millrace.cli.input.InputFile;
import io.millrace.cli.input.TextCheck;
import io.millrace.client.MillraceException;
import io.millrace.error.ErrorCode;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Function;

/**
 * A password as it was read. Earlier releases stored it with the byte order mark of its file. Such a password is still
 * accepted, but can no longer be set.
 */
final class Password {
    private final String line;
    private final boolean hadMark;

    Password(String line) {
        this(line, false);
    }

    private Password(String line, boolean hadMark) {
        this.line = line;
        this.hadMark = hadMark;
    }

    static Password firstLineOf(Path file) throws IOException {
        try (InputStream in = Files.newInputStream(file)) {
            return firstLineOf(file.toString(), in);
        }
    }

    /** Does not wait for the end of the input. */
    static Password firstLineOf(String name, InputStream in) throws IOException {
        InputFile input = InputFile.of(name, in, null);
        try {
            String line =
                    new BufferedReader(new InputStreamReader(input.checkedText(), StandardCharsets.UTF_8)).readLine();
            return new Password(line == null ? "" : line, input.hasByteOrderMark());
        } catch (CharacterCodingException e) {
            throw input.undecodable(0);
        }
    }

    boolean isEmpty() {
        return line.isEmpty();
    }

    /** Returns the text to set as a user's password. */
    String asNew() {
        if (!TextCheck.isIntact(line)) {
            throw new CliException(ExitCode.FAILURE, "the password is not UTF-8 text. Use UTF-8 in the terminal.");
        }
        return line;
    }

    /** Makes a call that checks this password, and returns its result. */
    <T> T authenticate(Terminal terminal, Function<String, T> call) {
        try {
            return call.apply(line);
        } catch (MillraceException e) {
            if (e.code() != ErrorCode.UNAUTHENTICATED || !hadMark) {
                throw e;
            }
        }
        T result = call.apply("\uFEFF" + line);
        terminal.err()
                .println("This password was stored with a byte order mark, so it cannot be typed."
                        + " 'millrace user password' stores a password without the mark.");
        return result;
    }
}
