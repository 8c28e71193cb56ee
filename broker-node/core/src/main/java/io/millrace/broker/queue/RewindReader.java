package io.millrace.broker.queue;

import io.millrace.broker.coordinator.CoordinatorThread;
import io.millrace.broker.metadata.image.QueueEntry;
import io.millrace.broker.queue.source.FeedLog;
import io.millrace.broker.queue.source.FoundRecords;
import io.millrace.broker.queue.source.MessageTerms;
import io.millrace.broker.queue.source.RecordSource;
import io.millrace.record.LogRecord;
import io.millrace.replication.state.queue.QueueChange;
import io.millrace.replication.state.queue.QueueChange.Delayed;
import io.millrace.replication.state.queue.QueueChange.Range;
import io.millrace.replication.state.queue.QueueRecord;
import io.millrace.replication.state.queue.QueueResult;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Returns done records to the queue after an operator has rewound it. The records return in their order, a batch at a
 * time, as workers take them. Used on the queues' thread.
 */
final class RewindReader {
    /** Maximum number of records in one log entry. */
    private static final int MAX_AT_ONCE = 1_000;

    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private final LiveQueue queue;
    private final FeedLog log;
    private final RecordSource source;
    private final CoordinatorThread thread;
    private final Consumer<List<QueueRecord>> waiting;
    private Range left = Range.EMPTY;
    private boolean isBusy;

    /** @param waiting called with the records that wait again */
    RewindReader(
            LiveQueue queue,
            FeedLog log,
            RecordSource source,
            CoordinatorThread thread,
            Consumer<List<QueueRecord>> waiting) {
        this.queue = queue;
        this.log = log;
        this.source = source;
        this.thread = thread;
        this.waiting = waiting;
    }

    /**
     * Sets the range to deliver again, from the newest order. If the order was read before the last write was answered,
     * the range is old, and the next write corrects it.
     */
    void ordered(Range again) {
        left = again;
    }

    boolean isOn() {
        return !left.isEmpty();
    }

    /** Returns the first offset that the rewind has not passed, or {@link Long#MAX_VALUE} if there is no rewind. */
    long next() {
        return isOn() ? left.from() : Long.MAX_VALUE;
    }

    /** Returns up to a number of records to the queue, unless a batch is in progress. */
    void goOn(int limit) {
        if (isBusy || left.isEmpty()) {
            return;
        }
        isBusy = true;
        Range open = left;
        QueueEntry.Settings settings = queue.settings();
        log.load(
                memory -> source.read(open.from(), Math.min(limit, MAX_AT_ONCE), settings, memory),
                read -> write(open, read));
    }

    private void write(Range open, FoundRecords read) {
        List<Delayed> some = new ArrayList<>();
        long to = read.next() > open.from() ? read.next() : open.to();
        for (LogRecord record : read.records()) {

            MessageTerms terms = read.terms().get(some.size());
            some.add(new Delayed(record.offset(), terms.dueMicros(), terms.facts()));
        }
        log.write(
                new QueueChange.Redo(open.from(), to, some),
                result -> {
                    QueueResult.Redone redone = (QueueResult.Redone) result;
                    isBusy = false;
                    left = redone.left();
                    waiting.accept(redone.records());
                },
                fault -> {
                    thread.after(PAUSE_NANOS, () -> {
                        isBusy = false;
                        waiting.accept(List.of());
                    });
                });
    }
}
