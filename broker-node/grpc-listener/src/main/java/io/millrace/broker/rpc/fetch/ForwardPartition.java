package io.millrace.broker.rpc.fetch;

import com.google.common.math.LongMath;
import io.millrace.v1.PartitionRange;
import io.millrace.v1.SubscribedRecord;
import java.util.ArrayDeque;
import java.util.function.LongConsumer;

/** Scans one partition from its start, and keeps the oldest matches of each window. */
final class ForwardPartition implements MergedPartition {
    private final int number;
    private final long end;
    private final long maxBytes;
    private final LongConsumer onResize;
    private final ArrayDeque<Match> matches = new ArrayDeque<>();
    private long heldBytes;
    private long unparsed;

    /** All matches below this offset were returned. */
    private long start;

    /** The offsets from this one on are left to later windows. */
    private long unreadStart;

    /** The estimated timestamp of the first of those offsets. */
    private long unreadMillis = Long.MIN_VALUE;

    /** The number of unparsed records between the last kept match and those offsets. */
    private long unparsedAtEnd;

    private long windowOffsets = FIRST_WINDOW_OFFSETS;
    private long windowBytes;
    private boolean hasDropped;

    /** @param onResize receives each change of the size of the kept matches */
    ForwardPartition(SubscribedPartition range, long maxBytes, LongConsumer onResize) {
        this.number = range.number();
        this.start = range.next();
        this.end = range.end();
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
        return hasMatch() ? matches.getFirst().record().getTimestampMillis() : unreadMillis;
    }

    @Override
    public SubscribedRecord takeMatch() {
        Match match = matches.removeFirst();
        resize(-match.bytes());
        start = match.record().getOffset() + 1;
        unparsed += match.unparsedBefore();
        skipWindowIfTaken();
        return match.record();
    }

    @Override
    public SubscribedPartition openWindow() {
        windowOffsets = Math.min(windowOffsets, end - start);
        unreadStart = start + windowOffsets;
        windowBytes = 0;
        hasDropped = false;
        return new SubscribedPartition(number, 0, start, unreadStart);
    }

    @Override
    public void scanned(long timestampMillis, int bytes) {
        if (!hasDropped) {
            unreadMillis = timestampMillis;
        }
        windowBytes += bytes;
    }

    @Override
    public void add(Match match) {
        if (!hasDropped) {
            matches.add(match);
            resize(match.bytes());
            trim(1);
        }
    }

    @Override
    public void trim(int minMatches) {
        while (heldBytes > maxBytes && matches.size() > minMatches) {
            Match dropped = matches.removeLast();
            resize(-dropped.bytes());
            unreadStart = dropped.record().getOffset();
            unreadMillis = dropped.record().getTimestampMillis();
            unparsedAtEnd = dropped.unparsedBefore();
            hasDropped = true;
        }
        skipWindowIfTaken();
    }

    @Override
    public boolean isWindowTooLarge(long next) {
        return hasDropped || windowBytes > WINDOW_BYTES;
    }

    @Override
    public void closeWindow(long next, long unparsedAfter) {
        if (!hasDropped) {
            unreadStart = next;
            unparsedAtEnd = unparsedAfter;
        }
        windowOffsets = isWindowTooLarge(next)
                ? Math.max(1, unreadStart - start)
                : LongMath.saturatedMultiply(windowOffsets, 4);
        skipWindowIfTaken();
    }

    private void skipWindowIfTaken() {
        if (!hasMatch()) {
            start = unreadStart;
            unparsed += unparsedAtEnd;
            unparsedAtEnd = 0;
        }
    }

    private void resize(long change) {
        heldBytes += change;
        onResize.accept(change);
    }
}
