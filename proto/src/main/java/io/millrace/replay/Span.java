package io.millrace.replay;

import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.record.BatchHeader;
import io.millrace.v1.Mark;

/**
 * The offsets that a replay reads in one partition.
 *
 * @param isFromStart whether {@code from} means the log start, which may rise until the first fetch succeeds
 * @param to where the partition is caught up
 * @param stops whether reading ends there
 * @param needsFetch whether only a fetch can show that {@code from} is still valid, although there is nothing to read
 */
public record Span(int partition, Mark from, boolean isFromStart, Mark to, boolean stops, boolean needsFetch) {
    /** Returns a span without an end, which is caught up from the beginning. */
    public static Span endless(int partition, long from) {
        return new Span(partition, Bookmarks.mark(from, -1), false, Bookmarks.mark(0, -1), false, false);
    }

    /** Returns such a span from the log start. */
    public static Span fromStart(int partition) {
        Mark zero = Bookmarks.mark(0, -1);
        return new Span(partition, zero, true, zero, false, false);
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
