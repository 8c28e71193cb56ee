package io.millrace.cli.input;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.Charset;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.CoderResult;
import java.nio.charset.StandardCharsets;

/**
 * Converts text of any encoding to UTF-8. Not thread safe. It checks all of the text: the first invalid bytes end the
 * stream with an error that names their line.
 */
final class Utf8Stream extends InputStream {
    private static final int BUFFER_BYTES = 64 << 10;

    private final InputStream in;
    private final Charset charset;
    private final CharsetDecoder decoder;
    private final ByteBuffer encoded = ByteBuffer.allocate(BUFFER_BYTES).flip();
    private final CharBuffer chars = CharBuffer.allocate(BUFFER_BYTES);
    private ByteBuffer utf8 = ByteBuffer.allocate(0);
    private long line = 1;
    private boolean hasEnded;

    Utf8Stream(InputStream in, Charset charset) {
        this.in = in;
        this.charset = charset;
        this.decoder = charset.newDecoder();
    }

    @Override
    public int read() throws IOException {
        byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : one[0] & 0xFF;
    }

    @Override
    public int read(byte[] target, int offset, int length) throws IOException {
        while (!utf8.hasRemaining()) {
            if (!decode()) {
                return -1;
            }
        }
        int count = Math.min(length, utf8.remaining());
        utf8.get(target, offset, count);
        return count;
    }

    /** Decodes more text. Returns false at the end. */
    private boolean decode() throws IOException {
        chars.clear();
        CoderResult result = decoder.decode(encoded, chars, hasEnded);
        chars.flip();
        if (chars.hasRemaining()) {
            // The next call reports an error that follows these characters.
            line += chars.chars().filter(each -> each == '\n').count();
            utf8 = StandardCharsets.UTF_8.encode(chars);
            return true;
        }
        if (result.isError()) {
            throw new UnreadableInputException(line, problem(), null);
        }
        if (!hasEnded) {
            fill();
            return true;
        }
        return false;
    }

    private String problem() {
        return "the input is not valid " + charset.name()
                + (charset.equals(StandardCharsets.UTF_8)
                        ? "; use --encoding to specify another encoding, such as windows-1252"
                        : "");
    }

    private void fill() throws IOException {
        encoded.compact();
        int count = in.read(encoded.array(), encoded.position(), encoded.remaining());
        hasEnded = count < 0;
        encoded.position(encoded.position() + Math.max(0, count));
        encoded.flip();
    }

    @Override
    public void close() throws IOException {
        in.close();
    }
}
