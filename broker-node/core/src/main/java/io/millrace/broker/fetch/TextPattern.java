package io.millrace.broker.fetch;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Ascii;
import com.google.common.primitives.Bytes;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Finds a literal text in bytes, also if it is written with JSON escapes. It takes linear time for any input (Knuth,
 * Morris and Pratt). Immutable.
 */
public final class TextPattern {
    private static final String ESCAPE_LETTERS = "\"\\/bfnrt";
    private static final String ESCAPED = "\"\\/\b\f\n\r\t";
    private static final int UNICODE_ESCAPE_BYTES = 6;

    private final byte[] pattern;
    private final boolean ignoresCase;

    /** Whether the case of letters beyond ASCII matters. Only then are the bytes decoded, which is slower. */
    private final boolean foldsUnicode;

    /** For each prefix of the pattern, the length of its longest proper suffix that is a prefix too. */
    private final int[] fallback;

    /** @param text not empty */
    public TextPattern(String text, boolean ignoresCase) {
        this.foldsUnicode = ignoresCase
                && text.codePoints()
                        .anyMatch(
                                c -> c > Ascii.MAX && (Character.toUpperCase(c) != c || Character.toLowerCase(c) != c));
        this.pattern = (ignoresCase ? folded(text) : text).getBytes(UTF_8);
        this.ignoresCase = ignoresCase;
        this.fallback = new int[pattern.length];
        for (int i = 1; i < pattern.length; i++) {
            fallback[i] = advance(fallback[i - 1], pattern[i]);
        }
    }

    /** Converts each character by itself, so that the result does not depend on its neighbors. */
    private static String folded(String text) {
        StringBuilder folded = new StringBuilder(text.length());
        text.codePoints().forEach(c -> folded.appendCodePoint(Character.toLowerCase(Character.toUpperCase(c))));
        return folded.toString();
    }

    private int advance(int matched, int next) {
        int length = matched;
        while (length > 0 && pattern[length] != next) {
            length = fallback[length - 1];
        }
        return pattern[length] == next ? length + 1 : 0;
    }

    public boolean occursIn(byte @Nullable [] bytes) {
        return bytes != null
                && (occursLiterally(bytes)
                        || (Bytes.contains(bytes, (byte) '\\') && occursLiterally(unescaped(bytes))));
    }

    private static byte[] unescaped(byte[] bytes) {
        ByteBuffer plain = ByteBuffer.allocate(bytes.length);
        int at = 0;
        while (at < bytes.length) {
            int letter = bytes[at] == '\\' && at + 1 < bytes.length ? ESCAPE_LETTERS.indexOf(bytes[at + 1]) : -1;
            if (letter >= 0) {
                plain.put((byte) ESCAPED.charAt(letter));
                at += 2;
            } else if (codeUnit(bytes, at) >= 0) {
                // Consecutive escapes are converted together, because two of them can form one character.
                StringBuilder units = new StringBuilder();
                for (; codeUnit(bytes, at) >= 0; at += UNICODE_ESCAPE_BYTES) {
                    units.append((char) codeUnit(bytes, at));
                }
                plain.put(units.toString().getBytes(UTF_8));
            } else {
                plain.put(bytes[at++]);
            }
        }
        return Arrays.copyOf(plain.array(), plain.position());
    }

    /** Returns the value of the Unicode escape at a position, or a negative number if there is none. */
    private static int codeUnit(byte[] bytes, int at) {
        if (bytes.length - at < UNICODE_ESCAPE_BYTES || bytes[at] != '\\' || bytes[at + 1] != 'u') {
            return -1;
        }
        int unit = 0;
        for (int i = at + 2; i < at + UNICODE_ESCAPE_BYTES; i++) {
            unit = (unit << 4) | Character.digit(bytes[i], 16);
        }
        return unit;
    }

    private boolean occursLiterally(byte[] bytes) {
        int matched = 0;
        for (byte next : foldsUnicode ? folded(new String(bytes, UTF_8)).getBytes(UTF_8) : bytes) {
            matched = advance(matched, ignoresCase && next >= 'A' && next <= 'Z' ? next + ('a' - 'A') : next);
            if (matched == pattern.length) {
                return true;
            }
        }
        return false;
    }
}
