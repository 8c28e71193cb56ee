package io.millrace.replication.clean;

import io.millrace.replay.RemovalAccount;
import java.util.ArrayList;
import java.util.List;

/** Collects what a filter drops from a compacted partition, in offset order. Used by one thread. */
final class Removals {
    private final List<RemovalAccount.Range> ranges = new ArrayList<>();
    private long expiredBelow;
    private long erasedBelow;

    // The last range of superseded records, which can still grow. There is none while newest is negative.
    private long first;
    private long last;
    private long newest = -1;

    void superseded(long offset, long by) {
        if (offset > newest) {
            closeRange();
            first = offset;
        }
        // A batch is filtered again if its decoder needs more memory.
        first = Math.min(first, offset);
        last = Math.max(last, offset);
        newest = Math.max(newest, by);
    }

    void expired(long tombstone) {
        expiredBelow = Math.max(expiredBelow, tombstone + 1);
    }

    /** Notes a tombstone that is erased, or the highest offset that a missing one can have. */
    void erased(long tombstone) {
        erasedBelow = Math.max(erasedBelow, tombstone + 1);
    }

    /** Returns what was noted since the last call. */
    RemovalAccount take() {
        closeRange();
        RemovalAccount taken = RemovalAccount.of(expiredBelow, erasedBelow, ranges);
        ranges.clear();
        expiredBelow = 0;
        erasedBelow = 0;
        return taken;
    }

    private void closeRange() {
        if (newest >= 0) {
            ranges.add(new RemovalAccount.Range(first, last, newest));
            newest = -1;
        }
    }
}
