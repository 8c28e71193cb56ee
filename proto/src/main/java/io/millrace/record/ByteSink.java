package io.millrace.record;

import io.millrace.error.ErrorCode;
import java.io.OutputStream;
import java.util.Arrays;

/**
 * A growing array with a limit, which codecs write to. Not thread safe. The sink keeps its array between uses, since
 * memory that was used before is far cheaper than new memory.
 */
final class ByteSink {
    static final int NO_LIMIT = Integer.MAX_VALUE - 64;

    /** The array grows only by what a block of this size needs; for smaller ones it doubles. */
    private static final int LARGE_BLOCK_BYTES = 4 << 20;

    private byte[] bytes = new byte[0];
    private int size;
    private int limit = NO_LIMIT;

    /** The number of bytes that were removed from the front. They still count towards the limit. */
    private int discarded;

    /** Empties the sink and sets its limit to {@code newLimit} bytes. */
    void clear(int newLimit) {
        size = 0;
        discarded = 0;
        limit = Math.min(newLimit, NO_LIMIT);
    }

    byte[] bytes() {
        return bytes;
    }

    int size() {
        return size;
    }

    int limit() {
        return limit;
    }

    /** Returns the reserved capacity after the current size. */
    int room() {
        return bytes.length - size;
    }

    /** Throws if {@code more} bytes would exceed the limit. */
    void checkLimit(int more) {
        if (more > limit - discarded - size) {
            throw tooFar();
        }
    }

    /** Removes the first {@code count} bytes, and moves the others to the front. */
    void discard(int count) {
        size -= count;
        discarded += count;
        System.arraycopy(bytes, count, bytes, 0, size);
    }

    /** Inserts {@code count} copies of a pattern at {@code position}. */
    void insert(int position, byte[] pattern, int count) {
        int length = pattern.length * count;
        reserve(length);
        System.arraycopy(bytes, position, bytes, position + length, size - position);
        for (int i = 0; i < count; i++) {
            System.arraycopy(pattern, 0, bytes, position + i * pattern.length, pattern.length);
        }
        advance(length);
    }

    /** Reserves capacity after the current size, even beyond the limit, without counting it as used. */
    void reserve(int more) {
        if (bytes.length - size < more) {
            long wanted = (long) size + more;
            long grown = more >= LARGE_BLOCK_BYTES ? wanted : Math.max(wanted, Math.min(2L * bytes.length, limit));
            if (wanted > NO_LIMIT) {
                throw tooFar();
            }
            bytes = Arrays.copyOf(bytes, (int) Math.max(1024, grown));
        }
    }

    /** Counts {@code more} reserved bytes as used. */
    void advance(int more) {
        checkLimit(more);
        size += more;
    }

    void write(byte[] source, int position, int length) {
        checkLimit(length);
        reserve(length);
        System.arraycopy(source, position, bytes, size, length);
        size += length;
    }

    void writeIntLittleEndian(int value) {
        reserve(4);
        bytes[size] = (byte) value;
        bytes[size + 1] = (byte) (value >>> 8);
        bytes[size + 2] = (byte) (value >>> 16);
        bytes[size + 3] = (byte) (value >>> 24);
        advance(4);
    }

    void writeIntBigEndian(int value) {
        writeIntLittleEndian(Integer.reverseBytes(value));
    }

    InvalidBatchException tooFar() {
        return new InvalidBatchException(
                ErrorCode.BATCH_EXPANDS_TOO_FAR, "The decompressed records exceed the limit of " + limit + " bytes");
    }

    OutputStream asStream() {
        return new OutputStream() {
            @Override
            public void write(int b) {
                ByteSink.this.write(new byte[] {(byte) b}, 0, 1);
            }

            @Override
            public void write(byte[] source, int position, int length) {
                ByteSink.this.write(source, position, length);
            }
        };
    }
}
