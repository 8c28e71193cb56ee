package io.millrace.broker.queue.source;

import io.millrace.broker.metadata.routing.Partitions.Place;
import io.millrace.broker.queue.state.LaterWindow;
import io.millrace.replication.state.queue.Due;
import io.millrace.replication.state.queue.QueueRecord;
import java.util.UUID;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The delayed records of a queue on one partition. All are rows in the index; the next ones are also in memory. Used on
 * the queues' thread.
 */
public final class DelayedRecords {
    private final Place place;
    private final UUID queue;
    private final FeedLog log;
    private final Runnable onRead;
    private final LaterWindow window = new LaterWindow();
    private boolean isReading;

    /** Rises with each {@link #forget}: the result of a read that began before may be wrong. */
    private int period;

    /** @param onRead called after each read, when more records may be in memory */
    public DelayedRecords(Place place, UUID queue, FeedLog log, Runnable onRead) {
        this.place = place;
        this.queue = queue;
        this.log = log;
        this.onRead = onRead;
    }

    /** Adds a record whose row is written. */
    public void add(QueueRecord record) {
        window.add(record);
    }

    /** Drops the records in memory, since an operator may have changed the rows. */
    public void forget() {
        period++;
        window.forget();
    }

    /** Begins the next read, if one is needed, and keeps at most a number of records in memory. */
    public void readOn(int capacity) {
        window.limit(capacity);
        if (isReading || !window.isShort()) {
            return;
        }
        isReading = true;
        int begun = period;
        Due from = window.beginRead();
        int limit = window.readSize();
        log.read(() -> place.shard().queues().later(place.id(), queue, from, limit), next -> {
            isReading = false;
            if (begun == period) {
                window.read(next);
            }
            onRead.run();
        });
    }

    /** Removes and returns a record that is due; null: none is. */
    @Nullable
    public QueueRecord poll(long nowMicros) {
        return window.poll(nowMicros);
    }

    /** Returns when the next record is due, in shard time; {@link Long#MAX_VALUE}: none is known. */
    public long nextMicros() {
        return window.nextMicros();
    }

    public boolean isReading() {
        return isReading;
    }

    /** Returns a task that counts the records that are due, and not polled so far. The task blocks on the disk. */
    public LongSupplier dueCount(long nowMicros) {
        Due from = window.first();
        Due to = new Due(nowMicros + 1, 0);
        return () -> from.compareTo(to) < 0 ? place.shard().queues().countLater(place.id(), queue, from, to) : 0;
    }

    /** Returns the number of records in memory; there may be more rows. */
    public int size() {
        return window.size();
    }

    /** As {@link #size}, with the rows that are being read. */
    public int entries() {
        return size() + (isReading ? window.readSize() : 0);
    }
}
