package io.millrace.replication.state.queue;

import io.millrace.replication.state.queue.QueueChange.Delayed;
import io.millrace.replication.state.queue.QueueChange.Range;
import io.millrace.replication.state.queue.QueueRecord.State;
import io.millrace.storage.Family;
import java.util.ArrayList;
import java.util.List;

/** Applies operators' orders to a queue: redrive, forget, rewind, purge, park and postpone. */
final class QueueOrderCommands {
    /** Maximum number of rows that one purge command deletes. */
    static final int MAX_ROWS = 5_000;

    /** Maximum number of offsets that a purge without runs passes: it writes a row of bits for each 1,024 offsets. */
    static final long MAX_OFFSETS = 4L << 20;

    private QueueOrderCommands() {}

    static QueueResult redrive(QueueChange.Redrive redrive, OpenQueue open) {
        int redriven = 0;
        for (long offset : redrive.offsets()) {
            QueueRecord record = open.find(offset);
            if (record.isAside()) {
                open.move(record, record.redriven(redrive.forgetFailures(), open.timeMicros()));
                redriven++;
            }
        }
        if (redriven > 0) {
            open.order(open.mark().orders().revised());
        }
        return new QueueResult.Redriven(redriven);
    }

    static QueueResult forget(QueueChange.Forget forget, OpenQueue open) {
        int forgotten = 0;
        for (long offset : forget.offsets()) {
            QueueRecord record = open.find(offset);
            if (record.isAside()) {
                open.move(record, QueueRecord.acked(offset, record.attempt()));
                if (forget.countsAsExpired() && record.state() == State.DEAD) {
                    open.count(QueueCounts.ONE_EXPIRED);
                }
                forgotten++;
            }
        }
        return new QueueResult.Forgotten(forgotten);
    }

    static QueueResult rewind(QueueChange.Rewind rewind, long logStart, OpenQueue open) {
        QueueOrders orders = open.mark().orders();
        Range again = Range.of(Math.max(rewind.to(), logStart), open.logEnd());
        if (!again.equals(orders.again())) {
            open.order(orders.rewound(again));
        }
        return new QueueResult.Rewound(again);
    }

    static QueueResult redo(QueueChange.Redo redo, OpenQueue open) {
        QueueOrders orders = open.mark().orders();
        Range again = orders.again();
        List<QueueRecord> made = new ArrayList<>();
        if (!again.isEmpty() && again.from() == redo.from()) {
            for (Delayed one : redo.records()) {
                QueueRecord record = open.find(one.offset());
                if (record.state() == State.ACKED && one.offset() >= again.from() && one.offset() < again.to()) {
                    QueueRecord next = QueueRecord.again(one, open.mark().attempts(), open.timeMicros());
                    open.move(record, next);
                    made.add(next);
                }
            }
            open.order(orders.withAgain(Range.of(redo.to(), again.to())));
        }
        return new QueueResult.Redone(
                open.timeMicros(), made, open.mark().orders().again());
    }

    static QueueResult park(QueueChange.Park park, OpenQueue open) {
        byte[] row = open.keys().parked(park.keyHash());
        ParkedKey key = park.key();
        boolean isChanged = (open.rows().get(Family.QUEUE, row) == null) != (key == null);
        if (isChanged) {
            if (key == null) {
                open.rows().delete(Family.QUEUE, row);
            } else {
                ParkedKey stamped = new ParkedKey(key.key(), key.reason(), open.timeMicros());
                open.rows().put(Family.QUEUE, row, QueueRows.encode(stamped));
            }
            open.order(open.mark().orders().revised());
        }
        return new QueueResult.Parked(isChanged);
    }

    static QueueResult postpone(QueueChange.Postpone postpone, OpenQueue open) {
        Delayed to = postpone.record();
        QueueRecord record = open.find(to.offset());
        boolean isWaiting = record.hasRow()
                ? record.state() == State.READY && record.attempt() == 0
                : record.state() != State.ACKED && postpone.wasDueMicros() > open.timeMicros();
        if (!isWaiting || to.offset() >= open.logEnd()) {
            return new QueueResult.Postponed(record.state());
        }
        open.move(
                record,
                postpone.isCancelled()
                        ? QueueRecord.acked(to.offset(), 0)
                        : QueueRecord.delayed(to, open.timeMicros()));
        open.order(open.mark().orders().revised());
        return new QueueResult.Postponed(null);
    }

    static QueueResult purge(QueueChange.Purge purge, OpenQueue open) {
        long to = Math.min(purge.to(), open.logEnd());
        List<QueueRecord> waiting = new ArrayList<>();
        QueueRows.goingOn(open.rows(), open.keys(), 0, record -> {
            if (record.offset() < to && purge.discards(record, open.timeMicros())) {
                waiting.add(record);
            }
            return record.offset() < to && waiting.size() < MAX_ROWS;
        });
        waiting.forEach(record -> open.move(record, QueueRecord.acked(record.offset(), record.attempt())));
        long end = purge.writesRuns() ? to : Math.min(to, open.mark().horizon() + MAX_OFFSETS);
        long skipped = open.skipAhead(end, purge.writesRuns());
        open.order(open.mark().orders().purged(to, open.timeMicros()));
        return new QueueResult.Purged(waiting.size() + skipped, waiting.size() == MAX_ROWS || end < to);
    }
}
