package io.millrace.broker.rpc.fetch;

import com.google.common.math.LongMath;
import io.millrace.v1.PartitionRange;
import io.millrace.v1.SubscribedRecord;
import java.util.ArrayDeque;
import java.util.function.LongConsumer;

/** Scans one partition from its end. A log can only be read forwards, so it keeps the newest matches of each window. */
final class BackwardPartition implements MergedPartition {
    private final int number;
    private final long start;
    private final long maxBytes;
    private final LongConsumer onResize;
    private final ArrayDeque<Match> matches = new ArrayDeque<>();
    private long heldBytes;
    private long unparsed;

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

    /** @param onResize receives each change of the size of the kept matches */
    BackwardPartition(SubscribedPartition range, long maxBytes, LongConsumer onResize) {
        this.number = range.number();
        this.start = range.next();
        this.end = range.end();
        this.unreadEnd = end;
        this.maxBytes = maxBytes;
        this.onResize = onResize;
    }

    @Override
    public int number() {
        return number;
    }

    @Override
    public long remainingOffsets() {
        return end - start;
    }

    @Override
    public PartitionRange remaining() {
        return PartitionRange.newBuilder()
                .setPartition(number)
                .setFrom(start)
                .setTo(end)
                .build();
    }

    @Override
    public long unparsed() {
        return unparsed;
    }

    @Override
    public boolean hasMatch() {
        return !matches.isEmpty();
    }

    @Override
    public long nextMillis() {
        return hasMatch() ? matches.getLast().record().getTimestampMillis() : unreadMillis;
    }

    @Override
    public SubscribedPartition openWindow() {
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

    @Override
    public void scanned(long timestampMillis, int bytes) {
        if (windowBytes == 0) {
            unreadMillis = timestampMillis;
        }
        windowBytes += bytes;
        windowRecords++;
    }

    @Override
    public void add(Match match) {
        matches.add(match);
        resize(match.bytes());
        trim(1);
    }

    @Override
    public void trim(int minMatches) {
        while (heldBytes > maxBytes && matches.size() > minMatches) {
            Match dropped = matches.removeFirst();
            resize(-dropped.bytes());
            unreadEnd = dropped.record().getOffset() + 1;
            unreadMillis = dropped.record().getTimestampMillis();
        }
    }

    @Override
    public boolean isWindowTooLarge(long next) {
        return windowBytes > 4 * WINDOW_BYTES && end - next > 4 * windowRecords;
    }

    /** Drops the matches of the window. The next windows bisect the offsets that it has not read. */
    private void abandonWindow(long next) {
        matches.clear();
        resize(-heldBytes);
        unreadEnd = end;
        unreadMillis = endMillis;
        abandonedOffset = next;
        abandonedRecords = windowRecords;
    }

    @Override
    public void closeWindow(long next, long unparsedAfter) {
        if (next < end) {
            abandonWindow(next);
            return;
        }
        unparsed += unparsedAfter;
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

    @Override
    public SubscribedRecord takeMatch() {
        Match match = matches.removeLast();
        resize(-match.bytes());
        skipToMatch();
        unparsed += match.unparsedBefore();
        return match.record();
    }

    private void resize(long change) {
        heldBytes += change;
        onResize.accept(change);
    }

    private void skipToMatch() {
        end = hasMatch() ? matches.getLast().record().getOffset() + 1 : unreadEnd;
    }
}
