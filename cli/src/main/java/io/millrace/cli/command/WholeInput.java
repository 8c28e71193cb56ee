package io.millrace.cli.command;

import io.millrace.cli.input.InputFile;
import io.millrace.cli.input.UnreadableInputException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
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
            return StandardCharsets.UTF_8
                    .newDecoder()
                    .decode(ByteBuffer.wrap(bytes(name, input.content())))
                    .toString();
        } catch (CharacterCodingException e) {
            throw new CliException(
                    ExitCode.REFUSED, name + " is neither UTF-8 nor UTF-16 text; convert it to UTF-8", e);
        } catch (UnreadableInputException e) {
            throw new CliException(ExitCode.REFUSED, name + ": " + e.getMessage(), e);
        }
    }
}
