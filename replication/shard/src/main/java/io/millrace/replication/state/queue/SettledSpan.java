package io.millrace.replication.state.queue;

import static io.millrace.replication.state.queue.SettledBits.CHUNK;

import java.nio.ByteBuffer;
import java.util.BitSet;

/**
 * The settled offsets in [from, to), which consists of whole chunks. A span of several chunks has all bits or none.
 *
 * <p>From formats 4 on, several full chunks can be one row, a <em>run</em>. Its key is the last chunk, so that a forward
 * scan from any of its chunks finds it. Its value is the byte 3 and the number of chunks, u64.
 *
 * @param bits of each chunk
 */
record SettledSpan(long from, long to, BitSet bits) {
    private static final byte RUN = 3;
    private static final int RUN_BYTES = 1 + Long.BYTES;

    static SettledSpan full(long from, long to) {
        BitSet all = new BitSet(CHUNK);
        all.set(0, CHUNK);
        return new SettledSpan(from, to, all);
    }

    /** Decodes the row that has a chunk as its key. */
    static SettledSpan decode(long chunk, byte[] value) {
        long to = (chunk + 1) * CHUNK;
        if (value.length != RUN_BYTES || value[0] != RUN) {
            return new SettledSpan(to - CHUNK, to, SettledBits.decode(value));
        }
        long chunks = ByteBuffer.wrap(value).getLong(1);
        if (chunks < 2 || chunks > chunk + 1) {
            throw QueueKeys.corrupt();
        }
        return full(to - chunks * CHUNK, to);
    }

    byte[] encode() {
        return isUniform()
                ? ByteBuffer.allocate(RUN_BYTES)
                        .put(RUN)
                        .putLong((to - from) / CHUNK)
                        .array()
                : SettledBits.encode(bits);
    }

    long lastChunk() {
        return to / CHUNK - 1;
    }

    private boolean isUniform() {
        return to - from > CHUNK;
    }

    /** Returns the first offset from one of this span on that is settled, or that is not; {@link #to}: there is none. */
    long next(long offset, boolean isSettled) {
        if (isUniform()) {
            return bits.isEmpty() == isSettled ? to : offset;
        }
        int first = (int) (offset - from);
        int found = isSettled ? bits.nextSetBit(first) : bits.nextClearBit(first);
        return found < 0 ? to : from + found;
    }

    /** Returns how many offsets of this span are settled and in [first, end). */
    long count(long first, long end) {
        long low = Math.max(first, from);
        long high = Math.min(end, to);
        if (low >= high || bits.isEmpty()) {
            return 0;
        }
        return isUniform()
                ? high - low
                : bits.get((int) (low - from), (int) (high - from)).cardinality();
    }
}
