package io.millrace.record;

import com.github.luben.zstd.EndDirective;
import com.github.luben.zstd.Zstd;
import com.github.luben.zstd.ZstdCompressCtx;
import com.github.luben.zstd.ZstdDecompressCtx;
import com.github.luben.zstd.ZstdException;
import java.io.OutputStream;
import java.lang.ref.Cleaner;
import java.nio.ByteBuffer;

/**
 * Zstandard frames (RFC 8878). A decoder reserves native memory for the window that a frame requests, but touches only
 * as much of it as it has decompressed. So the limit of the sink also bounds its resident memory.
 */
final class ZstdCodec implements Codec {
    static final ZstdCodec INSTANCE = new ZstdCodec();

    private static final int LEVEL = 3;

    /** The largest window that zstd's streaming decoder accepts by default, and so Kafka's Java client: 128 MiB. */
    private static final int USUAL_MAX_WINDOW_LOG = 27;

    private static final int MAGIC_BYTES = 4;
    private static final int SINGLE_SEGMENT = 0x20;

    /** A raw block without data that is not the last one. */
    private static final byte[] EMPTY_BLOCK = {0, 0, 0};

    /** Frees the decoders of readers that are abandoned in the middle of a batch. */
    private static final Cleaner CLEANER = Cleaner.create();

    private ZstdCodec() {}

    @Override
    public void compress(byte[] source, int position, int length, ByteSink sink) {
        sink.reserve((int) Math.min(Zstd.compressBound(length), Integer.MAX_VALUE));
        sink.advance(
                (int) Zstd.compressByteArray(sink.bytes(), sink.size(), sink.room(), source, position, length, LEVEL));
    }

    /** Writes the content size into the frame: some clients decompress only 1 MiB of a frame without it. */
    @Override
    public OutputStream encoder(ByteSink sink, int totalBytes) {
        ZstdCompressCtx context = new ZstdCompressCtx().setLevel(LEVEL);
        context.setPledgedSrcSize(totalBytes);
        return new Encoder() {
            @Override
            public void write(byte[] source, int position, int length) {
                ByteBuffer input = ByteBuffer.wrap(source, position, length);
                while (input.hasRemaining()) {
                    step(input, EndDirective.CONTINUE);
                }
            }

            @Override
            public void close() {
                try (context) {
                    ByteBuffer nothing = ByteBuffer.allocate(0);
                    boolean isFlushed;
                    do {
                        isFlushed = step(nothing, EndDirective.END);
                    } while (!isFlushed);
                }
            }

            private boolean step(ByteBuffer input, EndDirective directive) {
                ByteBuffer output = room(sink);
                boolean isFlushed = context.compressByteBufferStream(output, input, directive);
                sink.advance(output.position() - sink.size());
                return isFlushed;
            }
        };
    }

    private static ByteBuffer room(ByteSink sink) {
        sink.reserve(PIECE_BYTES);
        return ByteBuffer.wrap(sink.bytes(), sink.size(), sink.room());
    }

    @Override
    public void pad(ByteSink sink, int position, int bytes) {
        int descriptor = sink.bytes()[position + MAGIC_BYTES] & 0xFF;
        int sizeFlag = descriptor >> 6;
        int windowBytes = (descriptor & SINGLE_SEGMENT) == 0 ? 1 : 0;
        int contentSizeBytes = sizeFlag == 0 ? 1 - windowBytes : 1 << sizeFlag;
        int firstBlock = position + MAGIC_BYTES + 1 + windowBytes + contentSizeBytes;
        sink.insert(firstBlock, EMPTY_BLOCK, bytes / EMPTY_BLOCK.length + 1);
    }

    @Override
    public Decoder decoder(byte[] source, int position, int length, boolean isStrict) {
        return new Frames(ByteBuffer.wrap(source, position, length), isStrict);
    }

    /** Only the window of a single frame is read; data with several frames has no known bound. */
    @Override
    public long decoderBytes(byte[] source, int position, int length) {
        try {
            if (length < MAGIC_BYTES + 2 || Zstd.findFrameCompressedSize(source, position, length) != length) {
                return Long.MAX_VALUE;
            }
            long contentSize = Zstd.getFrameContentSize(source, position, length);
            long content = contentSize < 0 ? Long.MAX_VALUE : contentSize;
            if ((source[position + MAGIC_BYTES] & SINGLE_SEGMENT) != 0) {
                return content;
            }
            int window = source[position + MAGIC_BYTES + 1] & 0xFF;
            return Math.min(content, (8L + (window & 7)) << (7 + (window >> 3)));
        } catch (ZstdException e) {
            return Long.MAX_VALUE;
        }
    }

    private static final class Frames implements Decoder {
        private final ZstdDecompressCtx context = new ZstdDecompressCtx();
        private final Cleaner.Cleanable release = CLEANER.register(this, context::close);
        private final ByteBuffer input;
        private final int end;
        private final boolean isStrict;
        private boolean isBetweenFrames = true;

        Frames(ByteBuffer input, boolean isStrict) {
            this.input = input;
            this.end = input.limit();
            this.isStrict = isStrict;
            context.setLongMax(isStrict ? USUAL_MAX_WINDOW_LOG : Zstd.windowLogMax());
        }

        @Override
        public boolean next(ByteSink sink) {
            int before = input.position();
            if (isBetweenFrames && before == end) {
                return false;
            }
            // Given a whole frame at once, zstd may decode it without its window, and so without checking that.
            input.limit(isStrict && isBetweenFrames ? before + 1 : end);
            ByteBuffer output = room(sink);
            try {
                isBetweenFrames = context.decompressByteBufferStream(output, input);
            } catch (ZstdException e) {
                throw Codec.malformed("The zstd data", e);
            }
            int count = output.position() - sink.size();
            if (count == 0 && input.position() == before && !isBetweenFrames) {
                throw Codec.malformed("The zstd frame is truncated");
            }
            sink.advance(count);
            return true;
        }

        @Override
        public void close() {
            release.clean();
        }
    }
}
