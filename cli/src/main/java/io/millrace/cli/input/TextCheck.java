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

    /**
     * Encodes a string of JSON. An escape may name an unpaired surrogate, which has no encoding: different strings would
     * become equal.
     */
    static byte[] utf8(String text, String name) throws BadLineException {
        for (int at = 0; at < text.length(); at++) {
            if (Character.isSurrogate(text.charAt(at))) {
                if (!StandardCharsets.UTF_8.newEncoder().canEncode(text)) {
                    throw new BadLineException(
                            "the " + name + " is not valid Unicode: it contains an unpaired surrogate");
                }
                break;
            }
        }
        return text.getBytes(StandardCharsets.UTF_8);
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
            var _ = StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(buffer, start, length));
            return true;
        } catch (CharacterCodingException e) {
            return false;
        }
    }
}
