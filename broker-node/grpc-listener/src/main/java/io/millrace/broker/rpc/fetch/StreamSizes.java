package io.millrace.broker.rpc.fetch;

import com.google.common.primitives.Longs;
import io.millrace.broker.clean.Erasures;

/**
 * The sizes of a stream's reads, messages and send window. They grow while the answers are large and the client takes them
 * quickly, so a stream that follows the log or has a slow client stays small. Pure.
 */
final class StreamSizes {
    static final int MIN_READ_BYTES = 256 << 10;

    private static final int MAX_READ_BYTES = 2 << 20;

    /** Each read at another broker takes a round trip, or two if the kernel has its default socket buffers of 4 MiB. */
    private static final int MAX_REMOTE_READ_BYTES = 6 << 20;

    private static final int MAX_MESSAGE_BYTES = 512 << 10;

    /** An answer waits while the one before it is sent, and both have to be sent before it expires. */
    private static final long QUICK_NANOS = Erasures.MAX_UNSENT_TIME.toNanos() / 4;

    /** Is lowered while the client is slow. */
    private int ceilingBytes = MAX_REMOTE_READ_BYTES;

    private int readBytes = MIN_READ_BYTES;

    /** Notes the answer that is sent next. */
    void answered(long bytes, boolean isRemote) {
        int most = Math.min(ceilingBytes, isRemote ? MAX_REMOTE_READ_BYTES : MAX_READ_BYTES);
        readBytes = (int) Longs.constrainToRange(8 * bytes, MIN_READ_BYTES, most);
    }

    /**
     * Notes that an answer was sent completely within this time. The ceiling rises slowly, because a wider window takes the
     * next answer at once, however slow the client is.
     */
    void sent(long nanos) {
        if (nanos <= QUICK_NANOS) {
            ceilingBytes = Math.min(MAX_REMOTE_READ_BYTES, ceilingBytes + ceilingBytes / 4);
        } else if (nanos > QUICK_NANOS * 3 / 2) {
            ceilingBytes = Math.max(MIN_READ_BYTES, readBytes / 2);
        }
    }

    /** Notes that records were discarded, and have to be read again. */
    void discarded() {
        ceilingBytes = MIN_READ_BYTES;
        readBytes = MIN_READ_BYTES;
    }

    boolean hasGrown() {
        return readBytes > MIN_READ_BYTES;
    }

    int readBytes() {
        return readBytes;
    }

    int messageBytes() {
        return (int) Longs.constrainToRange(readBytes / 4, RecordMessages.MESSAGE_BYTES, MAX_MESSAGE_BYTES);
    }

    /** Returns how much the connection should accept without waiting for the client. The encoded records exceed their batches. */
    int windowBytes() {
        return readBytes / 3 * 4;
    }
}
