package io.millrace.cli.command;

import io.millrace.cli.input.InputFile;
import io.millrace.cli.input.UnreadableInputException;
import io.millrace.common.TextFiles;
import io.millrace.text.UndecodableTextException;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.CharacterCodingException;
import java.nio.file.Path;

/** Reads an input that is sent in one request. */
public final class WholeInput {
    private static final int MAX_BYTES = 16 << 20;

    private WholeInput() {}

    /** @param name of the input in messages */
    public static byte[] bytes(String name, InputStream in) throws IOException {
        byte[] bytes = in.readNBytes(MAX_BYTES + 1);
        if (bytes.length > MAX_BYTES) {
            throw new CliException(
                    ExitCode.REFUSED,
                    name + " is larger than " + (MAX_BYTES >> 20) + " MiB, the limit of this command");
        }
        return bytes;
    }

    /** Returns the text of a file, or of the standard input for {@code -}, in any form that {@link InputFile} detects. */
    public static String text(String file, Terminal terminal) throws IOException {
        String name = file.equals("-") ? "the standard input" : file;
        try (InputFile input =
                file.equals("-") ? InputFile.of(name, terminal.in(), null) : InputFile.open(Path.of(file))) {
            try {
                return TextFiles.decode(bytes(name, input.content()), name);
            } catch (CharacterCodingException e) {
                throw input.undecodable(0);
            }
        } catch (UndecodableTextException e) {
            throw new CliException(ExitCode.REFUSED, String.valueOf(e.getMessage()), e);
        } catch (EOFException e) {
            throw new IOException(name + " is corrupt: " + InputFile.TRUNCATED, e);
        } catch (UnreadableInputException e) {
            throw new CliException(ExitCode.REFUSED, name + ": " + e.getMessage(), e);
        }
    }
}
