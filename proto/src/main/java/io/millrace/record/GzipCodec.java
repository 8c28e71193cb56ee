package io.millrace.record;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;

/** Gzip (RFC 1952), by the JDK. */
final class GzipCodec implements Codec {
    static final GzipCodec INSTANCE = new GzipCodec();

    private static final int HEADER_BYTES = 10;
    private static final int WINDOW_BYTES = 32 << 10;

    /** A stored block without data that is not the last one (RFC 1951, section 3.2.4). */
    private static final byte[] EMPTY_BLOCK = {0, 0, 0, -1, -1};

    /** The JDK's stream calls itself once for each consecutive empty member, and many of them overflow the stack. */
    private static final int MAX_EMPTY_MEMBERS = 1000;

    private GzipCodec() {}

    @Override
    public OutputStream encoder(ByteSink sink, int totalBytes) throws IOException {
        return new GZIPOutputStream(sink.asStream(), PIECE_BYTES);
    }

    @Override
    public void pad(ByteSink sink, int position, int bytes) {
        sink.insert(position + HEADER_BYTES, EMPTY_BLOCK, bytes / EMPTY_BLOCK.length + 1);
    }

    @Override
    public Decoder decoder(byte[] source, int position, int length, boolean isStrict) {
        try {
            return new Members(source, position, length);
        } catch (IOException e) {
            throw Codec.malformed("The gzip data", e);
        }
    }

    @Override
    public long decoderBytes(byte[] source, int position, int length) {
        return WINDOW_BYTES;
    }

    private static final class Members extends GZIPInputStream implements Decoder {
        private int depth;

        Members(byte[] source, int position, int length) throws IOException {
            super(new ByteArrayInputStream(source, position, length), PIECE_BYTES);
        }

        @Override
        public boolean next(ByteSink sink) {
            sink.reserve(PIECE_BYTES);
            try {
                depth = 0;
                int count = read(sink.bytes(), sink.size(), sink.room());
                sink.advance(Math.max(0, count));
                return count >= 0;
            } catch (IOException e) {
                throw Codec.malformed("The gzip data", e);
            }
        }

        @Override
        public int read(byte[] target, int position, int length) throws IOException {
            if (++depth > MAX_EMPTY_MEMBERS) {
                throw new IOException("the stream has more than " + MAX_EMPTY_MEMBERS + " consecutive empty members");
            }
            return super.read(target, position, length);
        }

        @Override
        public void close() {
            inf.end();
        }
    }
}
