package io.millrace.broker.queue.state;

import com.google.common.collect.Comparators;
import com.google.common.primitives.Ints;
import io.millrace.replication.state.queue.Due;
import io.millrace.replication.state.queue.QueueRecord;
import java.util.List;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the next delayed records in memory. All others are only rows of the index, whatever their number, and are read
 * when they are nearly due. Pure; used by one thread.
 *
 * <p>Until they are due, these records are in no lane, and block no other record.
 */
public final class LaterWindow {
    /** Maximum number of records in memory. */
    static final int MOST = 4_000;

    private final TreeMap<Due, QueueRecord> records = new TreeMap<>();

    /**
     * End of the window. Every delayed record before it that was never delivered is, or was, in memory; no record from
     * here on is.
     */
    private Due end = Due.FIRST;

    /** Where the current read began. Records from here on wait for it, since it may find earlier ones. */
    private Due readFrom = Due.NEVER;

    private int capacity = MOST;
    private int readSize;

    /** Limits the number of records in memory. Those beyond it are left to the rows. */
    public void limit(int size) {
        capacity = Ints.constrainToRange(size, 4, MOST);
        trim();
    }

    private void trim() {
        while (records.size() > capacity) {
            end = records.lastKey();
            records.remove(end);
        }
    }

    /** Returns the number of rows that the last read has to request. */
    public int readSize() {
        return readSize;
    }

    /** Adds a new or returned record. A record beyond the window is left to the rows. */
    public void add(QueueRecord record) {
        Due due = record.due();
        if (due.compareTo(end) < 0) {
            records.put(due, record);
            trim();
        }
    }

    /** Whether the next rows should be read. */
    public boolean isShort() {
        return records.size() < capacity / 4 && !end.equals(Due.NEVER);
    }

    /**
     * Begins a read, and returns where the next rows begin. Records that are added before {@link #read} are kept in
     * memory, since the rows may have been read before them.
     */
    public Due beginRead() {
        readSize = capacity / 2;
        readFrom = end;
        end = Due.NEVER;
        return readFrom;
    }

    /** @param next the next rows, in their order; fewer than {@link #readSize}: there are no more */
    public void read(List<QueueRecord> next) {
        readFrom = Due.NEVER;
        if (next.size() >= readSize) {
            Due behind = next.get(next.size() - 1).due().next();
            end = behind.compareTo(end) < 0 ? behind : end;
            records.tailMap(end).clear();
        }
        next.forEach(this::add);
    }

    /** Drops all records, since the rows may have changed: they are read again. */
    public void forget() {
        records.clear();
        end = Due.FIRST;
        readFrom = Due.NEVER;
    }

    /** Removes and returns a record that is due; null: there is none. */
    public @Nullable QueueRecord poll(long nowMicros) {
        if (!isHeadKnown() || records.firstKey().micros() > nowMicros) {
            return null;
        }
        return records.pollFirstEntry().getValue();
    }

    /** Returns when the next record is due, in shard time; {@link Long#MAX_VALUE}: none is known. */
    public long nextMicros() {
        return isHeadKnown() ? records.firstKey().micros() : Long.MAX_VALUE;
    }

    private boolean isHeadKnown() {
        return !records.isEmpty() && records.firstKey().compareTo(readFrom) < 0;
    }

    /** Returns where the rows begin that are not polled yet. */
    public Due first() {
        return isHeadKnown() ? records.firstKey() : Comparators.min(end, readFrom);
    }

    public int size() {
        return records.size();
    }
}
