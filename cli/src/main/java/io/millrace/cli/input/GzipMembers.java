package io.millrace.cli.input;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.util.zip.CRC32;
import java.util.zip.DataFormatException;
import java.util.zip.Inflater;
import java.util.zip.ZipException;

/**
 * Decompresses gzip (RFC 1952) with all its members. Not thread safe. {@code GZIPInputStream} treats a member with an
 * invalid header as the end of the file, and drops the rest; this class reports an error. Zeros at the end are padding.
 */
final class GzipMembers extends InputStream {
    private static final int HEADER_CRC = 2;
    private static final int EXTRA = 4;
    private static final int NAME = 8;
    private static final int COMMENT = 16;

    private final InputStream in;
    private final Inflater inflater = new Inflater(true);
    private final CRC32 checksum = new CRC32();
    private final byte[] packed = new byte[64 << 10];
    private int position;
    private int limit;
    private boolean hasEnded;

    GzipMembers(InputStream in) throws IOException {
        this.in = in;
        beginMember(next());
    }

    @Override
    public int read() throws IOException {
        byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : one[0] & 0xFF;
    }

    @Override
    public int read(byte[] target, int offset, int length) throws IOException {
        if (length == 0) {
            return 0;
        }
        while (!hasEnded) {
            int count = inflate(target, offset, length);
            if (count > 0) {
                checksum.update(target, offset, count);
                return count;
            }
            if (inflater.finished()) {
                position = limit - inflater.getRemaining();
                endMember();
            } else if (inflater.needsInput()) {
                fill();
                inflater.setInput(packed, 0, limit);
            } else {
                throw new ZipException("the compressed data requires a preset dictionary");
            }
        }
        return -1;
    }

    private int inflate(byte[] target, int offset, int length) throws ZipException {
        try {
            return inflater.inflate(target, offset, length);
        } catch (DataFormatException e) {
            throw new ZipException(e.getMessage() == null ? "the compressed data is corrupt" : e.getMessage());
        }
    }

    private void beginMember(int first) throws IOException {
        if (first != 0x1F || next() != 0x8B || next() != 8) {
            throw new ZipException("the remaining data is not in gzip format");
        }
        int flags = next();
        skip(6);
        if ((flags & EXTRA) != 0) {
            skip(next() | next() << 8);
        }
        for (int text = flags & (NAME | COMMENT); text != 0; text &= text - 1) {
            while (next() != 0) {
                // a name or a comment, which is terminated by a zero
            }
        }
        skip((flags & HEADER_CRC) != 0 ? 2 : 0);
        inflater.reset();
        checksum.reset();
        inflater.setInput(packed, position, limit - position);
    }

    private void endMember() throws IOException {
        if (next32() != checksum.getValue() || next32() != (inflater.getBytesWritten() & 0xFFFF_FFFFL)) {
            throw new ZipException("checksum mismatch");
        }
        while (hasMore()) {
            int next = next();
            if (next != 0) {
                beginMember(next);
                return;
            }
        }
        hasEnded = true;
    }

    private long next32() throws IOException {
        return next() | next() << 8 | next() << 16 | (long) next() << 24;
    }

    private void skip(int bytes) throws IOException {
        for (int left = bytes; left > 0; left--) {
            var unused = next();
        }
    }

    private int next() throws IOException {
        if (position == limit) {
            fill();
        }
        return packed[position++] & 0xFF;
    }

    private boolean hasMore() throws IOException {
        if (position == limit) {
            position = 0;
            limit = Math.max(0, in.read(packed, 0, packed.length));
        }
        return limit > 0;
    }

    private void fill() throws IOException {
        position = limit;
        if (!hasMore()) {
            throw new EOFException("the compressed data is truncated");
        }
    }

    @Override
    public void close() throws IOException {
        inflater.end();
        in.close();
    }
}
