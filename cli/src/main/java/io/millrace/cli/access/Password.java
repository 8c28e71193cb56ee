package io.millrace.cli.access;

import io.millrace.cli.command.CliException;
import io.millrace.cli.command.ExitCode;
import io.millrace.cli.command.Terminal;
import io.millrace.client.MillraceException;
import io.millrace.error.ErrorCode;
import io.millrace.text.Utf8Text;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Function;

/**
 * A password as it was read. Earlier releases stored it with a byte order mark, or in the wrong encoding. Such a password
 * is still accepted, but can no longer be set.
 */
final class Password {
    private final String line;

    Password(String line) {
        this.line = line;
    }

    static Password firstLineOf(Path file) throws IOException {
        try (InputStream in = Files.newInputStream(file)) {
            return firstLineOf(in);
        }
    }

    static Password firstLineOf(InputStream in) throws IOException {
        String line = new BufferedReader(new InputStreamReader(in, StandardCharsets.UTF_8)).readLine();
        return new Password(line == null ? "" : line);
    }

    boolean isEmpty() {
        return line.isEmpty();
    }

    /** Returns the text to set as a user's password. */
    String asNew() {
        requireUtf8();
        return Utf8Text.withoutByteOrderMark(line);
    }

    /** Makes a call that checks this password, and returns its result. */
    <T> T authenticate(Terminal terminal, Function<String, T> call) {
        String text = Utf8Text.withoutByteOrderMark(line);
        try {
            return call.apply(text);
        } catch (MillraceException e) {
            if (e.code() != ErrorCode.UNAUTHENTICATED) {
                throw e;
            }
            if (text.equals(line)) {
                requireUtf8();
                throw e;
            }
        }
        T result = call.apply(line);
        terminal.err()
                .println("This password was stored with a byte order mark, so it cannot be typed."
                        + " 'millrace user password' stores a password without the mark.");
        return result;
    }

    private void requireUtf8() {
        if (!Utf8Text.isValid(line)) {
            throw new CliException(ExitCode.FAILURE, "the password is not UTF-8 text. Save it as UTF-8.");
        }
    }
}
