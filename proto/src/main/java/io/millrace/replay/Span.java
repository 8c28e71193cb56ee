package io.millrace.replay;

import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.record.BatchHeader;
import io.millrace.record.BatchReader;
import io.millrace.v1.Horizon;
import io.millrace.v1.Mark;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The offsets that a replay reads in one partition.
 *
 * @param isFromStart whether {@code from} means the log start, which may rise until the first fetch succeeds
 * @param to where the partition is caught up
 * @param stops whether reading ends there
 * @param needsFetch whether only a fetch can show that {@code from} is still valid, although there is nothing to read
 * @param times null: the replay returns all records at these offsets
 * @param hasDeleted whether the span begins before the log start because records of its time were deleted
 */
public record Span(
        int partition,
        Mark from,
        boolean isFromStart,
        Mark to,
        boolean stops,
        boolean needsFetch,
        @Nullable TimeFilter times,
        boolean hasDeleted,
        Goal goal) {
    /** What a reader of a compacted partition must get. */
    public enum Goal {
        /** The state at the end of the span. The reader fails if compaction has removed it. */
        STATE_AT_END,
        /** A state that is not older than the start of the replay. The end moves if compaction removes the state there. */
        PRESENT_STATE,
        /** The deletion of each key that it has received. The other goals include this one. */
        DELETIONS,
        /** Only the records that are left, as in a search. */
        RECORDS
    }

    public Span(int partition, Mark from, boolean isFromStart, Mark to, boolean stops, boolean needsFetch) {
        this(partition, from, isFromStart, to, stops, needsFetch, null, false, Goal.DELETIONS);
    }

    Span with(@Nullable TimeFilter filter, boolean lacksRecords) {
        return new Span(partition, from, isFromStart, to, stops, needsFetch, filter, lacksRecords, goal);
    }

    public Span with(Goal other) {
        return new Span(partition, from, isFromStart, to, stops, needsFetch, times, hasDeleted, other);
    }

    Span endingAt(Mark end) {
        return new Span(partition, from, isFromStart, end, stops, needsFetch, times, hasDeleted, goal);
    }

    /** Returns this span with nothing to read before it is caught up. */
    Span emptied() {
        return new Span(partition, from, isFromStart, from, stops, needsFetch, times, hasDeleted, goal);
    }

    /** Returns a span without an end, which is caught up from the beginning. */
    public static Span endless(int partition, long from) {
        return endless(partition, from, CompactionGaps.UNREAD);
    }

    /** Returns such a span for a reader that continues the work of another one. */
    public static Span endless(int partition, long from, Horizon horizon) {
        Mark start = CompactionGaps.marked(Bookmarks.mark(from, -1), horizon);
        return new Span(partition, start, false, Bookmarks.mark(0, -1), false, false);
    }

    /** Returns such a span from the log start. */
    public static Span fromStart(int partition) {
        Mark zero = Bookmarks.mark(0, -1);
        return new Span(partition, zero, true, zero, false, false);
    }

    /** Returns whether the replay returns a record that it reads. */
    public boolean includes(BatchReader record, int epoch) {
        return times == null || times.includes(record.offset(), record.timestamp(), epoch);
    }

    /** Returns the mark of a position in this span. */
    public Mark mark(long next, int epoch) {
        Mark mark = Bookmarks.mark(next, epoch);
        return times == null ? mark : mark.toBuilder().setTimes(times.at(next)).build();
    }

    /** Returns the mark at which another replay ends as this one does. */
    public Mark end() {
        Mark.Builder end = to.toBuilder().clearTimes();
        if (times != null) {
            end.setTimes(times.at(to.getNext()).toBuilder().clearEarlier());
        }
        return end.build();
    }

    /** Returns whether a reader of this span can continue at a mark without missing records that its replay has omitted. */
    public boolean canSeekTo(Mark mark) {
        return !mark.hasTimes()
                || mark.getTimes().equals(mark(mark.getNext(), -1).getTimes());
    }

    /** Explains the fault of a fetch at an offset in terms of time, if that is its cause. */
    public Fault explained(Fault fault, long offset) {
        if (!hasDeleted || !fault.startsAfter(offset) || offset != from.getNext()) {
            return fault;
        }
        String message =
                "the replay's time range is incomplete, because retention or a trim has deleted records that are"
                        + " not older than its start. Choose a later start, or continue at the log start, offset "
                        + ((Fault.OffsetRange) Objects.requireNonNull(fault.detail())).logStart();
        return new Fault(fault.code(), message, fault.resource(), fault.effect(), fault.detail());
    }

    /** Returns the first offset that is never read. */
    public long stop() {
        return stops ? to.getNext() : Long.MAX_VALUE;
    }

    /**
     * Returns whether a batch before the stop is newer than the stop, so that the log was truncated. A batch without records
     * can stand for several batches, so it counts only if it ends before the stop.
     */
    public boolean isReplacedBy(BatchHeader batch) {
        return stops
                && Bookmarks.epoch(to) >= 0
                && batch.partitionLeaderEpoch() > to.getLastEpoch()
                && (batch.recordCount() > 0 ? batch.baseOffset() : batch.lastOffset()) < stop();
    }

    /** Returns whether a reader at this position has reached a log end that is before the stop. */
    public boolean isCutAt(long logEnd, long position) {
        return stops && logEnd <= position && position < stop();
    }

    /** Returns the fault of a replay whose records from this offset on were lost in a truncation. */
    public Fault lostFrom(String topic, long offset) {
        return Fault.of(
                ErrorCode.OFFSET_OUT_OF_RANGE,
                "topic/" + topic + "/" + partition,
                "The log was truncated before the end of this replay: the records at offsets " + offset + " to "
                        + (stop() - 1) + " are lost. Resume the replay with a new end.",
                new Fault.OffsetRange(-1, -1, offset, stop()));
    }
}
