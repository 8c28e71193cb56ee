package io.millrace.replication.state.queue;

import io.millrace.storage.Family;
import io.millrace.storage.Rows;

/**
 * The state of a queue on one partition while a change is applied. Every state transition of a record goes through
 * {@link #move}, which keeps rows, bits and counts consistent.
 */
final class OpenQueue {
    private static final byte[] NOTHING = {};

    private final Rows rows;
    private final QueueKeys keys;
    private final SettledBits bits;
    private final long logEnd;
    private final long timeMicros;
    private final QueueMark before;
    private QueueMark mark;

    OpenQueue(Rows rows, QueueKeys keys, QueueMark mark, long logEnd, long timeMicros) {
        this.rows = rows;
        this.keys = keys;
        this.bits = new SettledBits(rows, keys);
        this.logEnd = logEnd;
        this.timeMicros = timeMicros;
        this.before = mark;
        this.mark = mark;
    }

    Rows rows() {
        return rows;
    }

    QueueKeys keys() {
        return keys;
    }

    QueueMark mark() {
        return mark;
    }

    long logEnd() {
        return logEnd;
    }

    /** Returns the shard time of the entry. */
    long timeMicros() {
        return timeMicros;
    }

    void order(QueueOrders orders) {
        mark = mark.with(orders);
    }

    void raiseHorizon(long to) {
        mark = mark.withBounds(mark.low(), Math.max(mark.horizon(), Math.min(to, logEnd)));
    }

    void count(QueueCounts more) {
        mark = mark.plus(more);
    }

    /** Returns the state of a record, whether it has a row or not. */
    QueueRecord find(long offset) {
        if (offset >= mark.low() && !bits.get(offset)) {
            return QueueRecord.first(
                    offset, offset < mark.horizon() ? QueueRecord.State.LEASED : QueueRecord.State.READY);
        }
        QueueRecord record = QueueRows.record(rows, keys, offset);
        return record == null ? QueueRecord.acked(offset, 0) : record;
    }

    /** @param from the record as {@link #find} returned it */
    void move(QueueRecord from, QueueRecord to) {
        if (!from.hasRow()) {
            if (from.state() != QueueRecord.State.ACKED) {
                bits.set(from.offset());
            }
        } else {
            if (!to.hasRow() || to.isAside() != from.isAside()) {
                rows.delete(Family.QUEUE, keys.of(from));
            }
            count(QueueCounts.ofRow(from, -1));
        }
        if (from.isLater()) {
            rows.delete(Family.QUEUE, keys.later(from.due()));
        }
        if (to.isLater()) {
            rows.put(Family.QUEUE, keys.later(to.due()), NOTHING);
        }
        if (to.hasRow()) {
            QueueRows.put(rows, keys, to);
            count(QueueCounts.ofRow(to, 1));
            mark = mark.withAttempt(to.attempt());
        }
    }

    /**
     * Acks a run of records in one step if all of them are in their first lease. Returns false, and changes nothing, if
     * some are not.
     */
    boolean ackFirst(long from, long to) {
        boolean areFirst = from >= mark.low() && to <= mark.horizon() && bits.areClear(from, to);
        if (areFirst) {
            count(QueueCounts.ofAcked(bits.setAll(from, to, false)));
        }
        return areFirst;
    }

    /** Marks offsets that contain no record as settled. */
    void skip(QueueChange.Range hole, boolean writesRuns) {
        var _ = bits.setAll(Math.max(hole.from(), mark.low()), Math.min(hole.to(), logEnd), writesRuns);
    }

    /**
     * Settles all records from the horizon up to an offset; none of them was delivered. Returns how many records it
     * settled.
     */
    long skipAhead(long to, boolean writesRuns) {
        long end = Math.min(to, logEnd);
        long skipped = bits.setAll(mark.horizon(), end, writesRuns);
        raiseHorizon(end);
        return skipped;
    }

    /** Marks all records that are not settled as never delivered: no worker holds a lease. */
    void rest() {
        mark = mark.withBounds(mark.low(), bits.firstClear(mark.low(), mark.horizon()));
    }

    /** Writes the changes to the rows. */
    void close() {
        // Records that were settled early, or have a row, hold back neither the horizon nor the low mark.
        raiseHorizon(bits.firstClear(mark.horizon(), logEnd));
        long low = bits.firstClear(mark.low(), mark.horizon());
        bits.flush();
        if (low > mark.low()) {
            bits.dropBelow(mark.low(), low);
            mark = mark.withBounds(low, mark.horizon());
        }
        if (mark.differsFrom(before)) {
            QueueRows.put(rows, keys, mark);
        }
    }
}
