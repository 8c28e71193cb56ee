package io.millrace.broker.rpc.fetch;

import com.google.common.math.LongMath;
import io.millrace.management.wire.StoredMessages;
import io.millrace.v1.PartitionRange;
import io.millrace.v1.SubscribedRecord;
import java.util.ArrayDeque;
import java.util.function.LongConsumer;

/**
 * Scans one partition from its end. A log can only be read forwards, so it reads windows of offsets, and keeps the
 * newest matches of the last one. Matches that exceed its memory are dropped, and found again in the next window. Used by
 * one thread at a time.
 */
final class BackwardPartition {
    private static final int FIRST_WINDOW_OFFSETS = 16;

    /** Windows grow until their records have this size. */
    private static final int WINDOW_BYTES = 2 << 20;

    /** The approximate heap size of a record or header without its content. */
    private static final int OBJECT_BYTES = 128;

    private final int number;
    private final long start;
    private final long maxBytes;
    private final LongConsumer onResize;
    private final ArrayDeque<Match> matches = new ArrayDeque<>();
    private long heldBytes;

    /** All matches from this offset on were returned. */
    private long end;

    /** The offsets below this one are left to later windows. */
    private long unreadEnd;

    /** The estimated timestamp of the last of those offsets. */
    private long unreadMillis = Long.MAX_VALUE;

    private long windowOffsets = FIRST_WINDOW_OFFSETS;
    private long windowBytes;
    private long windowRecords;

    /** The value of {@link #unreadMillis} before the window. */
    private long endMillis;

    /** Where the last abandoned window stopped, and how many records it had read. */
    private long abandonedOffset = Long.MAX_VALUE;

    private long abandonedRecords;

    /** A match, with the number of unparsed records between it and the previous match or the start of the window. */
    record Match(SubscribedRecord record, long unparsedBefore) {
        long bytes() {
            int objects = 1 + record.getHeadersCount();
            return record.getSerializedSize()
                    + (long) OBJECT_BYTES * objects
                    + (long) StoredMessages.PROPERTY_WEIGHT * record.getAmqp().getSerializedSize();
        }
    }

    /** @param onResize receives each change of the size of the kept matches */
    BackwardPartition(SubscribedPartition range, long maxBytes, LongConsumer onResize) {
        this.number = range.number();
        this.start = range.next();
        this.end = range.end();
        this.unreadEnd = end;
        this.maxBytes = maxBytes;
        this.onResize = onResize;
    }

    int number() {
        return number;
    }

    long remainingOffsets() {
        return end - start;
    }

    PartitionRange remaining() {
        return PartitionRange.newBuilder()
                .setPartition(number)
                .setFrom(start)
                .setTo(end)
                .build();
    }

    boolean hasMatch() {
        return !matches.isEmpty();
    }

    /** Returns the timestamp of the next match, or the latest that it is expected to have. */
    long nextMillis() {
        return hasMatch() ? matches.getLast().record().getTimestampMillis() : unreadMillis;
    }

    /** Returns the offsets to read next. The matches of the previous window must have been taken. */
    SubscribedPartition openWindow() {
        if (abandonedOffset < end) {
            windowOffsets = Math.min(windowOffsets, Math.max(abandonedRecords, (end - abandonedOffset) / 2));
        }
        unreadEnd = Math.max(start, end - windowOffsets);
        windowOffsets = end - unreadEnd;
        windowBytes = 0;
        windowRecords = 0;
        endMillis = unreadMillis;
        return new SubscribedPartition(number, 0, unreadEnd, end);
    }

    /** Notes a record of the window, whether it matches or not. */
    void scanned(long timestampMillis, int bytes) {
        if (windowBytes == 0) {
            unreadMillis = timestampMillis;
        }
        windowBytes += bytes;
        windowRecords++;
    }

    void add(Match match) {
        matches.add(match);
        resize(match.bytes());
        trim(1);
    }

    /** Drops the oldest matches until the others fit into the memory, or only a minimum number is left. */
    void trim(int minMatches) {
        while (heldBytes > maxBytes && matches.size() > minMatches) {
            Match dropped = matches.removeFirst();
            resize(-dropped.bytes());
            unreadEnd = dropped.record().getOffset() + 1;
            unreadMillis = dropped.record().getTimestampMillis();
        }
    }

    /**
     * Returns whether the window reaches much too far back. Windows grow in a gap of offsets, so the one that passes it
     * can contain the whole log.
     *
     * @param next the offset up to which the window was read
     */
    boolean isWindowTooLarge(long next) {
        return windowBytes > 4 * WINDOW_BYTES && end - next > 4 * windowRecords;
    }

    /** Drops the matches of the window. The next windows bisect the offsets that it has not read. */
    void abandonWindow(long next) {
        matches.clear();
        resize(-heldBytes);
        unreadEnd = end;
        unreadMillis = endMillis;
        abandonedOffset = next;
        abandonedRecords = windowRecords;
    }

    void closeWindow() {
        long keptOffsets = end - unreadEnd;
        if (keptOffsets < windowOffsets) {
            windowOffsets = keptOffsets;
        } else if (windowBytes < WINDOW_BYTES) {
            windowOffsets = LongMath.saturatedMultiply(windowOffsets, 4);
        } else if (windowBytes > 4 * WINDOW_BYTES) {
            windowOffsets = Math.max(1, windowOffsets / 4);
        }
        skipToMatch();
    }

    Match takeMatch() {
        Match match = matches.removeLast();
        resize(-match.bytes());
        skipToMatch();
        return match;
    }

    private void resize(long change) {
        heldBytes += change;
        onResize.accept(change);
    }

    private void skipToMatch() {
        end = hasMatch() ? matches.getLast().record().getOffset() + 1 : unreadEnd;
    }
}
