package io.millrace.replication.state;

import io.millrace.record.BatchValidator.Timestamps;
import java.util.ArrayList;
import java.util.List;

/**
 * What a partition knows about its timestamps beside their running maximum. It refers only to offsets, so it stays valid
 * when extents are compacted, moved or offloaded. Immutable.
 *
 * <p>The <em>lateness</em> of a record is by how much its timestamp is below the highest one before it. It is stored as
 * a number of bits, so a partition has at most 64 steps, and none if its records are in order.
 *
 * @param steps by increasing end and decreasing lateness; no record after the last one is late
 * @param highestDeleted no deleted record has had a higher timestamp; -1: none was deleted
 * @param coversAllDeleted false if {@code highestDeleted} omits some deleted records: they were deleted before formats 5,
 *     or by the source of a mirror
 * @param empty the last deleted offsets that had no record for readers
 */
public record TimeOrder(List<Step> steps, long highestDeleted, boolean coversAllDeleted, Empty empty) {
    /** The lateness of a batch whose timestamps were not measured. */
    public static final int UNMEASURED = -1;

    public static final int MAX_BITS = Long.SIZE;

    /** The records below {@code end}, from the previous step on, are late by less than 2^bits milliseconds. */
    public record Step(long end, int bits) {
        /** Returns the running maximum after which none of these records is older than a time. */
        public long maximumAfter(long millis) {
            long lateness = (1L << bits) - 1;
            return bits == MAX_BITS || millis > Long.MAX_VALUE - lateness ? Long.MAX_VALUE : millis + lateness;
        }
    }

    /** The offsets [from, to) had only markers and aborted records, or were unused. */
    public record Empty(long from, long to) {
        public static final Empty NONE = new Empty(0, 0);

        public static Empty of(long from, long to) {
            return from < to ? new Empty(from, to) : NONE;
        }
    }

    public TimeOrder {
        steps = List.copyOf(steps);
    }

    /** Returns the order of a partition whose existing records were not measured. */
    static TimeOrder unmeasured(long logStart, long logEnd, Empty empty) {
        return new TimeOrder(
                logStart < logEnd ? List.of(new Step(logEnd, MAX_BITS)) : List.of(), -1, logStart == 0, empty);
    }

    /** Returns the highest lateness in a batch that follows a running maximum, in bits. */
    public static int latenessBits(Timestamps batch, long runningMax) {
        // Both differences are unsigned numbers, so they cannot overflow.
        long behind = batch.min() < runningMax ? runningMax - batch.min() : 0;
        return Long.SIZE - Long.numberOfLeadingZeros(behind | batch.lateness());
    }

    /** Returns whether the steps have the order that this class gives them. */
    public boolean isValid() {
        Step previous = new Step(0, MAX_BITS + 1);
        for (Step step : steps) {
            if (step.end <= previous.end || step.bits >= previous.bits || step.bits < 1) {
                return false;
            }
            previous = step;
        }
        return highestDeleted >= -1 && empty.from >= 0 && empty.from <= empty.to;
    }

    /** Returns the order after a batch. */
    TimeOrder after(AppendPart part) {
        int bits = part.latenessBits() == UNMEASURED ? MAX_BITS : part.latenessBits();
        if (bits == 0 || part.isMarker() || part.recordCount() == 0) {
            return this;
        }
        List<Step> next = new ArrayList<>(steps.size() + 1);
        for (Step step : steps) {
            if (step.bits > bits) {
                next.add(step);
            }
        }
        next.add(new Step(part.lastOffset() + 1, bits));
        return new TimeOrder(next, highestDeleted, coversAllDeleted, empty);
    }

    /** Returns the order after the records below an offset were deleted, of which those from {@code emptyFrom} on were not for readers. */
    public TimeOrder trimmed(long logStart, long highest, boolean coversAll, long emptyFrom) {
        return new TimeOrder(
                steps.stream().filter(step -> step.end > logStart).toList(),
                Math.max(highestDeleted, highest),
                coversAll,
                Empty.of(emptyFrom, logStart));
    }
}
