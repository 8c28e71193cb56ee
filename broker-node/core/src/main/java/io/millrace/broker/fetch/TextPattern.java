package io.millrace.broker.fetch;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Ascii;
import org.jspecify.annotations.Nullable;

/** Finds a literal text in bytes, in linear time for any input (Knuth, Morris and Pratt). Immutable. */
public final class TextPattern {
    private final byte[] pattern;
    private final boolean ignoresCase;

    /** For each prefix of the pattern, the length of its longest proper suffix that is a prefix too. */
    private final int[] fallback;

    /**
     * @param text not empty
     * @param ignoresCase of ASCII letters
     */
    public TextPattern(String text, boolean ignoresCase) {
        this.pattern = (ignoresCase ? Ascii.toLowerCase(text) : text).getBytes(UTF_8);
        this.ignoresCase = ignoresCase;
        this.fallback = new int[pattern.length];
        for (int i = 1; i < pattern.length; i++) {
            fallback[i] = advance(fallback[i - 1], pattern[i]);
        }
    }

    private int advance(int matched, int next) {
        int length = matched;
        while (length > 0 && pattern[length] != next) {
            length = fallback[length - 1];
        }
        return pattern[length] == next ? length + 1 : 0;
    }

    public boolean occursIn(byte @Nullable [] bytes) {
        if (bytes == null) {
            return false;
        }
        int matched = 0;
        for (byte next : bytes) {
            matched = advance(matched, ignoresCase && next >= 'A' && next <= 'Z' ? next + ('a' - 'A') : next);
            if (matched == pattern.length) {
                return true;
            }
        }
        return false;
    }
}
