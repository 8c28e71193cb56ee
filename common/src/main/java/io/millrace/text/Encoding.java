package io.millrace.text;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.Charset;
import org.apache.commons.io.ByteOrderMark;
import org.apache.commons.io.input.BOMInputStream;

/**
 * The encoding of a text. It is never guessed: only a byte order mark overrides the expected charset.
 *
 * @param markBytes the length of the byte order mark, which is not part of the text
 */
public record Encoding(Charset charset, int markBytes) {
    /** The length of the longest byte order mark. */
    public static final int MAX_MARK_BYTES = 4;

    /**
     * @param head the first bytes of the text
     * @param unmarked the charset of a text without a byte order mark
     */
    public static Encoding of(byte[] head, Charset unmarked) {
        try (BOMInputStream in = BOMInputStream.builder()
                .setInputStream(new ByteArrayInputStream(head))
                .setByteOrderMarks(
                        ByteOrderMark.UTF_8,
                        ByteOrderMark.UTF_16LE,
                        ByteOrderMark.UTF_16BE,
                        ByteOrderMark.UTF_32LE,
                        ByteOrderMark.UTF_32BE)
                .get()) {
            ByteOrderMark mark = in.getBOM();
            return mark == null
                    ? new Encoding(unmarked, 0)
                    : new Encoding(Charset.forName(mark.getCharsetName()), mark.length());
        } catch (IOException e) {
            throw new UncheckedIOException("failed to read an in-memory buffer", e);
        }
    }

    /** Removes the byte order mark that another program has left in a text when it decoded a file. */
    public static String withoutByteOrderMark(String text) {
        return text.startsWith("\uFEFF") ? text.substring(1) : text;
    }
}
