package io.millrace.cli.input;

import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A stream whose first bytes can be examined before they are read. It reads from a pipe no more than an examination
 * needs, so that the first line of a slow writer is not delayed. Not thread safe.
 */
public final class Lookahead extends InputStream {
    /** The maximum number of bytes that an examination receives. */
    static final int LIMIT = 1 << 20;

    private static final int CHUNK_BYTES = 64 << 10;

    private final InputStream in;
    private byte[] head = new byte[0];
    private int position;
    private boolean hasEnded;

    /** Derives a result from the first bytes of a stream. */
    @FunctionalInterface
    interface Examination<T> {
        /**
         * @param isAll whether these are all available bytes: then there must be a result
         * @return null if more bytes are needed
         */
        @Nullable
        T examine(byte[] head, boolean isAll);
    }

    Lookahead(InputStream in) {
        this.in = in;
    }

    /** Examines the first bytes. To be called before the first byte is read. */
    <T> T examine(Examination<T> examination) throws IOException {
        while (true) {
            boolean isAll = hasEnded || head.length >= LIMIT;
            T result = head.length == 0 && !isAll ? null : examination.examine(head, isAll);
            if (result != null) {
                return result;
            }
            if (isAll) {
                throw new IllegalStateException("cannot detect the format of the input");
            }
            more();
        }
    }

    private void more() throws IOException {
        byte[] longer = Arrays.copyOf(head, Math.max(CHUNK_BYTES, head.length * 2));
        int count = in.read(longer, head.length, longer.length - head.length);
        hasEnded = count < 0;
        head = Arrays.copyOf(longer, head.length + Math.max(0, count));
    }

    /** Drops some of the examined bytes, also for later examinations. To be called before the first byte is read. */
    void skipHead(int bytes) {
        head = Arrays.copyOfRange(head, bytes, head.length);
    }

    @Override
    public int read() throws IOException {
        return position < head.length ? head[position++] & 0xFF : hasEnded ? -1 : in.read();
    }

    @Override
    public int read(byte[] target, int offset, int length) throws IOException {
        if (position == head.length) {
            return hasEnded ? -1 : in.read(target, offset, length);
        }
        int count = Math.min(length, head.length - position);
        System.arraycopy(head, position, target, offset, count);
        position += count;
        if (position == head.length) {
            head = new byte[0];
            position = 0;
        }
        return count;
    }

    @Override
    public void close() throws IOException {
        in.close();
    }
}
