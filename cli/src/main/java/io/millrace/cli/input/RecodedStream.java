package io.millrace.cli.input;

import java.io.IOException;
import java.io.InputStream;
import java.io.Reader;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.StandardCharsets;

/**
 * The text of a reader in UTF-8. Not thread safe. The streams of libraries fill the caller's buffer, which would delay
 * the lines of a slow pipe; this one returns the text that has arrived.
 */
final class RecodedStream extends InputStream {
    private final Reader text;
    private final char[] chars = new char[8 << 10];
    private ByteBuffer utf8 = ByteBuffer.allocate(0);

    RecodedStream(Reader text) {
        this.text = text;
    }

    @Override
    public int read() throws IOException {
        return fill() ? utf8.get() & 0xFF : -1;
    }

    @Override
    public int read(byte[] target, int offset, int length) throws IOException {
        if (!fill()) {
            return -1;
        }
        int count = Math.min(length, utf8.remaining());
        utf8.get(target, offset, count);
        return count;
    }

    /** Returns false at the end of the text. */
    private boolean fill() throws IOException {
        if (!utf8.hasRemaining()) {
            utf8 = StandardCharsets.UTF_8.encode(CharBuffer.wrap(chars, 0, Math.max(0, text.read(chars))));
        }
        return utf8.hasRemaining();
    }

    @Override
    public void close() throws IOException {
        text.close();
    }
}
