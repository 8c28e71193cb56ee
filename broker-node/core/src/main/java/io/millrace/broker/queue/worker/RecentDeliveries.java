package io.millrace.broker.queue.worker;

import io.millrace.broker.queue.state.ShrinkingMap;
import io.millrace.record.LogRecord;
import org.jspecify.annotations.Nullable;

/**
 * Caches recently read records that will be delivered soon, up to a number of bytes, and within the budget of all
 * queues. Used by one thread.
 */
public final class RecentDeliveries {
    private final long maxBytes;
    private final CacheMemory budget;
    private final ShrinkingMap<LogRecord> records = new ShrinkingMap<>();
    private long bytes;
    private long version;

    public RecentDeliveries(long maxBytes, CacheMemory budget) {
        this.maxBytes = Math.min(maxBytes, budget.maxBytes());
        this.budget = budget;
    }

    /**
     * Adds a record. If there is no room, the oldest half is dropped, and read again when it is needed. The record itself is
     * not kept if it is large, or if memory is short.
     *
     * @param readVersion the version of the log before the record was read
     */
    public void put(LogRecord record, long readVersion) {
        invalidateBefore(readVersion);
        take(record.offset());
        long size = sizeOf(record);
        if (size > maxBytes / 2 || readVersion < version) {
            return;
        }
        if (bytes + size > maxBytes) {
            trim(maxBytes / 2);
        }
        if (budget.take(this, size)) {
            records.put(record.offset(), record);
            bytes += size;
        }
    }

    private static long sizeOf(LogRecord record) {
        return Delivery.memoryOf(record);
    }

    @Nullable
    public LogRecord take(long offset) {
        LogRecord record = records.remove(offset);
        if (record != null) {
            release(record);
        }
        return record;
    }

    /** Drops the records that were read from an earlier version of the log: they may have been erased. */
    public void invalidateBefore(long logVersion) {
        if (logVersion > version) {
            version = logVersion;
            clear();
        }
    }

    /** Drops all records. */
    public void clear() {
        trim(0);
        budget.cleared(this);
    }

    private void trim(long most) {
        while (bytes > most) {
            take(records.keySet().iterator().next());
        }
    }

    private void release(LogRecord record) {
        long size = sizeOf(record);
        bytes -= size;
        budget.giveBack(size);
    }
}
