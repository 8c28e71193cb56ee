package io.millrace.record;

import io.millrace.error.ErrorCode;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;

/** Compresses and decompresses bytes, in the framing that Kafka's clients use. Stateless and thread safe. */
sealed interface Codec permits GzipCodec, SnappyCodec, Lz4Codec, ZstdCodec {
    /** The minimum number of bytes that a decoder without blocks reserves for its next piece. */
    int PIECE_BYTES = 16 << 10;

    /**
     * Decompresses one piece at a time. The input may come from an untrusted source: a decoder throws only
     * {@link InvalidBatchException}, and stops at the limit of the sink. Not thread safe.
     */
    interface Decoder {
        /** Appends the next piece, which may be empty, to the sink. Returns false at the end of the data. */
        boolean next(ByteSink sink);

        /** Frees native memory. */
        default void close() {}
    }

    /**
     * Returns a stream that appends the compressed form to the sink. Each write may become a block of its own.
     *
     * @param totalBytes the exact number of bytes that the caller writes before it closes the stream
     */
    OutputStream encoder(ByteSink sink, int totalBytes) throws IOException;

    /** Appends the compressed form to the sink. */
    default void compress(byte[] source, int position, int length, ByteSink sink) {
        try (OutputStream encoder = encoder(sink, length)) {
            encoder.write(source, position, length);
        } catch (IOException e) {
            throw new UncheckedIOException(e); // the sink does no I/O
        }
    }

    /**
     * Adds at least {@code bytes} bytes of empty blocks to the output of {@link #encoder}, which lowers its compression
     * ratio. Codecs that cannot exceed the ratio of {@link DecodeLimits#DEFAULT} add nothing.
     *
     * @param position where the encoder's output begins in the sink
     */
    default void pad(ByteSink sink, int position, int bytes) {}

    /** @param isStrict whether to refuse data that this class can decode and Kafka's Java client cannot */
    Decoder decoder(byte[] source, int position, int length, boolean isStrict);

    /** Returns an upper bound of the memory that a decoder needs for its window or largest block. */
    long decoderBytes(byte[] source, int position, int length);

    /** Returns the codec of a compression other than {@link Compression#NONE}. */
    static Codec of(Compression compression) {
        return switch (compression) {
            case GZIP -> GzipCodec.INSTANCE;
            case SNAPPY -> SnappyCodec.INSTANCE;
            case LZ4 -> Lz4Codec.INSTANCE;
            case ZSTD -> ZstdCodec.INSTANCE;
            case NONE -> throw new IllegalArgumentException("compression type NONE has no codec");
        };
    }

    static InvalidBatchException malformed(String what, Throwable cause) {
        return new InvalidBatchException(
                ErrorCode.INVALID_BATCH, what + " cannot be decompressed: " + cause.getMessage(), cause);
    }

    static InvalidBatchException malformed(String message) {
        return new InvalidBatchException(ErrorCode.INVALID_BATCH, message);
    }

    /** An encoder that is written to in blocks. */
    abstract class Encoder extends OutputStream {
        @Override
        public final void write(int b) throws IOException {
            write(new byte[] {(byte) b}, 0, 1);
        }

        @Override
        public abstract void write(byte[] source, int position, int length) throws IOException;
    }
}
