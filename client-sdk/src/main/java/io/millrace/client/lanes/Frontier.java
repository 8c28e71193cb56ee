package io.millrace.client.lanes;

import java.util.Collection;
import java.util.TreeSet;

/**
 * Tracks the finished records of a partition, and so how far its position may advance. Records may be read more than
 * once. Each one is admitted only once, unless {@link #await} requests it again. Not thread safe.
 */
final class Frontier {
    /** Offsets that were read, or known from the committed progress, and are not finished. */
    private final TreeSet<Long> unfinished = new TreeSet<>();

    /** Unfinished offsets whose records are not in memory; they arrive when they are read again. */
    private final TreeSet<Long> awaited = new TreeSet<>();

    /** All offsets below this one were read at least once. */
    private long end;

    Frontier(Progress from) {
        this.end = from.end();
        unfinished.addAll(from.unfinished());
        awaited.addAll(from.unfinished());
    }

    /**
     * Returns whether to handle the record at this offset, which was just read. Returns false if it is finished or in
     * memory already.
     */
    boolean admit(long offset) {
        reached(offset);
        if (offset < end) {
            return awaited.remove(offset);
        }
        end = offset + 1;
        unfinished.add(offset);
        return true;
    }

    /**
     * Called when reading has passed all offsets below the position. Awaited records below it do not exist any more.
     */
    void reached(long position) {
        while (!awaited.isEmpty() && awaited.first() < position) {
            unfinished.remove(awaited.pollFirst());
        }
        end = Math.max(end, position);
    }

    void finish(long offset) {
        if (!unfinished.remove(offset)) {
            throw new IllegalStateException("offset " + offset + " was already marked as processed");
        }
    }

    boolean awaits(long offset) {
        return awaited.contains(offset);
    }

    /** Marks offsets that must be read again. */
    void await(Collection<Long> offsets) {
        awaited.addAll(offsets);
    }

    /** Returns the lowest unfinished offset; if there is none, the offset that reading has reached. */
    long position() {
        return unfinished.isEmpty() ? end : unfinished.first();
    }

    Progress progress() {
        return Progress.of(position(), end, unfinished);
    }
}
