package io.millrace.replication.payload;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Limits the size and the age of the inline payloads in a Raft log, which are second copies of records. Ratis purges only
 * whole, closed segments, so a copy that is due needs padding, unless enough entries have followed it. Pure; thread safe.
 */
public final class InlineCopies {
    /** The largest inline payload, and the largest body that gets one. Padding must not, or it would cause more padding. */
    public static final int MAX_BYTES = 32 << 10;

    /** The age at which a copy is due at the latest. It is purged then, if every replica has its entry. */
    public static final Duration MAX_AGE = Duration.ofMinutes(10);

    /** The newest part of a Raft log, which is kept for future replicas even if every present one has it. */
    static final long KEPT_LOG_BYTES = 64L << 20;

    /** A longer Raft log takes no more inline payloads. A start reads all of it. */
    static final long MAX_LOG_BYTES = 256L << 20;

    /** The copies of such a period are due together. */
    private static final long PERIOD_NANOS = Duration.ofMinutes(1).toNanos();

    /** A file of the Raft log. The open one has the last index -1. */
    public record Segment(long first, long last, long bytes) {}

    /** @param writtenBytes of all entries up to the last inline one */
    private record Period(long firstNanos, long lastIndex, long writtenBytes) {}

    private final long closingBytes;
    private final Deque<Period> periods = new ArrayDeque<>();
    private @Nullable Period due;
    private long expiredIndex = -1;
    private long lastIndex = -1;
    private long writtenBytes;
    private long logBytes;

    /** @param closingBytes the size of entries after which the segment of an earlier one is certainly closed */
    public InlineCopies(long closingBytes) {
        this.closingBytes = closingBytes;
    }

    /**
     * Records the last entry at the start. Any entry up to there may have a copy. It needs no padding from this replica,
     * which can lead only in a new term, and each term begins a new segment.
     */
    public synchronized void recovered(long raftIndex, long nowNanos) {
        lastIndex = raftIndex;
        periods.add(new Period(nowNanos, lastIndex, -closingBytes));
    }

    /** Returns whether an entry of this size may have its payload inline. */
    public synchronized boolean admits(int bodyBytes, int payloadBytes) {
        return payloadBytes <= MAX_BYTES && bodyBytes <= MAX_BYTES && logBytes < MAX_LOG_BYTES;
    }

    /** Adds an entry that was appended to the log. */
    public synchronized void add(long raftIndex, int entryBytes, boolean isInline, long nowNanos) {
        writtenBytes += entryBytes;
        logBytes += entryBytes;
        if (!isInline) {
            return;
        }
        lastIndex = Math.max(lastIndex, raftIndex); // the log may have been truncated
        advance(nowNanos);
        boolean isNewPeriod = periods.isEmpty() || nowNanos - periods.getLast().firstNanos() >= PERIOD_NANOS;
        periods.add(new Period(isNewPeriod ? nowNanos : periods.removeLast().firstNanos(), lastIndex, writtenBytes));
    }

    /**
     * Makes the copies up to an entry of the log due now, and at the first call for that entry also the later ones. Returns
     * an index below which the log must be purged to remove the former.
     */
    public synchronized long expire(long raftIndex) {
        if (raftIndex > expiredIndex && !periods.isEmpty()) {
            due = periods.getLast();
            periods.clear();
        }
        expiredIndex = Math.max(expiredIndex, raftIndex);
        return due == null ? 0 : Math.min(raftIndex, due.lastIndex()) + 1;
    }

    /** Returns the last entry whose copy is due; -1: there is none. */
    public synchronized long lastDue(long nowNanos) {
        advance(nowNanos);
        return due == null ? -1 : due.lastIndex();
    }

    /** Returns the size of the entries that must still follow the due copies. */
    public synchronized long missingPaddingBytes(long nowNanos) {
        advance(nowNanos);
        return due == null ? 0 : Math.max(0, due.writtenBytes() + closingBytes - writtenBytes);
    }

    /** Records the size of the log. The segments are in ascending order. */
    public synchronized void measured(List<Segment> segments) {
        logBytes = segments.stream().mapToLong(Segment::bytes).sum();
    }

    /** Returns the end of the last closed segment that has a due copy, or is beyond the kept size; -1: there is none. */
    public synchronized long surplus(List<Segment> segments, long nowNanos) {
        long lastDue = lastDue(nowNanos);
        long newerBytes = 0;
        for (int i = segments.size() - 1; i >= 0; i--) {
            Segment segment = segments.get(i);
            if (segment.last() >= 0 && (segment.first() <= lastDue || newerBytes >= KEPT_LOG_BYTES)) {
                return segment.last();
            }
            newerBytes += segment.bytes();
        }
        return -1;
    }

    private void advance(long nowNanos) {
        while (!periods.isEmpty() && nowNanos - periods.getFirst().firstNanos() >= MAX_AGE.toNanos()) {
            due = periods.removeFirst();
        }
    }
}
