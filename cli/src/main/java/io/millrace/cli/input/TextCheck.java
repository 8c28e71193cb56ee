package io.millrace.cli.input;

import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;

/** Checks whether bytes are text. */
public final class TextCheck {
    /** The second remedy for a data file that is not UTF-8. */
    public static final String ENCODING_HINT =
            "Or use --encoding to specify its encoding, such as windows-1252 or utf-16le.";

    private TextCheck() {}

    /** Returns false if the JVM has replaced bytes of an argument, because they were not UTF-8. */
    public static boolean isIntact(String argument) {
        return !argument.contains("\uFFFD");
    }

    public static boolean isUtf8(byte[] buffer, int start, int length) {
        int at = start;
        while (at < start + length && buffer[at] >= 0) {
            at++;
        }
        if (at == start + length) {
            return true;
        }
        try {
            var unused = StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(buffer, start, length));
            return true;
        } catch (CharacterCodingException e) {
            return false;
        }
    }
}
