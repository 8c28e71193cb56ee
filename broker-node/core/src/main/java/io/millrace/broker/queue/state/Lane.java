package io.millrace.broker.queue.state;

import java.util.Comparator;
import java.util.PriorityQueue;
import org.jspecify.annotations.Nullable;

/** The unfinished records of one key. They are delivered one at a time, the lowest offset first. */
final class Lane {
    private final long key;
    private final PriorityQueue<Job> waiting = new PriorityQueue<>(2, Comparator.comparingLong(Job::offset));
    private @Nullable Job out;

    Lane(long key) {
        this.key = key;
    }

    long key() {
        return key;
    }

    PriorityQueue<Job> waiting() {
        return waiting;
    }

    /** Returns the leased record of the key; null: there is none. */
    @Nullable
    Job out() {
        return out;
    }

    void out(@Nullable Job job) {
        out = job;
    }

    boolean isEmpty() {
        return out == null && waiting.isEmpty();
    }
}
