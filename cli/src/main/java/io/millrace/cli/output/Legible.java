package io.millrace.cli.output;

import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** Escapes text for a terminal: characters that would control the terminal, or change the direction of the text. */
public final class Legible {
    private Legible() {}

    /**
     * Returns the text on one line; empty for null, as for a missing key or value. Bytes that are not UTF-8 become
     * {@code �}.
     */
    public static String text(byte @Nullable [] bytes) {
        return bytes == null ? "" : text(new String(bytes, StandardCharsets.UTF_8));
    }

    /** Returns the text on one line. */
    public static String text(String text) {
        return escaped(text, false);
    }

    /** As {@link #text(byte[])}, but escapes the bytes that are not UTF-8. */
    public static String bytes(byte[] bytes) {
        CharsetDecoder decoder = StandardCharsets.UTF_8.newDecoder();
        ByteBuffer in = ByteBuffer.wrap(bytes);
        CharBuffer valid = CharBuffer.allocate(bytes.length);
        StringBuilder all = new StringBuilder();
        while (in.hasRemaining()) {
            boolean isInvalid = decoder.decode(in, valid.clear(), true).isError();
            all.append(valid.flip());
            if (isInvalid) {
                all.append("\\x").append(HexFormat.of().toHexDigits(in.get()));
            }
        }
        return text(all.toString());
    }

    /** Returns the text with its line ends and tabs. */
    public static String lines(String text) {
        return escaped(text, true);
    }

    private static String escaped(String text, boolean keepsLines) {
        if (text.chars().noneMatch(each -> isControl((char) each))) {
            return text;
        }
        StringBuilder escaped = new StringBuilder(text.length() + 16);
        for (int i = 0; i < text.length(); i++) {
            char each = text.charAt(i);
            if (!isControl(each) || (keepsLines && (each == '\n' || each == '\t'))) {
                escaped.append(each);
            } else {
                escaped.append(
                        switch (each) {
                            case '\n' -> "\\n";
                            case '\r' -> "\\r";
                            case '\t' -> "\\t";
                            default -> String.format(Locale.ROOT, each < 0x100 ? "\\x%02x" : "\\u%04x", (int) each);
                        });
            }
        }
        return escaped.toString();
    }

    private static boolean isControl(char each) {
        return Character.isISOControl(each) || (each >= 0x202A && each <= 0x202E) || (each >= 0x2066 && each <= 0x2069);
    }
}
