package io.millrace.cli.input;

import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Detects the encoding of text by its first bytes. */
final class Encodings {
    /** @param markBytes length of the byte order mark, which is not part of the text */
    record Found(Charset charset, int markBytes) {}

    /** A byte order mark; each character of the string is one byte. */
    private record Mark(String bytes, Charset charset) {
        boolean begins(byte[] head, int length) {
            for (int at = 0; at < length; at++) {
                if (head[at] != (byte) bytes.charAt(at)) {
                    return false;
                }
            }
            return true;
        }
    }

    /** Longer marks are first, since the mark of UTF-32 starts with that of UTF-16. */
    private static final List<Mark> MARKS = List.of(
            new Mark("\u00ff\u00fe\0\0", Charset.forName("UTF-32LE")),
            new Mark("\u00ef\u00bb\u00bf", StandardCharsets.UTF_8),
            new Mark("\u00ff\u00fe", StandardCharsets.UTF_16LE),
            new Mark("\u00fe\u00ff", StandardCharsets.UTF_16BE));

    private static final int EXAMINED_BYTES = 4096;

    private Encodings() {}

    /** Returns the encoding; UTF-8 if there is no evidence of another one. Returns null if more bytes are needed. */
    static @Nullable Found of(byte[] head, boolean isAll) {
        for (Mark each : MARKS) {
            int known = Math.min(head.length, each.bytes().length());
            if (each.begins(head, known)) {
                if (known == each.bytes().length()) {
                    return new Found(each.charset(), known);
                }
                if (!isAll) {
                    return null;
                }
            }
        }
        if (head.length < 4 && !isAll && Packing.isBinary(head)) {
            return null;
        }
        return new Found(
                isUtf16(head, 1)
                        ? StandardCharsets.UTF_16LE
                        : isUtf16(head, 0) ? StandardCharsets.UTF_16BE : StandardCharsets.UTF_8,
                0);
    }

    /**
     * Returns whether this is UTF-16 without a mark: at least two ASCII characters, and hardly any others.
     *
     * @param high the index of the upper byte in each pair
     */
    private static boolean isUtf16(byte[] head, int high) {
        int pairs = Math.min(head.length, EXAMINED_BYTES) / 2;
        int ascii = 0;
        for (int pair = 0; pair < pairs; pair++) {
            byte upper = head[2 * pair + high];
            byte lower = head[2 * pair + 1 - high];
            if (upper == 0 && lower == 0) {
                return false;
            }
            ascii += upper == 0 && (lower >= ' ' || lower == '\t' || lower == '\n' || lower == '\r') ? 1 : 0;
        }
        return ascii >= 2 && ascii * 4L >= pairs * 3L;
    }
}
