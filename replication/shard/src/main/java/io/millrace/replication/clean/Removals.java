package io.millrace.replication.clean;

import io.millrace.replay.CompactionGaps;
import io.millrace.v1.Compacted;

/** Collects what a filter drops from a compacted partition, in offset order. Used by one thread. */
final class Removals {
    private Compacted.Builder account = Compacted.newBuilder();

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
        account.setExpiredBelow(Math.max(account.getExpiredBelow(), tombstone + 1));
    }

    /** Notes a tombstone that is erased, or the highest offset that a missing one can have. */
    void erased(long tombstone) {
        account.setErasures(1).setErasedBelow(Math.max(account.getErasedBelow(), tombstone + 1));
    }

    /** Returns what was noted since the last call. */
    Compacted take() {
        closeRange();
        Compacted taken = CompactionGaps.plus(Compacted.getDefaultInstance(), account.build());
        account = Compacted.newBuilder();
        return taken;
    }

    private void closeRange() {
        if (newest >= 0) {
            account.addSuperseded(Compacted.Superseded.newBuilder()
                    .setFirst(first)
                    .setLast(last)
                    .setNewest(newest));
            newest = -1;
        }
    }
}
